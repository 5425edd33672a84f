//! The names of Ansible's settings: where they are written, and which of them have no effect in quorate.

/// Settings outside `[defaults]`: the section and the key, and the setting's name here. They take precedence over those in `[defaults]`, and
/// later rows over earlier ones.
pub(super) const IN_SECTIONS: &[(&str, &str, &str)] = &[
    ("connection", "pipelining", "pipelining"),
    ("diff", "always", "diff_always"),
    ("inventory", "any_unparsed_is_failed", "inventory_any_unparsed_is_failed"),
    ("inventory", "enable_plugins", "inventory_enabled"),
    ("inventory", "export", "inventory_export"),
    ("inventory", "host_pattern_mismatch", "host_pattern_mismatch"),
    ("inventory", "ignore_extensions", "inventory_ignore_extensions"),
    ("inventory", "ignore_patterns", "inventory_ignore_patterns"),
    ("inventory", "inventory_unparsed_warning", "inventory_unparsed_warning"),
    ("inventory", "unparsed_is_failed", "inventory_unparsed_failed"),
    ("inventory_plugin_script", "always_show_stderr", "inventory_plugin_script_stderr"),
    ("inventory_plugin_yaml", "yaml_valid_extensions", "inventory_plugin_exts"),
    ("privilege_escalation", "become", "become"),
    ("privilege_escalation", "become_allow_same_user", "become_allow_same_user"),
    ("privilege_escalation", "become_ask_pass", "become_ask_pass"),
    ("privilege_escalation", "become_exe", "become_exe"),
    ("privilege_escalation", "become_flags", "become_flags"),
    ("privilege_escalation", "become_method", "become_method"),
    ("privilege_escalation", "become_user", "become_user"),
    ("ssh_connection", "host_key_checking", "host_key_checking"),
    ("ssh_connection", "pipelining", "pipelining"),
    ("ssh_connection", "ssh_args", "ssh_args"),
    ("ssh_connection", "ssh_common_args", "ssh_common_args"),
    ("ssh_connection", "ssh_extra_args", "ssh_extra_args"),
    ("ssh_connection", "timeout", "timeout"),
    ("su_become_plugin", "executable", "su.exe"),
    ("su_become_plugin", "flags", "su.flags"),
    ("su_become_plugin", "localized_prompts", "su.prompts"),
    ("su_become_plugin", "password", "su.password"),
    ("su_become_plugin", "user", "su.user"),
    ("sudo_become_plugin", "chdir", "sudo.chdir"),
    ("sudo_become_plugin", "executable", "sudo.exe"),
    ("sudo_become_plugin", "flags", "sudo.flags"),
    ("sudo_become_plugin", "password", "sudo.password"),
    ("sudo_become_plugin", "user", "sudo.user"),
    ("tags", "run", "tags_run"),
    ("tags", "skip", "tags_skip"),
];

/// The settings of [`IN_SECTIONS`] that Ansible also reads in `[defaults]`.
pub(super) const ALSO_IN_DEFAULTS: &[&str] =
    &["host_key_checking", "inventory_ignore_extensions", "inventory_ignore_patterns", "pipelining", "timeout"];

/// Sections whose other keys are worth a warning. The rest are for colours, Galaxy and plugins.
pub(super) const SECTIONS: &[&str] = &[
    "connection",
    "diff",
    "inventory",
    "privilege_escalation",
    "ssh_connection",
    "su_become_plugin",
    "sudo_become_plugin",
    "tags",
];

/// Variables of the environment whose setting is not just the rest of their name. They take precedence over a variable that is.
pub(super) const VARIABLES: &[(&str, &str)] = &[
    ("BECOME_PASS", "become.password"),
    ("CACHE_PLUGIN", "fact_caching"),
    ("CACHE_PLUGIN_CONNECTION", "fact_caching_connection"),
    ("CACHE_PLUGIN_PREFIX", "fact_caching_prefix"),
    ("CACHE_PLUGIN_TIMEOUT", "fact_caching_timeout"),
    ("DUPLICATE_YAML_DICT_KEY", "duplicate_dict_key"),
    ("INJECT_FACT_VARS", "inject_facts_as_vars"),
    ("INVENTORY_IGNORE", "inventory_ignore_extensions"),
    ("INVENTORY_IGNORE_REGEX", "inventory_ignore_patterns"),
    ("PYTHON_INTERPRETER", "interpreter_python"),
    ("RUN_TAGS", "tags_run"),
    ("SKIP_TAGS", "tags_skip"),
    ("SSH_HOST_KEY_CHECKING", "host_key_checking"),
    ("SSH_PIPELINING", "pipelining"),
    ("SSH_TIMEOUT", "timeout"),
    ("SUDO_CHDIR", "sudo.chdir"),
    ("SUDO_EXE", "sudo.exe"),
    ("SUDO_FLAGS", "sudo.flags"),
    ("SUDO_PASS", "sudo.password"),
    ("SUDO_USER", "sudo.user"),
    ("SU_EXE", "su.exe"),
    ("SU_FLAGS", "su.flags"),
    ("SU_PASS", "su.password"),
    ("SU_PROMPT_L10N", "su.prompts"),
    ("SU_USER", "su.user"),
    ("TRANSFORM_INVALID_GROUP_CHARS", "force_valid_group_names"),
    ("VARS_ENABLED", "vars_plugins_enabled"),
    ("YAML_FILENAME_EXT", "yaml_valid_extensions"),
];

/// Settings that stand for several others.
pub(super) const GENERAL: &[(&str, [&str; 2])] = &[
    ("become.password", ["sudo.password", "su.password"]),
    ("become_exe", ["sudo.exe", "su.exe"]),
    ("become_flags", ["sudo.flags", "su.flags"]),
    ("become_user", ["sudo.user", "su.user"]),
    ("yaml_valid_extensions", ["yaml_valid_extensions", "inventory_plugin_exts"]),
];

/// Settings that are true or false. Ansible takes any other value for false.
pub(super) const BOOLEANS: &[&str] = &[
    "any_errors_fatal",
    "ask_pass",
    "ask_vault_pass",
    "become",
    "become_allow_same_user",
    "become_ask_pass",
    "diff_always",
    "display_ok_hosts",
    "display_skipped_hosts",
    "error_on_missing_handler",
    "force_color",
    "force_handlers",
    "host_key_checking",
    "inject_facts_as_vars",
    "invalid_task_attribute_failed",
    "inventory_any_unparsed_is_failed",
    "inventory_export",
    "inventory_plugin_script_stderr",
    "inventory_unparsed_failed",
    "inventory_unparsed_warning",
    "localhost_warning",
    "no_log",
    "nocolor",
    "private_role_vars",
    "retry_files_enabled",
];

/// Prefixes of settings that have no effect: those for speed, for Python on the hosts, for warnings and pictures that quorate does not have, and
/// those that Ansible itself no longer obeys.
pub(super) const WITHOUT_EFFECT: &[&str] = &[
    "action_warnings",
    "agnostic_become_prompt",
    "allow_unsafe_lookups",
    "bin_ansible_callbacks",
    "collections_on",
    "collections_scan",
    "command_warnings",
    "control_path",
    "cow",
    "deprecation_warnings",
    "devel_warning",
    "display_traceback",
    "error_on_undefined_vars",
    "internal_poll_interval",
    "jinja2_native",
    "keep_remote_files",
    "local_tmp",
    "module_compression",
    "nocows",
    "old_plugin_cache_clear",
    "pipelining",
    "python_module_rlimit_nofile",
    "remote_tmp",
    "retries",
    "scp_",
    "sftp_",
    "system_warnings",
    "transfer_method",
    "use_persistent",
    "worker_",
];

/// Settings that ansible-core reads itself when it runs what quorate does not have; `cache…` are those of inventory plugins.
pub(super) const BY_ANSIBLE: &[&str] = &[
    "action_plugins",
    "cache",
    "cache_connection",
    "cache_plugin",
    "cache_prefix",
    "cache_timeout",
    "filter_plugins",
    "inject_invocation",
    "interpreter_python",
    "inventory_plugins",
    "jinja2_extensions",
    "library",
    "lookup_plugins",
    "module_utils",
    "run_vars_plugins",
    "test_plugins",
];

/// Prefixes of settings that only change Ansible's output, and that quorate does not obey.
pub(super) const FOR_OUTPUT: &[&str] =
    &["callback", "debug", "diff_context", "display_", "log_", "max_diff_size", "show_", "stdout_callback"];

/// Other settings that Ansible has and quorate does not obey. A file may have any names; of the environment, only these and [`FOR_OUTPUT`] are
/// meant for Ansible.
pub(super) const NOT_OBEYED: &[&str] = &[
    "async_dir",
    "become_plugins",
    "cache_plugins",
    "connection_plugins",
    "enable_task_debugger",
    "fact_caching",
    "null_representation",
    "precedence",
    "private_key",
    "ssh_executable",
    "strategy_plugins",
];
