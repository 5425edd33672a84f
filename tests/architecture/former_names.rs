//! Programs for an earlier release still compile and work: all public names of 3663e82 are where they were.
//!
//! Renamed items keep their old names as deprecated aliases. Public names that are missing here were added later.

#![expect(deprecated, unused_imports, reason = "it only matters that these names exist")]

mod ansible {
    use quorate::ansible::{
        Ansible, Answer, Ended, Found, Host, Informant, Input, Kind, NotDone, OLDEST, Template, Trouble, Variables,
    };
}

mod cli {
    use quorate::cli::main;
}

mod cli_inventory {
    use quorate::cli::inventory::{InventoryCommandError, InventoryOptions, Show, inventory, inventory_with};
}

mod engine {
    use quorate::engine::{
        Gathering, Interrupt, Means, Operator, Options, Planned, Run, StopRequest, Tags, Wish, extra_vars,
        extra_vars_with, window_end, window_of_day,
    };
}

mod etcd {
    use quorate::etcd::{
        Alarm, AnswerError, Api, Architecture, Asks, Avoid, Becomes, Behind, BinaryFault, By, ByHand, CatchUp,
        Certificate, CertificateFault, ChecksumFault, Checksums, ClusterVersion, ClusterView, Copied, Copy, Down,
        ENABLE_V2, Ended, First, FlagFault, Flags, Floor, Gone, HashBy, Health, Hop, HopRefusal, Key, KeyCount,
        KeyHash, Lag, Login, MemberEntry, MemberStatus, MemberView, Mended, Minor, Missing, New, NotNow, Patch,
        PathFault, Progress, RaftStatus, Rank, Rejected, Removal, RemovalRefusal, Removed, Reshape, Rewrite,
        RewriteFault, Rules, RulesFault, SKIP_CHECK, Said, Sameness, SelfStats, SentBytes, Shape, Spoken, Stability,
        Step, StoreState, Stricter, Term, UNSUPPORTED_ARCH, V2Folder, V2Key, V2Left, V2Listing, V2Made, V2Store,
        VersionAnswer, VersionFault, WalFault, WalIdentity, WayBack, Worth, absent_key, alarms, apart, api,
        architecture, architecture_of_machine, archive_name, asks, certificates, copied, copy_found, copy_of,
        copy_read, count_keys, downgrade_taken, downgrade_to, end_of_v2, falls_behind, first_names, from_binary_output,
        from_tool_output, from_version_body, gateway_count, gateway_members, gateway_read, has_root, hash_by, health,
        hidden_names, host_of, identity, initial_cluster, is_switch, is_to_blame, is_true, is_unlisted, judge,
        judge_down, key_hash, key_hash_at, key_hash_of_tool, keys_at, knows_skip_check, lacks_v2_api, lease_granted,
        lease_of, listing_with_hidden, login, loses_by_snapshot, may_be_left, may_defragment, may_remove, may_stop,
        member_status, members, merges_leftovers, minor_of, next, not_ready, option_of_variable, options_of_usage,
        outermost, path, path_down, patience, quorum, quota_of_database, raft_status, read_probe, ready, refuses_risen,
        removal_of, reshapes, rewrite, rewrite_from, sameness, self_stats, sent_to_peers, serves_v2_if_told,
        sha256_from_hex, skips_v2_check, snapshot_index, spoken, stop_with_v2, tells_ready, touches, touches_from,
        unnamed, unsupported_arch, v2_asks, v2_auth, v2_deleted, v2_is_there, v2_left, v2_listing, v2_made, v2_removed,
        v2_store, v2_top, variable_of_option, version_of_archive, wants_arch,
    };
}

mod etcd_since {
    use quorate::etcd::since::{
        ADDS_WITH_A_QUORUM, ADVERTISES_A_HOST, APPLIED_INDEX, AUTHORITY_REQUIRES_CERTIFICATES, CHECKS_PEERS_ADDRESSES,
        CHECKS_THE_MACHINE, CLUSTER_VERSION, COMMON_NAME_WINS, DOWNGRADE, ELECTION_TIMEOUT_LIMITED, ETCDUTL,
        ETCDUTL_CHECKS_THE_LOG, ETCDUTL_ONLY, GATEWAY_IS_AN_OPTION, GATEWAY_OFF_IN_FILES, GATEWAY_WITHOUT_COMMON_NAMES,
        HASH_BY_GATEWAY, HASH_BY_TOOL, IGNORES_COMMON_NAMES, LEARNERS, LISTENS_ON_ADDRESSES_ONLY,
        LOG_OUTPUTS_ARE_A_LIST, MOVES_LEADERSHIP, NO_V2_API, ONE_SOURCE_AN_OPTION, RAISES_REVISIONS, READYZ,
        REFUSES_A_NEWER_CLUSTER, REFUSES_BRACKETED_IPV4, REFUSES_SHA1, RELOADS_CERTIFICATES, RETENTION_IS_TEXT,
        SKIPS_V2_CHECK, STORAGE_VERSION, SUPPORTS_ARM64_AND_S390X, SUPPORTS_PPC64LE, Since, TELLS_SYSTEMD,
        TRUSTED_CA_FILE, V2_API_ON_REQUEST,
    };
}

mod events {
    use quorate::events::{
        Backup, Cause, Changed, Counters, Defragmented, Diff, Downgraded, Emitter, Event, Fault, Halt, Kind, Owed,
        PathStep, Phase, Rolled, Seen, Sink, SinkError, Standing, State, Status, TaskFailure, ToCome, Upgraded,
        Verdict, cause_in, remaining,
    };
}

mod inventory {
    use quorate::inventory::{
        DEFAULT_ID, Entry, Growth, Host, Inventory, InventoryError, Limit, Node, NodeValue, PatternError, Place,
        Problem, ScalarStyle, Source, Sources, UnknownNames, Vars, Vault, VaultError, VaultKey, VaultKeys, Warning,
        from_yaml, from_yaml_all, is_encrypted, nearest, read_text, text_of, truth, written_path,
    };
}

mod inventory_connection {
    use quorate::inventory::connection::{
        ConnectionFault, ConnectionVars, Escalation, FALLBACK_JUMPS, Jump, from_vars, is_meant_by, unchecked,
    };
}

mod journal {
    use quorate::journal::{Head, Journal, JournalError, Reading, Retention, StateDir, Unsound, Written};
}

mod modules {
    use quorate::modules::{
        After, AllGuards, AnyTask, Argument, Ask, Call, CheckMode, Choice, Condition, Failure, Fleet, Guard, Guards,
        Kept, Module, NamedBy, NeedsTurn, OnHost, Outcome, PermissionRequest, RoleFile, Row, Script, Shape, Signs,
        Stops, Wish, find, vocabulary,
    };
}

mod modules_add_host {
    use quorate::modules::add_host::{GROUP_BY, ROW};
}

mod modules_alternatives {
    use quorate::modules::alternatives::ROW;
}

mod modules_apt {
    use quorate::modules::apt::ROW;
}

mod modules_apt_key {
    use quorate::modules::apt_key::ROW;
}

mod modules_apt_repository {
    use quorate::modules::apt_repository::ROW;
}

mod modules_arguments {
    use quorate::modules::arguments::{FREE_FORM, boolean, check_args, complete, int, is_template, written};
}

mod modules_assemble {
    use quorate::modules::assemble::ROW;
}

mod modules_assert {
    use quorate::modules::assert::ROW;
}

mod modules_async_status {
    use quorate::modules::async_status::ROW;
}

mod modules_authorized_key {
    use quorate::modules::authorized_key::ROW;
}

mod modules_blockinfile {
    use quorate::modules::blockinfile::ROW;
}

mod modules_command {
    use quorate::modules::command::ROW;
}

mod modules_copy {
    use quorate::modules::copy::ROW;
}

mod modules_cron {
    use quorate::modules::cron::ROW;
}

mod modules_deb822_repository {
    use quorate::modules::deb822_repository::ROW;
}

mod modules_debconf {
    use quorate::modules::debconf::ROW;
}

mod modules_debug {
    use quorate::modules::debug::ROW;
}

mod modules_described {
    use quorate::modules::described::{SHIPPED, VARIABLE};
}

mod modules_dnf {
    use quorate::modules::dnf::ROW;
}

mod modules_etcd {
    use quorate::modules::etcd::EtcdGuard;
}

mod modules_fail {
    use quorate::modules::fail::ROW;
}

mod modules_fetch {
    use quorate::modules::fetch::ROW;
}

mod modules_file {
    use quorate::modules::file::ROW;
}

mod modules_find {
    use quorate::modules::find::ROW;
}

mod modules_firewalld {
    use quorate::modules::firewalld::ROW;
}

mod modules_get_url {
    use quorate::modules::get_url::ROW;
}

mod modules_getent {
    use quorate::modules::getent::ROW;
}

mod modules_git {
    use quorate::modules::git::ROW;
}

mod modules_group {
    use quorate::modules::group::ROW;
}

mod modules_guard {
    use quorate::modules::guard::{
        After, AllGuards, AnyTask, Ask, Choice, Cluster, Condition, GUARDS, Guard, Guards, Member, OnHost, Signs, Wish,
    };
}

mod modules_guard_facts {
    use quorate::modules::guard_facts::ROW;
}

mod modules_guard_status {
    use quorate::modules::guard_status::ROW;
}

mod modules_hostname {
    use quorate::modules::hostname::ROW;
}

mod modules_include {
    use quorate::modules::include::{ROLE, TASKS, VARS};
}

mod modules_ini_file {
    use quorate::modules::ini_file::ROW;
}

mod modules_iptables {
    use quorate::modules::iptables::ROW;
}

mod modules_known_hosts {
    use quorate::modules::known_hosts::ROW;
}

mod modules_lineinfile {
    use quorate::modules::lineinfile::ROW;
}

mod modules_locale_gen {
    use quorate::modules::locale_gen::ROW;
}

mod modules_lock {
    use quorate::modules::lock::ROW;
}

mod modules_meta {
    use quorate::modules::meta::{ACTIONS, ROW};
}

mod modules_modprobe {
    use quorate::modules::modprobe::ROW;
}

mod modules_mount {
    use quorate::modules::mount::ROW;
}

mod modules_package {
    use quorate::modules::package::ROW;
}

mod modules_package_facts {
    use quorate::modules::package_facts::ROW;
}

mod modules_pause {
    use quorate::modules::pause::ROW;
}

mod modules_ping {
    use quorate::modules::ping::ROW;
}

mod modules_pip {
    use quorate::modules::pip::ROW;
}

mod modules_raw {
    use quorate::modules::raw::ROW;
}

mod modules_reboot {
    use quorate::modules::reboot::ROW;
}

mod modules_receipts {
    use quorate::modules::receipts::ROW;
}

mod modules_replace {
    use quorate::modules::replace::ROW;
}

mod modules_row {
    use quorate::modules::row::{
        Argument, BeginsAnew, CheckMode, NamedBy, NeedsTurn, Place, Retry, RoleFile, Row, RunsOn, Shape,
    };
}

mod modules_script {
    use quorate::modules::script::ROW;
}

mod modules_seboolean {
    use quorate::modules::seboolean::ROW;
}

mod modules_service_facts {
    use quorate::modules::service_facts::ROW;
}

mod modules_set_fact {
    use quorate::modules::set_fact::ROW;
}

mod modules_set_stats {
    use quorate::modules::set_stats::ROW;
}

mod modules_setup {
    use quorate::modules::setup::{GATHER, ROW};
}

mod modules_shell {
    use quorate::modules::shell::ROW;
}

mod modules_slurp {
    use quorate::modules::slurp::ROW;
}

mod modules_stat {
    use quorate::modules::stat::ROW;
}

mod modules_sysctl {
    use quorate::modules::sysctl::ROW;
}

mod modules_systemd {
    use quorate::modules::systemd::ROW;
}

mod modules_table {
    use quorate::modules::table::{ROWS, find, vocabulary};
}

mod modules_tempfile {
    use quorate::modules::tempfile::ROW;
}

mod modules_template {
    use quorate::modules::template::{OWN, ROW, source};
}

mod modules_timezone {
    use quorate::modules::timezone::ROW;
}

mod modules_ufw {
    use quorate::modules::ufw::ROW;
}

mod modules_unarchive {
    use quorate::modules::unarchive::ROW;
}

mod modules_uri {
    use quorate::modules::uri::ROW;
}

mod modules_user {
    use quorate::modules::user::ROW;
}

mod modules_validate_argument_spec {
    use quorate::modules::validate_argument_spec::ROW;
}

mod modules_wait_for {
    use quorate::modules::wait_for::ROW;
}

mod modules_wait_for_connection {
    use quorate::modules::wait_for_connection::ROW;
}

mod modules_yum_repository {
    use quorate::modules::yum_repository::ROW;
}

mod playbook {
    use quorate::playbook::{
        Block, Directives, EngineValue, Expression, Gathering, Handler, HostOrder, Include, Included, Item,
        LookupError, LoopControl, Parser, Play, Playbook, Prompt, Ready, Role, Rolling, SHIPPED, Scope, Search,
        Shipped, Task, TaskOrder, Templates, TextKind, Variable, Vocabulary, flat, from_source, included_role,
        included_tasks, included_vars, key_values, read, read_anyway, was_called,
    };
}

mod playbook_names {
    use quorate::playbook::names::{ROUND, TURN, Use, defines, gathered, gathers, tasks, undefined, uses};
}

mod playbook_patterns {
    use quorate::playbook::patterns::{Captures, Flags, Pattern, PatternError, Replacement, group};
}

mod playbook_template {
    use quorate::playbook::template::{LookupError, Ready, Scope, Templates, Variable, Verdict, is_template};
}

mod remote {
    use quorate::remote::{
        Assignment, AtGate, Attributes, Become, Change, Content, ExecStart, Expanded, Fence, GateOrder, GateRule,
        Heard, Held, Holder, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpSink, Judged, KeptState,
        KeptTransaction, KeptWindow, Leaves, Listing, Lock, LogLine, Outlook, Patch, Permit, Piece, Probe, Process,
        Python, PythonModule, Ran, ReadAs, Reading, Receipt, RemoteError, RemoteHost, RemotePath, Renewed, RunOptions,
        SURROUNDINGS, Scheme, Section, Serve, ServiceText, Services, Space, Specifiers, Stands, Stat, Streamed, Sums,
        Swap, TakeBack, Tls, Transaction, TransactionEnd, TransactionState, UnitAction, UnitState, Window, WindowEnd,
        WindowState, WordEdit, WordPlace, assignments_of, environment_of, expanded, longer, other_commands, patched,
        pieces, renamed, split_variable, variables_in, whole_variable, with_variables, with_words,
    };
}

mod report {
    use quorate::report::{
        Brief, Folded, Head, History, JsonLines, Look, Metrics, Plan, Short, Style, Terminal, duration, escaped,
        escaped_line, harmless, junit, page,
    };
}

mod transport {
    use quorate::transport::{
        BoxFuture, ByteStream, Call, ConnectError, Connector, Drain, Exec, ExecError, ExitStatus, Leave, LocalSession,
        Marks, Output, Prompt, Resident, Residents, Route, Scripted, Session, Stdin, Target, Turn, Unanswered, Way,
    };
}

mod transport_ssh {
    use quorate::transport::ssh::{Ask, SshConnector, SshOptions};
}

mod transport_ssh_options {
    use quorate::transport::ssh::options::{SshOption, jump_and_unchecked, jump_of_command, of_arguments};
}

#[test]
#[expect(deprecated, reason = "this is how a program for an earlier release is written")]
fn renamed_items_work_under_their_old_names() {
    use quorate::remote::{Window, WindowEnd, WindowState};
    assert_eq!(Window::runs_as("etcd.service"), "quorate-window-etcd.service");
    assert_eq!(Window::folder("01A-etcd1").unwrap().as_str(), "/var/lib/quorate/windows/01A-etcd1");
    let state = WindowState::Vanished { stopped: true };
    assert!(matches!(state, WindowState::Vanished { stopped: true }));
    assert_eq!(WindowEnd::RolledBack.words(), "rolled back");
}
