/**
 * The versions of the ledger's rules, and what each of them changed. The rules decide what a transaction does, what its
 * receipt says, and which blocks are valid. Every node must apply the same ones, so a change of them needs a new
 * version, and this release must still execute all earlier ones: CONTRIBUTING.md, "Changing the ledger's rules".
 *
 * Each change is a constant whose value is the first version that has it.
 */

/** The version of a genesis that names none. */
export const FIRST_VERSION = 1;
/** The latest version that this release can execute. */
export const RULES_VERSION_MAX = 8;

// Version 2

/** Tokens record the account that created them. */
export const CREATOR_RECORDED = 2;
/** Tokens can have terms: `tokens.createWithTerms`, `tokens.setMembers` and `tokens.forceTransfer`. */
export const TOKEN_TERMS_SINCE = 2;
/** One vote can replace a validator: `validators.proposeReplacement`. */
export const REPLACEMENTS_SINCE = 2;
/** The parties of a deal are checked again before it is made. */
export const PARTIES_CHECKED = 2;

// Version 3

/** The number of a transaction's accesses to the state is limited. */
export const ACCESSES_LIMITED = 3;

// Version 4

/** The weight of a block is limited. */
export const WEIGHT_LIMITED = 4;

// Version 5

/** Proofs for deals may begin with a checkpoint: `deals.checkpoint`. */
export const CHECKPOINTS_SINCE = 5;

// Version 6

/** The weight of a transaction is limited, and so are the statements that are checked inside containers. */
export const TRANSACTION_WEIGHT_LIMITED = 6;
/** The state keeps the keys that an account has rotated out. */
export const FORMER_KEYS_KEPT = 6;
/** The module `collections`. */
export const COLLECTIONS_SINCE = 6;
/** The module `commit`. */
export const COMMIT_SINCE = 6;
/** The module `coordination`. */
export const COORDINATION_SINCE = 6;
/** The module `evm`. */
export const EVM_SINCE = 6;
/** Supply events that conflict with the ledger can be recorded with a flag. */
export const EVENTS_FLAGGED = 6;
/** Supply events are read as widely as the schemas of EPCIS and JSON-LD 1.1 allow. */
export const READ_WIDELY = 6;
/** Master data is recorded: `supply.describe`. */
export const DESCRIPTIONS_KEPT = 6;
/** The state keeps recall statements for contracts. Only this version does: {@link KEYS_LISTED} replaces them. */
export const STATEMENTS_KEPT = 6;

// Version 7

/** The state says with which version the ledger began. */
export const GENESIS_RULES_KEPT = 7;
/** The state says which accounts and nodes a member has not confirmed as its own. */
export const CONFIRMATIONS_KEPT = 7;
/** Every node that follows the ledger can be asked about several keys of a collection at once. */
export const KEYS_ASKED_TOGETHER = 7;
/** A namespace of `coordination` cannot claim to be closed to some readers. */
export const READERS_REFUSED = 7;
/** The system nodes of a ZooKeeper tree take no sequence numbers, as in ZooKeeper. */
export const SYSTEM_NODES_UNCOUNTED = 7;
/** A member cannot use an `eventID` for a second supply event. */
export const EVENT_IDS_UNIQUE = 7;
/** A member admits a lot only once, unless it uses `supply.admitMore`. */
export const LOTS_ADMITTED_ONCE = 7;
/** A sensor report may have any word of the GS1 Web Vocabulary. */
export const ANY_SENSOR_WORD = 7;
/** The state keeps the lists of supply keys by which contracts follow recalls: `evm.indexSupply`. */
export const KEYS_LISTED = 7;
/** The state keeps the deliveries of things, for `wasDelivered` of contracts. */
export const DELIVERIES_KEPT = 7;
/** Contracts run on our own interpreter, where heavy work costs gas instead of ending a run. */
export const GAS_LIMITS_RUNS = 7;
/** Operations that weigh their events may emit more of them. */
export const LONG_RECEIPTS = 7;
/** A network can have a token as its ether, and a limit of its own on code: `validators.proposeEther`. */
export const PARAMETERS_SINCE = 7;
/** Accounts are linked to their Ethereum addresses when they are registered. */
export const ACCOUNTS_LINKED = 7;
/** The state keeps the hashes that blocks have in Ethereum's API, the CREATE2 deployer and Multicall3. */
export const ETHEREUM_HEADERS = 7;
/** A genesis can bring the accounts and contracts of an Ethereum network. */
export const STATE_IMPORTED = 7;
/** The sources of contracts can be published. */
export const SOURCES_SINCE = 7;
/** The ed25519 signatures of transactions are judged by the cofactored rule, so that they can be verified in batches. */
export const SIGNATURES_COFACTORED = 7;
/** Votes change the parameters and the engine: `validators.proposeParameters` and `validators.proposeEngine`. */
export const CONFIG_VOTED = 7;
/** Votes admit modules that operators install: `validators.proposeModule`. */
export const MODULES_INSTALLED = 7;
/** Each member has a budget of bytes for a day. */
export const BYTES_BUDGETED = 7;
/** Contracts can read the anchors of collections, and check disclosed values. */
export const ANCHORS_READ = 7;
/** The state says which accounts a member has had as its own, after they were moved or suspended. */
export const FORMER_ACCOUNTS_KEPT = 7;
/** A collection can give each member a folder that only it writes: `collections.createWithFolders`. */
export const MEMBER_FOLDERS = 7;

// Version 8

/** The bytes of a receipt are limited. */
export const RECEIPT_BYTES_LIMITED = 8;
/** The functions that installed modules call take no longer than their weight says. */
export const REALM_TIME_BOUNDED = 8;
/** An installed module that reads a property which the realm lacks fails. */
export const MISSING_PROPERTIES_FAIL = 8;
/** Approvals beyond the needed ones do not run an operation of an installed module again. */
export const APPROVALS_RUN_ONCE = 8;
/** Installed modules see which operation of its transaction runs, and the id of what is disclosed. */
export const OPERATIONS_NUMBERED = 8;
/** Two things of an installed module cannot share a key because a part of it contains the separator. */
export const KEY_PARTS_KEPT = 8;
/** A contract computes what it would on Ethereum, or its whole transaction fails. */
export const CALLS_GET_THEIR_GAS = 8;
/** The highest nonce of an Ethereum address cannot be used, as in EIP-2681. */
export const LAST_NONCE_REFUSED = 8;
/** A change that validators must be ready for takes effect once enough of them have declared that they are. */
export const READINESS_DECLARED = 8;
/** A proposal ends when what it was checked against has changed. */
export const PROPOSALS_OUTDATED = 8;
/** Equal proposals meet in one. */
export const PROPOSALS_JOINED = 8;
/** The folder of a member that has left a collection can be purged. */
export const DEPARTED_FOLDERS_PURGED = 8;
/** An idempotency key does not expire. */
export const IDEMPOTENCY_KEYS_KEPT = 8;
/** A member that has a validator keeps a manager. */
export const MANAGERS_KEPT = 8;
