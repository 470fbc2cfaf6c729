/** The messages and services of etcd's v3 API, as far as they are served. */
import protobuf from 'protobufjs';

const DEFINITIONS = `
syntax = "proto3";
message Empty {}
message Header { uint64 cluster_id = 1; uint64 member_id = 2; int64 revision = 3; uint64 raft_term = 4; }
message Done { Header header = 1; }
message KeyValue {
  bytes key = 1; int64 create_revision = 2; int64 mod_revision = 3; int64 version = 4; bytes value = 5; int64 lease = 6;
}

message Range {
  enum Order { NONE = 0; ASCEND = 1; DESCEND = 2; }
  enum Target { KEY = 0; VERSION = 1; CREATE = 2; MOD = 3; VALUE = 4; }
  bytes key = 1; bytes range_end = 2; int64 limit = 3; int64 revision = 4; Order sort_order = 5; Target sort_target = 6;
  bool serializable = 7; bool keys_only = 8; bool count_only = 9;
  int64 min_mod_revision = 10; int64 max_mod_revision = 11; int64 min_create_revision = 12; int64 max_create_revision = 13;
}
message Ranged { Header header = 1; repeated KeyValue kvs = 2; bool more = 3; int64 count = 4; }
message Put { bytes key = 1; bytes value = 2; int64 lease = 3; bool prev_kv = 4; bool ignore_value = 5; bool ignore_lease = 6; }
message Written { Header header = 1; KeyValue prev_kv = 2; }
message Delete { bytes key = 1; bytes range_end = 2; bool prev_kv = 3; }
message Deleted { Header header = 1; int64 deleted = 2; repeated KeyValue prev_kvs = 3; }
message Compare {
  enum Result { EQUAL = 0; GREATER = 1; LESS = 2; NOT_EQUAL = 3; }
  enum Target { VERSION = 0; CREATE = 1; MOD = 2; VALUE = 3; LEASE = 4; }
  Result result = 1; Target target = 2; bytes key = 3; bytes range_end = 64;
  int64 version = 4; int64 create_revision = 5; int64 mod_revision = 6; bytes value = 7; int64 lease = 8;
}
message Step { Range request_range = 1; Put request_put = 2; Delete request_delete_range = 3; Txn request_txn = 4; }
message StepResult {
  Ranged response_range = 1; Written response_put = 2; Deleted response_delete_range = 3; TxnResult response_txn = 4;
}
message Txn { repeated Compare compare = 1; repeated Step success = 2; repeated Step failure = 3; }
message TxnResult { Header header = 1; bool succeeded = 2; repeated StepResult responses = 3; }
message Compact { int64 revision = 1; }

message WatchCreate {
  enum Filter { NOPUT = 0; NODELETE = 1; }
  bytes key = 1; bytes range_end = 2; int64 start_revision = 3; bool progress_notify = 4; repeated Filter filters = 5;
  bool prev_kv = 6; int64 watch_id = 7;
}
message WatchCancel { int64 watch_id = 1; }
message Watch { WatchCreate create_request = 1; WatchCancel cancel_request = 2; Empty progress_request = 3; }
message Event { enum Type { PUT = 0; DELETE = 1; } Type type = 1; KeyValue kv = 2; KeyValue prev_kv = 3; }
message Watched {
  Header header = 1; int64 watch_id = 2; bool created = 3; bool canceled = 4; int64 compact_revision = 5;
  string cancel_reason = 6; repeated Event events = 11;
}

message Grant { int64 TTL = 1; int64 ID = 2; }
message OfLease { int64 ID = 1; bool keys = 2; }
message Lease { Header header = 1; int64 ID = 2; int64 TTL = 3; }
message TimeToLive { Header header = 1; int64 ID = 2; int64 TTL = 3; int64 grantedTTL = 4; repeated bytes keys = 5; }
message Leases { Header header = 1; repeated OfLease leases = 2; }

message Campaign { bytes name = 1; int64 lease = 2; bytes value = 3; }
message Locked { Header header = 1; bytes key = 2; }
message Unlock { bytes key = 1; }
message LeaderKey { bytes name = 1; bytes key = 2; int64 rev = 3; int64 lease = 4; }
message Elected { Header header = 1; LeaderKey leader = 2; }
message Proclaim { LeaderKey leader = 1; bytes value = 2; }
message Leader { Header header = 1; KeyValue kv = 2; }

message Member { uint64 ID = 1; string name = 2; repeated string peerURLs = 3; repeated string clientURLs = 4; }
message Members { Header header = 1; repeated Member members = 2; }
message Status {
  Header header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4; uint64 raftIndex = 5; uint64 raftTerm = 6;
  uint64 raftAppliedIndex = 7; repeated string errors = 8; int64 dbSizeInUse = 9; int64 dbSizeQuota = 12;
}`;

const { root } = protobuf.parse(DEFINITIONS, { keepCase: true });
root.resolveAll();

export const messageType = (name: string): protobuf.Type => root.lookupType(name);

/** Decodes a request into the form of the interfaces below. Throws if it is malformed. */
export const decodeRequest = (type: protobuf.Type, bytes: Uint8Array): object =>
  type.toObject(type.decode(bytes), { longs: String, defaults: true });

/** Integers of 64 bits are decimal strings, and enums are numbers. */
export interface Keys {
  readonly key: Uint8Array;
  readonly range_end: Uint8Array;
}

export interface RangeRequest extends Keys {
  readonly limit: string;
  readonly revision: string;
  readonly sort_order: number;
  readonly sort_target: number;
  readonly serializable: boolean;
  readonly keys_only: boolean;
  readonly count_only: boolean;
  readonly min_mod_revision: string;
  readonly max_mod_revision: string;
  readonly min_create_revision: string;
  readonly max_create_revision: string;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: string;
  readonly prev_kv?: boolean;
  readonly ignore_value?: boolean;
  readonly ignore_lease?: boolean;
}

export interface DeleteRequest extends Keys {
  readonly prev_kv?: boolean;
}

export interface Compare extends Keys {
  readonly result: number;
  readonly target: number;
  readonly version?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly value?: Uint8Array;
  readonly lease?: string;
}

export interface Step {
  readonly request_range?: RangeRequest | null;
  readonly request_put?: PutRequest | null;
  readonly request_delete_range?: DeleteRequest | null;
  readonly request_txn?: TxnRequest | null;
}

export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
}
