//! What is known of each setting that has no effect in quorate, or only one possible value.

/// Settings that may only have these values: any other value changes what is done on hosts.
pub(super) const ONLY_AS: [(&str, &[&str]); 5] = [
    ("transport", &["smart", "ssh", "paramiko"]),
    ("executable", &["/bin/sh", "/usr/bin/sh"]),
    ("hash_behaviour", &["replace"]),
    ("error_on_undefined_vars", &["true", "yes", "1", "on"]),
    ("task_timeout", &["0"]),
];

/// Settings of the sudo section, and the general setting that each of them replaces.
pub(super) const OF_SUDO: [(&str, &str); 3] =
    [("executable", "become_exe"), ("flags", "become_flags"), ("user", "become_user")];

/// Prefixes of settings that have no effect: those for speed, for Python on the hosts, and for warnings and pictures that quorate does not have.
pub(super) const WITHOUT_EFFECT: [&str; 34] = [
    "action_warnings",
    "any_unparsed_is_failed",
    "bin_ansible_callbacks",
    "collections_on",
    "collections_scan",
    "command_warnings",
    "control_path",
    "cow",
    "deprecation_warnings",
    "devel_warning",
    "home",
    "inject_facts_as_vars",
    "internal_poll_interval",
    "interpreter_python",
    "inventory_any_unparsed",
    "inventory_unparsed",
    "jinja2_native",
    "keep_remote_files",
    "local_tmp",
    "localhost_warning",
    "module_compression",
    "nocows",
    "old_plugin_cache_clear",
    "pipelining",
    "poll_interval",
    "remote_tmp",
    "retries",
    "scp_",
    "sftp_",
    "system_warnings",
    "transfer_method",
    "use_persistent",
    "vault_encrypt_salt",
    "worker_",
];

/// Settings that ansible-core reads itself when it runs what quorate does not have.
pub(super) const BY_ANSIBLE: [&str; 8] = [
    "action_plugins",
    "filter_plugins",
    "inventory_plugins",
    "jinja2_extensions",
    "library",
    "lookup_plugins",
    "module_utils",
    "test_plugins",
];

/// Other settings that Ansible has and quorate does not obey. A file may have any names; of the environment, only these are meant for Ansible.
pub(super) const NOT_OBEYED: [&str; 33] = [
    "ansible_managed",
    "become_plugins",
    "cache_plugins",
    "callback_plugins",
    "connection_plugins",
    "debug",
    "diff_context",
    "display_args_to_stdout",
    "display_failed_stderr",
    "duplicate_dict_key",
    "enable_task_debugger",
    "error_on_missing_handler",
    "fact_caching",
    "fact_caching_connection",
    "fact_caching_prefix",
    "fact_caching_timeout",
    "facts_modules",
    "force_valid_group_names",
    "host_key_checking",
    "inventory_enabled",
    "inventory_ignore_extensions",
    "inventory_ignore_patterns",
    "log_path",
    "max_diff_size",
    "nocolor",
    "playbook_vars_root",
    "precedence",
    "private_role_vars",
    "show_custom_stats",
    "stdout_callback",
    "strategy_plugins",
    "vars_plugins",
    "verbosity",
];

/// Variables of the environment whose setting is not just the rest of their name.
pub(super) const VARIABLES: [(&str, &str); 12] = [
    ("CACHE_PLUGIN", "fact_caching"),
    ("CACHE_PLUGIN_CONNECTION", "fact_caching_connection"),
    ("CACHE_PLUGIN_TIMEOUT", "fact_caching_timeout"),
    ("DUPLICATE_YAML_DICT_KEY", "duplicate_dict_key"),
    ("INJECT_FACT_VARS", "inject_facts_as_vars"),
    ("INVENTORY_IGNORE", "inventory_ignore_extensions"),
    ("INVENTORY_IGNORE_REGEX", "inventory_ignore_patterns"),
    ("PYTHON_INTERPRETER", "interpreter_python"),
    ("RUN_TAGS", "tags_run"),
    ("SKIP_TAGS", "tags_skip"),
    ("SSH_TIMEOUT", "timeout"),
    ("TRANSFORM_INVALID_GROUP_CHARS", "force_valid_group_names"),
];
