note: The name of a module, its arguments, its defaults and the names of a loop may come from templates.
returns: [ping]
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars:
        which: ping
        usual: {data: by default}
        in_root: {chdir: /}
        unused: {msg: "{{ 1 / 0 }}"}
        what: thing
      tasks:
      - {name: line, action: "{{ which }} data=one"}
      - {name: mapping, action: {module: "ansible.builtin.{{ which }} data=line", data: beside}}
      - {name: inner, action: {module: "{{ which }}", args: {data: inner}, data: beside}}
      - {name: each, action: "{{ item.module }} {{ item.args }}", loop: [{module: command, args: echo a}, {module: debug, args: {msg: b}}]}
      - {name: unknown, action: "{{ what }}", ignore_errors: yes}
      - {name: never looked for, action: no_such_module a=b, when: false}
      - {name: defaults, action: "{{ which }}", module_defaults: {ping: "{{ usual }}"}}
      - {ping: , args: "{{ {'data': 'from args'} }}", module_defaults: {ping: {data: by default}}}
      - {command: pwd, args: "{{ in_root }}"}
      - {debug: {msg: own}, args: "{{ unused }}"}
      - {debug: , args: "{{ omit }}"}
      - {debug: "{{ item }}", loop: [{msg: first}, {msg: [second]}, not a mapping], ignore_errors: yes}
      - {debug: free text, ignore_errors: yes}
      - set_fact: "{{ what }}_one=1 tab='a\\tb\\x41' twice=1 twice=2"
      - {debug: {msg: "{{ thing }} {{ at }} {{ ansible_loop.last }}"}, loop: [a], loop_control: {loop_var: "{{ what }}", index_var: at, extended: "{{ true }}"}}
      - {debug: , loop: [a], loop_control: {loop_var: "{{ 0 }}"}, ignore_errors: yes}
      - block:
        - {ping: , module_defaults: {ping: {}}}
        module_defaults: {ping: {data: replaced}}
