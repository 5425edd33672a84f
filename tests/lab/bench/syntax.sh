# Sourced by `run`: how long it takes to check 500 playbooks in one command. They have names and variables of their own, and share three roles, as the
# playbooks of one repository do.

. "$bench/ansible.sh"
peer=''
! have_ansible_core || peer=$venv/bin/ansible-playbook
[ -n "$peer$than" ] || fail "without Ansible or --than there is nothing to compare with"
cp -r "$bench/roles/roles" "$work/roles"
n=0
while [ "$n" -lt 500 ]; do
    n=$((n + 1))
    sed "s,^- name: .*,- name: Playbook $n,; s,/tmp/bench,/tmp/bench/$n,; s,8080,$((8080 + n))," "$bench/roles/site.yml" >"$work/site-$n.yml"
done
printf '[etcd]\nh1\nh2\nh3\n' >"$work/hosts"
checked() { "$@" --syntax-check -i "$work/hosts" "$work"/site-*.yml; }
: >"$work/ansible.cfg"
export LC_ALL=C.UTF-8 ANSIBLE_CONFIG="$work/ansible.cfg" ANSIBLE_HOME="$work/ansible"
round=0
while [ "$round" -lt "$rounds" ]; do
    round=$((round + 1))
    clock syntax-quorate checked "$quorate" run
    [ -z "$than" ] || clock syntax-than checked "$than" run
    [ -z "$peer" ] || clock syntax-ansible checked "$peer"
done
head_of "--syntax-check of 500 playbooks that share three roles" "seconds"
row syntax-quorate "quorate run" syntax-quorate
[ -z "$than" ] || row syntax-than "quorate run, the program of --than" syntax-quorate
row syntax-ansible "ansible-playbook" syntax-quorate
