//! The calls of the v3 API that quorate makes, with the fields that it uses (etcd v3.6.16 api/etcdserverpb/rpc.proto).

use Type::{Bool, Bytes, List, Message, OneOf, Signed, Text, Unsigned};

/// The type of a field.
pub(super) enum Type {
    Unsigned,
    Signed,
    Bool,
    /// An enumeration, whose values count from zero.
    OneOf(&'static [&'static str]),
    Text,
    Bytes,
    Message(Fields),
    List(&'static Type),
}

/// A field's number, its name in JSON, and its type.
type Field = (u64, &'static str, Type);
pub(super) type Fields = &'static [Field];

const HEADER: Field =
    (1, "header", Message(&[(1, "cluster_id", Unsigned), (2, "member_id", Unsigned), (3, "revision", Unsigned)]));
const DONE: Fields = &[HEADER];
const KEY: Field = (1, "key", Bytes);
const ID: Field = (1, "ID", Unsigned);
const ALARM: Type = OneOf(&["NONE", "NOSPACE", "CORRUPT"]);

const RANGE: Fields =
    &[KEY, (2, "range_end", Bytes), (4, "revision", Unsigned), (7, "serializable", Bool), (9, "count_only", Bool)];
const FOUND: Fields = &[HEADER, (2, "kvs", List(&Message(&[KEY, (5, "value", Bytes)]))), (4, "count", Unsigned)];
const PUT: Fields = &[KEY, (2, "value", Bytes), (3, "lease", Unsigned)];
const COMPARE: Fields = &[
    (1, "result", OneOf(&["EQUAL"])),
    (2, "target", OneOf(&["VERSION", "CREATE", "MOD", "VALUE"])),
    (3, "key", Bytes),
    (4, "version", Unsigned),
    (7, "value", Bytes),
];
const STEPS: Type = List(&Message(&[
    (1, "requestRange", Message(RANGE)),
    (2, "requestPut", Message(PUT)),
    (3, "requestDeleteRange", Message(&[KEY])),
]));
const MEMBER: Fields =
    &[ID, (2, "name", Text), (3, "peerURLs", List(&Text)), (4, "clientURLs", List(&Text)), (5, "isLearner", Bool)];
const STATUS: Fields = &[
    HEADER,
    (3, "dbSize", Unsigned),
    (4, "leader", Unsigned),
    (5, "raftIndex", Unsigned),
    (6, "raftTerm", Unsigned),
    (7, "raftAppliedIndex", Unsigned),
    (9, "dbSizeInUse", Unsigned),
    (11, "storageVersion", Text),
    (12, "dbSizeQuota", Signed),
    (13, "downgradeInfo", Message(&[(1, "enabled", Bool), (2, "targetVersion", Text)])),
];

/// Each call's path at the gateway, its service and method, its request, and its response.
pub(super) const CALLS: &[(&str, &str, Fields, Fields)] = &[
    ("kv/range", "KV/Range", RANGE, FOUND),
    ("kv/put", "KV/Put", PUT, DONE),
    ("kv/deleterange", "KV/DeleteRange", &[KEY], DONE),
    (
        "kv/txn",
        "KV/Txn",
        &[(1, "compare", List(&Message(COMPARE))), (2, "success", STEPS), (3, "failure", STEPS)],
        &[HEADER, (2, "succeeded", Bool), (3, "responses", List(&Message(&[(1, "response_range", Message(FOUND))])))],
    ),
    ("lease/grant", "Lease/LeaseGrant", &[(1, "TTL", Unsigned)], &[HEADER, (2, "ID", Unsigned)]),
    ("cluster/member/list", "Cluster/MemberList", &[], &[HEADER, (2, "members", List(&Message(MEMBER)))]),
    ("cluster/member/add", "Cluster/MemberAdd", &[(1, "peerURLs", List(&Text)), (2, "isLearner", Bool)], DONE),
    ("cluster/member/promote", "Cluster/MemberPromote", &[ID], DONE),
    ("cluster/member/remove", "Cluster/MemberRemove", &[ID], DONE),
    ("maintenance/status", "Maintenance/Status", &[], STATUS),
    (
        "maintenance/alarm",
        "Maintenance/Alarm",
        &[(1, "action", OneOf(&["GET", "ACTIVATE", "DEACTIVATE"])), (2, "memberID", Unsigned), (3, "alarm", ALARM)],
        &[HEADER, (2, "alarms", List(&Message(&[(1, "memberID", Unsigned), (2, "alarm", ALARM)])))],
    ),
    ("maintenance/defragment", "Maintenance/Defragment", &[], DONE),
    (
        "maintenance/hashkv",
        "Maintenance/HashKV",
        &[(1, "revision", Unsigned)],
        &[HEADER, (2, "hash", Unsigned), (3, "compact_revision", Signed)],
    ),
    ("maintenance/transfer-leadership", "Maintenance/MoveLeader", &[(1, "targetID", Unsigned)], DONE),
    (
        "maintenance/downgrade",
        "Maintenance/Downgrade",
        &[(1, "action", OneOf(&["VALIDATE", "ENABLE", "CANCEL"])), (2, "version", Text)],
        DONE,
    ),
    (
        "auth/authenticate",
        "Auth/Authenticate",
        &[(1, "name", Text), (2, "password", Text)],
        &[HEADER, (2, "token", Text)],
    ),
    ("auth/user/get", "Auth/UserGet", &[(1, "name", Text)], &[HEADER, (2, "roles", List(&Text))]),
];
