// Written by `npm run generate` from the definitions of the methods and topics.

/**
 * The JSON-RPC API of a node as types. docs/reference/rpc.md has the notes and the errors of each method.
 *
 * Unless a field says otherwise, hashes are lower-case hex, keys are hex with their type in front (`ed25519:…`),
 * bytes are base64, amounts are decimal strings in base units of their token, and times are RFC 3339 in UTC.
 */
import type { Address } from '../ledger/types/address.ts';
import type { ChainId, Hash, TransactionId } from '../ledger/types/ids.ts';

export interface PageRequest {
  /** Maximum number of items, 1 to 500; 50 unless given. */
  readonly limit?: number;
  /** `next` of the page before; the first page unless given. */
  readonly cursor?: string | undefined;
}

export interface Page<T> {
  readonly items: readonly T[];
  /** The `cursor` of the next page; null on the last one. A page can be short, or empty, without being the last. */
  readonly next: string | null;
}

type Method<P, R> = { readonly params: P; readonly result: R };
type None = Readonly<Record<string, never>>;

interface ReadRequest {
  /** `local` allows old state, `current` is the default, and `linearizable` asks a quorum. */
  consistency?: 'local' | 'current' | 'linearizable';
}

/** The limits on transactions and blocks that are in force. */
export interface Limits {
  readonly blockTransactionsMax: number;
  readonly blockBytesMax: number;
  /** Transactions of one sender in one block. */
  readonly senderTransactionsMax: number;
  readonly transactionBytesMax: number;
  readonly operationsMax: number;
  readonly eventBytesMax: number;
  /** How far ahead of block time the `validUntil` of an ordinary transaction may be. */
  readonly windowMs: number;
  /** The same for one that is signed offline or by several people. */
  readonly offlineWindowMs: number;
  /** Transactions of one account beyond the ordinary window at a time. */
  readonly offlineTransactionsMax: number;
}

/**
 * A block with which the network continued after it had lost its quorum for good. No quorum has signed it:
 * clients trust it because genesis.json names it.
 */
export interface NamedSuccession {
  readonly height: number;
  readonly block: Hash;
}

/** The status of a node and of its ledger. */
export interface ChainStatus {
  readonly chainId: ChainId;
  readonly genesisId: Hash;
  readonly engine: string;
  /** The faults against which a certificate of the engine is a proof. */
  readonly faultModel: 'byzantine' | 'crash' | 'none';
  /** What "final" means with this consensus engine, as a sentence for people. */
  readonly finalityDescription: string;
  /** The number of blocks that must follow a block before it is final; 0 if blocks are final at once. */
  readonly finalityDepth: number;
  /** The height of `head`. It is above `finalHeight` only if `finalityDepth` is above 0. */
  readonly height: number;
  readonly finalHeight: number;
  /** The id of the newest block, final or not. */
  readonly head: Hash;
  /** The time of `head`. */
  readonly time: string;
  /** The time that a block would get now. Compute `validUntil` from it: the local clock may be wrong. */
  readonly now: string;
  /** false if the node knows that it is behind or cut off. */
  readonly current: boolean;
  readonly syncing: boolean;
  readonly blocksBehind: number;
  /** The number of validators. */
  readonly validators: number;
  /** The version of the ledger’s rules that the network follows. */
  readonly rulesVersion: number;
  /** How far the time of a block may be ahead of a validator’s clock. */
  readonly driftMs: number;
  readonly limits: Limits;
  /** Those that the node’s genesis.json names. */
  readonly successions: readonly NamedSuccession[];
  readonly version: string;
}

/** The fields of a header, in the order of their encoding. */
export interface BlockHeader {
  readonly version: number;
  readonly chainId: ChainId;
  readonly height: number;
  readonly parent: Hash;
  readonly time: string;
  readonly proposer: string;
  readonly transactionsRoot: Hash;
  readonly receiptsRoot: Hash;
  readonly stateRoot: Hash;
  readonly historyRoot: Hash;
  readonly nextValidatorsHash: Hash;
  readonly seal: string;
}

/** An operation with its decoded payload. */
export interface OperationJson {
  readonly kind: string;
  /**
   * The fields in the order of their encoding, as docs/reference/modules/ lists them; null if this node does
   * not know the kind.
   */
  readonly payload: unknown;
}

/** A decoded transaction. */
export interface TransactionJson {
  readonly id: TransactionId;
  readonly chainId: ChainId;
  readonly sender: Address;
  /** The transaction cannot be recorded in a block with a later time. */
  readonly validUntil: string;
  readonly salt: string;
  /** A transaction that must be recorded before this one. */
  readonly after: TransactionId | null;
  readonly operations: readonly OperationJson[];
  readonly signatures: readonly { readonly key: string; readonly signature: string }[];
  /** The size of the encoded transaction. */
  readonly bytes: number;
}

/** A change that a transaction made. docs/reference/modules/ lists the kinds. */
export interface ReceiptEvent {
  readonly kind: string;
  /** In the order of their encoding. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** The outcome of a transaction. If it failed, none of its operations took effect. */
export interface Receipt {
  readonly transaction: TransactionId;
  readonly succeeded: boolean;
  /** The index of the operation that was refused; 0 on success. */
  readonly operation: number;
  /** Why the operation was refused, such as `INSUFFICIENT_BALANCE`; empty on success. */
  readonly code: string;
  /** The id, event or number that `code` is about; empty on success. */
  readonly concerns: string;
  /** What a contract gave as the reason of a failure, if that is text. */
  readonly reason?: string;
  readonly events: readonly ReceiptEvent[];
}

/** A transaction of a full block. */
export interface RecordedTransaction extends TransactionJson {
  /** null if the node no longer has it. */
  readonly receipt: Receipt | null;
}

/** The signatures of a quorum for a block, which show that it is final. */
export interface BlockCertificate {
  readonly height: number;
  readonly block: Hash;
  readonly view: number;
  readonly phase: number;
  readonly signatures: readonly {
    /** That of the signer among the validators that decided the block. */
    readonly index: number;
    readonly signature: string;
  }[];
}

/** A final block. */
export interface Block {
  readonly id: Hash;
  readonly header: BlockHeader;
  /** Their ids, or whole transactions if the call asked for a `full` block. */
  readonly transactions: readonly (TransactionId | RecordedTransaction)[];
  /** null for block 0, and under an engine without certificates. */
  readonly certificate: BlockCertificate | null;
}

/** A JSON-RPC error. */
export interface ErrorObject {
  readonly code: number;
  readonly message: string;
  /** Has at least the `code` and the `hint` of the error. */
  readonly data: Readonly<Record<string, unknown>>;
}

/** The receipt of a final transaction, with the height of its block and its index in that block, from 0. */
export interface FinalReceipt extends Receipt {
  readonly height: number;
  readonly index: number;
}

/**
 * The position of a transaction whose block is not final yet: `depth` blocks follow that block, and it is
 * final once `finalityDepth` do.
 */
export interface Inclusion {
  readonly height: number;
  readonly depth: number;
  readonly finalityDepth: number;
}

/** A transaction and how far it has come. While it is pending, all about its block and its receipt is null. */
export interface KnownTransaction {
  /**
   * `pending`: waits on this node for a block. `included`: its block is not final yet and may still be
   * dropped.
   */
  readonly status: 'pending' | 'included' | 'final';
  readonly transaction: TransactionJson;
  /** The encoded transaction. */
  readonly raw: string;
  readonly receipt: Receipt | null;
  readonly height: number | null;
  readonly index: number | null;
  readonly block: Hash | null;
  readonly time: string | null;
  /** The number of blocks that follow its block; null unless `status` is `included`. */
  readonly depth: number | null;
  /** The number of blocks that must follow a block before it is final; 0 if blocks are final at once. */
  readonly finalityDepth: number;
}

/** The member and the keys of an account, and what it may do now. */
export interface AccountRecord {
  /** null: the address has no account. It can hold tokens, but cannot sign transactions. */
  readonly member: string | null;
  /** The account’s roles that its member has too; empty while the account is suspended. */
  readonly roles: readonly ('submit' | 'commission' | 'validate' | 'manage' | 'administer')[];
  readonly suspended: boolean;
  /** How many of `keys` must sign a transaction. */
  readonly threshold: number;
  readonly keys: readonly string[];
  /** How often the account has moved to another member. A consent to the next move names this number. */
  readonly moves: number;
}

/** What an account has of a token. */
export interface Balance {
  readonly token: string;
  /** What it can spend, in base units. `formatAmount` converts it with `decimals`. */
  readonly amount: string;
  readonly decimals: number;
  readonly frozen: boolean;
  /** What it has set aside in escrow, in addition to `amount`. */
  readonly setAside: string;
  /** What it has staked on validators, in addition to `amount`. */
  readonly staked: string;
}

/** An account with a page of its balances. */
export interface AccountState extends AccountRecord {
  readonly address: Address;
  readonly balances: readonly Balance[];
  /** The `cursor` of the next page of balances; null on the last one. */
  readonly next: string | null;
}

/**
 * A transaction that concerns an account. Of another sender’s transaction, `events` only has those that
 * name the account, and the one that sets their idempotency key, which says what they are for.
 */
export interface HistoryItem extends FinalReceipt {
  /** The time of the block. */
  readonly time: string;
  readonly sender: Address;
}

/** A page of the history of an account. */
export interface AccountHistory extends Page<HistoryItem> {
  /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
  readonly oldestHeight: number;
}

/** A token. */
export interface TokenState {
  readonly token: string;
  readonly name: string;
  readonly decimals: number;
  /** What all holders have, set aside and staked amounts included, and `rewardPool`. */
  readonly supply: string;
  /** The part of the supply that no account has yet: the rewards for stake are paid from it. */
  readonly rewardPool: string;
  /** The accounts that may mint, freeze and unfreeze the token. */
  readonly admins: readonly Address[];
  /** The account that created it; null if that was at genesis, or under version 1 of the rules. */
  readonly creator: Address | null;
  /**
   * What the creator decided for good. With `forcedTransfers` the admins can move the token between
   * accounts, with `membersOnly` only accounts of members can receive it, with `listedMembersOnly` only
   * those of `members`.
   */
  readonly terms: readonly ('forcedTransfers' | 'membersOnly' | 'listedMembersOnly')[];
  readonly members: readonly string[];
}

/** What an account has of a token, in base units. */
export interface TokenHolder {
  readonly address: Address;
  /** What it can spend. */
  readonly amount: string;
  /** What it has set aside for deals, besides. */
  readonly setAside: string;
  /** What it has staked, besides. */
  readonly staked: string;
  readonly frozen: boolean;
}

/** A change of the owner of tokens, in base units. */
export interface TokenTransfer {
  /** `genesis`, or that of the event, such as `tokens.minted`, `deals.paid` or `staking.claimed`. */
  readonly kind: string;
  /** null: the amount was issued, or is a reward from the pool. */
  readonly from: Address | null;
  /** null: the amount was destroyed. */
  readonly to: Address | null;
  readonly amount: string;
  /** Whether an admin of the token has moved it. */
  readonly forced: boolean;
  /** At height 0, which has no transactions, the id of the genesis. */
  readonly transaction: TransactionId;
  readonly height: number;
  readonly time: string;
}

/** The value of a key, and the member that it belongs to. */
export interface KeyValue {
  readonly key: string;
  readonly value: string;
  readonly member: string;
  /**
   * The revision that created the key: it stays the same until the key is gone. Use it as the fencing token
   * of a lock.
   */
  readonly createRevision: number;
  /** The revision that last changed the key. */
  readonly revision: number;
  /**
   * When the key expires by the rules in force; null if it does not. An idempotency key is still returned
   * after that.
   */
  readonly until: string | null;
}

/** A key as a transaction, or one of its operations, left it. */
export interface KeyChange {
  readonly revision: number;
  readonly createRevision: number;
  /** null if that deleted the key. */
  readonly value: string | null;
  readonly until: string | null;
  readonly transaction: TransactionId;
  readonly sender: Address;
  readonly height: number;
  readonly index: number;
  readonly time: string;
}

/** A payment that `from` makes to `to` on the ledger `ledger`, if the deal is made. */
export interface DealPayment {
  readonly ledger: ChainId;
  readonly from: Address;
  readonly to: Address;
  readonly token: string;
  readonly amount: string;
}

/** What the parties agree on. */
export interface DealTerms {
  /** The deal is off if not all payments have been set aside by then. */
  readonly until: string;
  readonly payments: readonly DealPayment[];
}

/** A payment with its index in the deal. */
export interface NumberedPayment extends DealPayment {
  readonly payment: number;
}

/**
 * A deal as one ledger knows it. Each ledger knows for certain only what was set aside and paid on itself:
 * `dealStatus` of `quorate/deals` combines the answers of several.
 */
export interface DealState {
  /** The id of the transaction that opened the deal. */
  readonly id: TransactionId;
  /** The terms, while the deal is open and this ledger decides it. */
  readonly open: {
    readonly opener: Address;
    readonly until: string;
    readonly payments: readonly (DealPayment & { readonly setAside: boolean })[];
  } | null;
  /** How the deal ended on this ledger; null if it has not. */
  readonly ended: {
    readonly outcome: 'made' | 'off';
    /** The transaction that ended the deal on this ledger. */
    readonly transaction: TransactionId;
    /** null if the deal was opened on another ledger, or the node no longer has the transaction. */
    readonly terms: DealTerms | null;
    /** The payments that were made on this ledger; null if the node no longer has the transaction. */
    readonly paid: readonly NumberedPayment[] | null;
    /** What went back to `from` on this ledger because the deal is off; null like `paid`. */
    readonly returned: readonly NumberedPayment[] | null;
  } | null;
  /** What is in escrow on this ledger, until the ledger `decider` decides the deal. */
  readonly setAside: readonly (NumberedPayment & {
    readonly decider: ChainId;
    /** That of the deal. */
    readonly until: string;
    readonly transaction: TransactionId;
  })[];
}

/** Another ledger whose proofs this one accepts. */
export interface TrustedLedger {
  readonly ledger: ChainId;
  readonly genesisId: Hash;
  readonly engine: string;
  readonly validators: number;
  /** Those that an administrator has confirmed for that ledger. `genesisId` does not cover them. */
  readonly successions: readonly NamedSuccession[];
  /**
   * Since when this ledger no longer trusts that one; null while it does. Deals for which something was set
   * aside before can still be completed.
   */
  readonly distrusted: string | null;
}

/** A validator with its voting power, and the member that runs it. */
export interface ValidatorState {
  readonly key: string;
  readonly power: number;
  readonly member: string;
  readonly name: string;
}

/** A value of a parameter. Sizes are in bytes and times in milliseconds. A budget of 2^53 - 1 is none. */
export interface ParameterValue {
  readonly name: string;
  readonly value: number;
}

/**
 * A proposed change of the validators, administrators, rules, ether, parameters, engine or a module, and
 * its votes.
 */
export interface ProposalState {
  readonly id: Hash;
  readonly change:
    | (ValidatorState & { readonly type: 'add' })
    | { readonly type: 'power'; readonly key: string; readonly power: number }
    | { readonly type: 'remove'; readonly key: string }
    | { readonly type: 'administrator'; readonly account: string; readonly administers: boolean }
    | { readonly type: 'rules'; readonly version: number }
    | { readonly type: 'ether'; readonly token: string }
    | { readonly type: 'replace'; readonly key: string; readonly newKey: string }
    | {
        readonly type: 'parameters';
        readonly values: readonly ParameterValue[];
        /** The first height with the values; 0 for the one after the deciding vote. */
        readonly from: number;
      }
    | { readonly type: 'engine'; readonly engine: 'raft' | 'paxos' | 'pbft' }
    | {
        readonly type: 'module';
        readonly name: string;
        /** SHA-256 of its bundle. */
        readonly hash: Hash;
        /** The first height that runs it; 0 for the one after the deciding vote. */
        readonly from: number;
      };
  /** Whether the validators leave out a check, as after `validators.proposeUnchecked`. */
  readonly isUnchecked: boolean;
  readonly proposer: string;
  readonly until: string;
  /** The members that voted for it. */
  readonly votes: readonly string[];
  /** The voting power of these members. */
  readonly inFavour: number;
  /** The voting power that accepts the proposal. */
  readonly needed: number;
}

/** A change that has passed its vote, and waits until enough validators have declared that they are ready. */
export interface AwaitedChange {
  /** Null for a module that was decided before version 8 of the rules. */
  readonly proposal: Hash | null;
  readonly change:
    | (ValidatorState & { readonly type: 'add' })
    | { readonly type: 'power'; readonly key: string; readonly power: number }
    | { readonly type: 'remove'; readonly key: string }
    | { readonly type: 'administrator'; readonly account: string; readonly administers: boolean }
    | { readonly type: 'rules'; readonly version: number }
    | { readonly type: 'ether'; readonly token: string }
    | { readonly type: 'replace'; readonly key: string; readonly newKey: string }
    | {
        readonly type: 'parameters';
        readonly values: readonly ParameterValue[];
        /** The first height with the values; 0 for the one after the deciding vote. */
        readonly from: number;
      }
    | { readonly type: 'engine'; readonly engine: 'raft' | 'paxos' | 'pbft' }
    | {
        readonly type: 'module';
        readonly name: string;
        /** SHA-256 of its bundle. */
        readonly hash: Hash;
        /** The first height that runs it; 0 for the one after the deciding vote. */
        readonly from: number;
      };
  /** Whether the validators leave out a check, as after `validators.proposeUnchecked`. */
  readonly isUnchecked: boolean;
  /** The voting power that has declared. */
  readonly ready: number;
  /** The voting power that has to be ready. */
  readonly needed: number;
  /** Those whose declarations count: the set as it will be after the change. */
  readonly validators: readonly (ValidatorState & { readonly isReady: boolean })[];
}

/** What a validator says about a change. */
export interface ValidatorReadiness extends ValidatorState {
  /** Null if it is ready. The `message` continues a sentence that begins with the validator. */
  readonly obstacle: { readonly code: string; readonly message: string; readonly hint: string } | null;
}

/** A parameter with its value in force. */
export interface ParameterState extends ParameterValue {
  /** What a vote can set it to; null if no vote can change it. */
  readonly range: { readonly min: number; readonly max: number } | null;
}

/** What a validator did in the blocks that it had to decide. */
export interface ValidatorVotes {
  readonly key: string;
  readonly proposed: number;
  /** Certificates that have its vote. */
  readonly signed: number;
  /** Certificates that lack it. */
  readonly missed: number;
  /** The newest of these blocks that it has signed. */
  readonly lastSigned: number | null;
}

/** A validator that accounts can stake on. */
export interface StakedValidator {
  readonly key: string;
  readonly member: string;
  readonly name: string;
  /**
   * `open`, or why it never gets voting power again: `leftOut` if the other validators, or its own member,
   * continue without it, or `slashed`. What is staked on it can still be withdrawn.
   */
  readonly status: 'open' | 'leftOut' | 'slashed';
}

/** A validator with the total that is staked on it, in base units of the staking token. */
export interface StakeState extends StakedValidator {
  readonly power: number;
  readonly bonded: string;
  /** Unbonded, but not withdrawn yet. */
  readonly unbonding: string;
  /** The number of accounts that have staked on it. */
  readonly accounts: number;
}

/** What one account has staked on a validator. */
export interface BondState extends StakedValidator {
  readonly bonded: string;
  /** Unbonded, but not withdrawn yet. Each part can be withdrawn in blocks after `until`. */
  readonly unbonding: readonly { readonly amount: string; readonly until: string }[];
  /** The rewards so far, limited to what is left in the pool from which all rewards are paid. */
  readonly earned: string;
}

/** A member organisation. */
export interface MemberState {
  readonly id: string;
  readonly name: string;
  readonly roles: readonly ('submit' | 'commission' | 'validate' | 'manage' | 'administer')[];
  readonly administrators: number;
  readonly nodes: number;
  /** How many of the `nodes` are registered to run a validator. */
  readonly validatorNodes: number;
}

/** A node that may connect to the network. */
export interface RegisteredNode {
  readonly nodeKey: string;
  readonly name: string;
  readonly member: string;
  readonly role: 'validator' | 'observer';
}

/** What a member has used of its budget of bytes on this day. */
export interface MemberBudget {
  readonly member: string;
  /** false: the network follows rules before version 7, and the use is shown as 0. */
  readonly isCounted: boolean;
  /** null: the network has no budget. */
  readonly bytesPerDay: number | null;
  /** The transaction that reaches the budget counts whole, so this can exceed it. */
  readonly usedBytes: number;
  /** What its accounts have drawn from the reserve, besides `usedBytes`. */
  readonly reserveBytes: number;
  /** Whether its transactions are refused with `OVER_BUDGET`. */
  readonly isSpent: boolean;
  /** When the next day begins, by the time of the ledger. */
  readonly resetsAt: string;
}

/** Where a thing is. At which of its places a member keeps it is only in the events, as `bizLocation`. */
export interface Whereabouts {
  /**
   * `leftNetwork`: it has left the supply chain, such as by a sale. `unknown`: its GS1 prefix belongs to no
   * member, and no member has stated to have received it.
   */
  readonly status: 'held' | 'inside' | 'transit' | 'leftNetwork' | 'consumed' | 'decommissioned' | 'unknown';
  /** The member that is responsible for it. */
  readonly member: string | null;
  /** The recipient, while it is in transit. */
  readonly to: string | null;
  readonly container: string | null;
}

/** A possible error that was noticed when an event was recorded. */
export interface SupplyAlert {
  /** docs/reference/modules/supply.md lists the reasons. */
  readonly reason: string;
  /** The member to ask about it. */
  readonly member: string;
  /** The event that raised the alert. */
  readonly event: Hash;
  /** When that event was recorded. */
  readonly time: string;
}

/** The state of an item. */
export interface ItemState {
  readonly id: string;
  readonly type: 'item';
  readonly origin: 'commissioned' | 'admitted' | 'external';
  readonly where: Whereabouts;
  /** The containers around it, the innermost first. */
  readonly containers: readonly string[];
  readonly lot: string | null;
  /** The event that last changed its state. */
  readonly lastEvent: Hash;
  readonly changedAt: string;
  /** The last change of the item, or of a `container` around it, with which it has moved. */
  readonly lastChange: { readonly event: Hash; readonly time: string; readonly container: string | null };
  /**
   * The last alert for each reason and member, newest first, without those of events that were declared
   * errors.
   */
  readonly alerts: readonly SupplyAlert[];
}

/** An amount of a lot in one place. Each container is a place of its own. */
export interface Stock extends Whereabouts {
  /**
   * A decimal number. null where events brought some of the lot without stating how much, or sold more than
   * was there: nobody knows how much is left, and whoever has passed it on is still listed.
   */
  readonly quantity: string | null;
  /** null for pieces. */
  readonly unit: string | null;
}

/** The state of a lot. */
export interface LotState {
  readonly id: string;
  readonly type: 'lot';
  readonly origin: 'commissioned' | 'admitted' | 'external';
  readonly stock: readonly Stock[];
  /**
   * Whether the lot is or was in more than about 1,000 places, so that there may be more of it in others.
   * Containers are read last: everybody who has, used or sold some of it outside of containers is listed.
   */
  readonly stockIncomplete: boolean;
  /** With `includeItems`: who has how many of its items. These are not in `stock`. */
  readonly items?: readonly (Whereabouts & { readonly count: number })[];
  /** Whether only the first 20,000 items were counted. `supply_recall` lists all. */
  readonly itemsIncomplete?: boolean;
  /**
   * The last alert for each reason and member, newest first, without those of events that were declared
   * errors.
   */
  readonly alerts: readonly SupplyAlert[];
}

/** An EPCIS event, and what the ledger records about it. */
export interface SupplyEventRecord {
  readonly hash: Hash;
  /** The URI of the hash (RFC 6920); null for opening stock, which is not an event. */
  readonly eventID: string | null;
  readonly type: string;
  readonly action: string | null;
  readonly bizStep: string | null;
  readonly disposition: string | null;
  readonly eventTime: string;
  readonly recordTime: string;
  /** The member that recorded the event. */
  readonly member: string;
  readonly height: number;
  readonly transaction: TransactionId;
  /** The `eventID` that the event was captured with, if that is not its hash. */
  readonly clientEventID: string | null;
  /** The declaration that the event is an error; null if it counts. */
  readonly voidedBy: Hash | null;
  /** The events that replace this one, if it is void. */
  readonly correctedBy: readonly Hash[];
  /** Other members that recorded the same event. */
  readonly attestedBy: readonly string[];
  /**
   * Whether it is flagged: only a claim of the member, which has moved no custody and no quantity. In a
   * history, also whether the thing was in `container` only according to a flagged event.
   */
  readonly unconfirmed: boolean;
  /** The refusal that a flagged event would have got. */
  readonly conflict: { readonly code: string; readonly concerns: string } | null;
}

/** An event in the history of a thing. */
export interface SupplyEvent extends SupplyEventRecord {
  /** The container that the event names instead of the thing itself. */
  readonly container: string | null;
}

/** One thing in a trace of what something was made of, or made into. */
export interface TraceStep {
  readonly id: string;
  /** The member whose GS1 prefix the id has: it made the thing, or had it made. */
  readonly issuer: string | null;
  /** The number of steps from the thing that the trace started with. */
  readonly depth: number;
  /** The thing that led to this one. */
  readonly reachedFrom: string | null;
  /**
   * Other things on the same page that lead to it directly, such as several ingredients of one product. If
   * things on the page were made from thousands of others, some may be missing.
   */
  readonly alsoReachedFrom: readonly string[];
  /**
   * How `reachedFrom` leads to it. `transformed`: by a transformation. `lot`: as an item of a lot, a lot or
   * item of a class, or upstream the lot of an item. `inside`: it was in the other thing. `around`: the
   * other was built into it, by an AssociationEvent.
   */
  readonly relation: 'start' | 'transformed' | 'lot' | 'inside' | 'around';
  readonly transformation: string | null;
  readonly event: Hash | null;
  /**
   * Whether only events that were declared errors lead to the thing. It is then listed at the end, and not
   * followed.
   */
  readonly void: boolean;
  /** Whether the way to the thing has a flagged event, which is only the claim of a member. */
  readonly unconfirmed: boolean;
}

/** One thing that a recall concerns, and where it is. */
export interface RecallStep {
  readonly id: string;
  /** How it is related to `reachedFrom`. The notes of `supply_recall` say what follows from that. */
  readonly reason:
    | 'bad'
    | 'madeFrom'
    | 'belongsTo'
    | 'wasIn'
    | 'contained'
    | 'packedWith'
    | 'perhapsStandsFor'
    | 'perhapsMadeFrom';
  /** The thing that brought this one into the recall; null for the recalled thing itself. */
  readonly reachedFrom: string | null;
  readonly event: Hash | null;
  /**
   * Whether only events that were declared errors lead to the thing. It is then listed at the end, and not
   * followed.
   */
  readonly void: boolean;
  /** Whether the way to the thing has a flagged event, which is only the claim of a member. */
  readonly unconfirmed: boolean;
  /** The lot of an item, which has to be on the recall notice; null if it is not known, or this is no item. */
  readonly lot: string | null;
  /** Where an item is; null for a lot. */
  readonly where: Whereabouts | null;
  /** Where how much of a lot is; empty for an item. */
  readonly stock: readonly Stock[];
  /** As in `LotState`. For a class: whether more was perhaps made from it than is listed. */
  readonly stockIncomplete: boolean;
}

/** A recall, and how it concerns the thing that was asked about. */
export interface Recall {
  /** The recalled thing. */
  readonly id: string;
  /** How the two are related. The notes of `supply_getRecalls` explain each. */
  readonly concern:
    | 'itself'
    | 'itsLot'
    | 'itsClass'
    | 'wasIn'
    | 'madeFrom'
    | 'contains'
    | 'contained'
    | 'itemsOfIt'
    | 'allItems'
    | 'perhaps';
  /** The members that still state that it is recalled, the owner of its GS1 prefix first. */
  readonly members: readonly string[];
  /** The event in which the first of these members recalled it. */
  readonly event: SupplyEventRecord;
  /** Whether that event is flagged, or every way from the recalled thing to yours has a flagged event. */
  readonly unconfirmed: boolean;
}

/** A recall that has ended, and how it concerned the thing that was asked about. */
export interface EndedRecall {
  /** The thing that was recalled. */
  readonly id: string;
  readonly concern:
    | 'itself'
    | 'itsLot'
    | 'itsClass'
    | 'wasIn'
    | 'madeFrom'
    | 'contains'
    | 'contained'
    | 'itemsOfIt'
    | 'allItems'
    | 'perhaps';
  /** The last event that recalled it. */
  readonly event: SupplyEventRecord;
  readonly end: {
    /** `declaredError`: that event was declared an error. */
    readonly how: 'ended' | 'declaredError';
    readonly member: string;
    /** The event time of the end, or when the declaration was recorded. */
    readonly time: string;
    readonly transaction: TransactionId;
  };
}

/** An item, or an amount of a lot, in a list of stock. */
export interface StockLine {
  readonly id: string;
  readonly type: 'item' | 'lot';
  /** null for an item, and for a lot of which nobody knows how much is there. */
  readonly quantity: string | null;
  readonly unit: string | null;
  /** How many things are directly inside an item, if it is a container. */
  readonly contents: number;
  /** The member that shipped it, if it is in transit. */
  readonly from?: string;
  /** The member that it was shipped to; null if any member may receive it. */
  readonly to?: string | null;
  /** With `includeRecalls`: what `supply_checkRecalls` says of it. */
  readonly recall?:
    | 'none'
    | 'unknown'
    | 'unconfirmed'
    | 'itself'
    | 'itsLot'
    | 'itsClass'
    | 'wasIn'
    | 'madeFrom'
    | 'contains'
    | 'contained'
    | 'itemsOfIt'
    | 'allItems'
    | 'perhaps';
}

/** A party or a place that an event names. */
export interface EventParty {
  /** A URI of the CBV. */
  readonly type: string;
  readonly id: string;
}

/** A thing that an event names. */
export interface NamedThing {
  readonly id: string;
  /** `input` and `output` are those of a transformation. `parent` is the `parentID`. */
  readonly role: 'parent' | 'object' | 'input' | 'output';
  /** null for items, and where the event does not state one. */
  readonly quantity: string | null;
  readonly unit: string | null;
  /** With `allThings`: the lot of an item. */
  readonly lot?: string | null;
}

/** An event with the fields that people look for. */
export interface FoundEvent extends SupplyEventRecord {
  readonly readPoint: string | null;
  readonly bizLocation: string | null;
  /** The conditions that the event begins and ends. A recall can be among them. */
  readonly persistentDisposition: { readonly set: readonly string[]; readonly unset: readonly string[] };
  /**
   * If it is a recall: for how many of its things that is in force and has ended, and the time of the last
   * end.
   */
  readonly recall: { readonly inForce: number; readonly ended: number; readonly endedAt: string | null } | null;
  /** Business transactions of any type: purchase orders, invoices, despatch advices. */
  readonly orders: readonly { readonly type: string | null; readonly id: string }[];
  /** From whom and where the things came, as far as the event says so. */
  readonly sources: readonly EventParty[];
  readonly destinations: readonly EventParty[];
  /**
   * Up to ten of the things that the event names, or all with `allThings`, products before their
   * ingredients.
   */
  readonly things: readonly NamedThing[];
  /** How many things the event names. */
  readonly thingsCount: number;
}

/** The claim of a member that an event happened, which contradicts what the ledger has recorded. */
export interface SupplyConflict {
  /** The member that claims it. */
  readonly member: string;
  /** The other members that it involves: who has or issued the thing, or is named. */
  readonly parties: readonly string[];
  /** The refusal that the event would have got when it was last captured. */
  readonly code: string;
  /** What the refusal concerns: mostly an id. */
  readonly concerns: string;
  readonly flaggedAt: string;
  /** The transaction in which the member first claimed it. */
  readonly transaction: TransactionId;
  readonly event: SupplyEventRecord;
}

/** What one member says about an id. */
export interface Description {
  readonly member: string;
  readonly name: string | null;
  /** What kind of id it is, as EPCIS says it. */
  readonly vocabularies: readonly string[];
  readonly attributes: readonly {
    readonly id: string;
    /** A text as it is, and any other value as JSON. */
    readonly value: string;
  }[];
  /** What is within it, such as the rooms of a site. */
  readonly children: readonly string[];
  /** When it last changed. */
  readonly recordTime: string;
  readonly transaction: TransactionId;
}

/** The names and attributes of a product, place, party or other id. */
export interface MasterData {
  /** In canonical form; as it was given if it is not valid. */
  readonly id: string;
  /**
   * The name to show: that of the id, or else of its product or site. A name by the owner comes before
   * claims.
   */
  readonly name: {
    readonly text: string;
    /** The id that has it. */
    readonly of: string;
    readonly member: string;
    /** Whether the member does not own the id. Anybody can claim any name. */
    readonly isClaim: boolean;
  } | null;
  /** The member that has the GS1 prefix of the id. */
  readonly owner: string | null;
  /** The owner's description of exactly this id. */
  readonly record: Description | null;
  /** Those of up to eight other members. */
  readonly claims: readonly Description[];
}

/** An id whose name was found. */
export interface NameMatch {
  readonly id: string;
  readonly name: string;
  readonly member: string;
  /** Whether the member does not own the id. Anybody can claim any name. */
  readonly isClaim: boolean;
  /** What kind of id it is, as EPCIS says it. */
  readonly vocabularies: readonly string[];
}

/** A transaction that has deployed or called a contract. */
export interface ContractCall {
  readonly transaction: TransactionId;
  readonly sender: Address;
  readonly height: number;
  readonly index: number;
  readonly time: string;
  /** false if the contract has failed, or the transaction was refused. */
  readonly succeeded: boolean;
  readonly isDeployment: boolean;
}

/** A call of a contract, or without `to` a deployment. Fees and the nonce are ignored. */
export interface EvmCall {
  readonly from?: string | null;
  readonly to?: string | null;
  readonly data?: string | null;
  readonly input?: string | null;
  readonly value?: string | null;
  readonly gas?: string | null;
  readonly accessList?: readonly { readonly address: string; readonly storageKeys: readonly string[] }[] | null;
  /** Accounts to link first, as `evm.link` does. */
  readonly accounts?: readonly Address[];
}

/**
 * Without `tracer`, the trace has each instruction. `limit` ends it after about so many bytes. A run that
 * takes longer than `timeout` ends with an error.
 */
export interface EvmTraceOptions {
  readonly tracer?: ('callTracer' | '') | null;
  readonly tracerConfig?: { readonly onlyTopCall?: boolean | null; readonly withLog?: boolean | null } | null;
  readonly enableMemory?: boolean | null;
  readonly enableReturnData?: boolean | null;
  readonly disableStack?: boolean | null;
  readonly disableStorage?: boolean | null;
  readonly limit?: number | null;
  readonly timeout?: string | null;
  readonly stateOverrides?: Readonly<
    Record<
      string,
      {
        readonly balance?: string | null;
        readonly nonce?: string | null;
        readonly code?: string | null;
        readonly state?: Readonly<Record<string, string>> | null;
        readonly stateDiff?: Readonly<Record<string, string>> | null;
      }
    >
  > | null;
  readonly blockOverrides?: null;
}

/**
 * A transaction that runs a contract, or reports payments. If no Ethereum key has signed it, it is a
 * stand-in.
 */
export interface EvmTransaction {
  readonly hash: string;
  readonly type: string;
  readonly chainId: string;
  readonly nonce: string;
  readonly from: string;
  readonly to: string | null;
  readonly value: string;
  readonly gas: string;
  readonly gasPrice: string;
  readonly maxFeePerGas?: string;
  readonly maxPriorityFeePerGas?: string;
  readonly accessList?: readonly { readonly address: string; readonly storageKeys: readonly string[] }[];
  readonly input: string;
  readonly v: string;
  readonly yParity?: string;
  readonly r: string;
  readonly s: string;
  readonly blockNumber: string | null;
  readonly blockHash: string | null;
  readonly blockTimestamp: string | null;
  readonly transactionIndex: string | null;
}

/** An event of a contract. Only final blocks are served, so `removed` is false. */
export interface EvmLog {
  readonly address: string;
  readonly topics: readonly string[];
  readonly data: string;
  readonly blockNumber: string;
  readonly blockHash: string;
  readonly blockTimestamp: string;
  readonly transactionHash: string;
  readonly transactionIndex: string;
  readonly logIndex: string;
  readonly removed: boolean;
  /** For a payment on the ledger, the id of its transaction. */
  readonly quorateTransaction?: TransactionId;
}

/** The outcome of such a transaction. */
export interface EvmReceipt {
  readonly transactionHash: string;
  readonly transactionIndex: string;
  readonly blockNumber: string;
  readonly blockHash: string;
  readonly type: string;
  readonly from: string;
  readonly to: string | null;
  readonly contractAddress: string | null;
  readonly status: string;
  readonly gasUsed: string;
  readonly cumulativeGasUsed: string;
  readonly effectiveGasPrice: string;
  readonly logs: readonly EvmLog[];
  readonly logsBloom: string;
  /** The first 500 bytes with which it has reverted. Any other failure is an `Error(string)`. */
  readonly revertReason?: string;
  /** Its id on the ledger, for `tx_get` and `tx_getProof`; zeros if it only reports payments. */
  readonly quorateTransaction: TransactionId;
}

/**
 * A block of the ledger, whose id is in `extraData`. Its roots are the ledger’s, or Ethereum’s empty one
 * if it lists no transactions. What Quorate lacks is 0.
 */
export interface EvmHeader {
  readonly number: string;
  readonly hash: string;
  readonly parentHash: string;
  readonly timestamp: string;
  readonly stateRoot: string;
  readonly transactionsRoot: string;
  readonly receiptsRoot: string;
  readonly logsBloom: string;
  readonly gasLimit: string;
  readonly gasUsed: string;
  readonly baseFeePerGas: string;
  readonly miner: string;
  readonly difficulty: string;
  readonly nonce: string;
  readonly mixHash: string;
  readonly sha3Uncles: string;
  readonly extraData: string;
  readonly withdrawalsRoot: string;
  readonly excessBlobGas: string;
  readonly blobGasUsed: string;
  readonly parentBeaconBlockRoot: string;
}

/** A block with those of its transactions that have run a contract, and then the one that reports payments. */
export interface EvmBlock extends EvmHeader {
  readonly size: string;
  readonly uncles: readonly string[];
  readonly withdrawals: readonly unknown[];
  readonly transactions: readonly (string | EvmTransaction)[];
}

/**
 * Selects logs by their block, their contract, and their topics by position. A list matches any of its
 * items. null, also in a list, matches any topic that is there.
 */
export interface EvmLogFilter {
  readonly fromBlock?: string | null;
  readonly toBlock?: string | null;
  readonly blockHash?: string | null;
  readonly address?: string | readonly string[] | null;
  readonly topics?: readonly (string | readonly (string | null)[] | null)[] | null;
}

/** What is published of a contract. */
export interface ContractSource {
  readonly name: string;
  /**
   * `hash`: the code ends with the hash of this metadata. `deployer`, `administrator`: nodes have only the
   * word of the publisher. `ledger`: it is built in.
   */
  readonly basis: 'administrator' | 'deployer' | 'hash' | 'ledger';
  readonly published: {
    readonly publisher: Address;
    readonly member: string;
    readonly time: string;
    readonly transaction: TransactionId;
  } | null;
  /** Empty if it is not known. */
  readonly compiler: string;
  /** The path of the file that defines it. */
  readonly main: string;
  readonly files: readonly { readonly path: string; readonly bytes: number }[];
  /** As JSON. Its publisher has written it, so it can be malformed. */
  readonly abi: string;
}

/** A piece of the text that shows a value to people. */
export interface DecodedWord {
  readonly type: 'text' | 'address' | 'amount' | 'time';
  readonly text: string;
  /** The address, the base units or the seconds. */
  readonly value?: string;
  /** Of an amount. */
  readonly token?: string;
}

/** An argument or a result. */
export interface DecodedArgument {
  /** Empty if the ABI has none. */
  readonly name: string;
  readonly type: string;
  /** Integers are decimal strings, bytes are hex, and structs are objects. */
  readonly value: unknown;
  /** Long values are cut. */
  readonly words: readonly DecodedWord[];
}

/** A call, a log or a revert, as the ABI of its contract describes it. */
export interface Decoded {
  /** The name of the contract, or of the implementation of a proxy. */
  readonly contract: string | null;
  /** Of the function, event or error; `constructor` for a deployment. */
  readonly name: string;
  readonly signature: string;
  /** null if the data does not fit the signature. */
  readonly arguments: readonly DecodedArgument[] | null;
  readonly text: string;
}

/** A function that changes nothing. */
export interface ContractView {
  readonly name: string;
  readonly signature: string;
  readonly inputs: readonly { readonly name: string; readonly type: string }[];
  /** null unless it was run, and has succeeded. */
  readonly results: readonly DecodedArgument[] | null;
  /** Why it has no results, if it was run. */
  readonly failure: string | null;
}

/** A private collection: who is in it, and how many of them writes and reads need by default. */
export interface Collection {
  readonly name: string;
  readonly members: readonly string[];
  readonly writeQuorum: string;
  readonly readQuorum: string;
  /** Whether only a member writes the keys that begin with its id and a slash. */
  readonly memberFolders: boolean;
}

/**
 * The id of a version in a private collection, as an account has recorded it. It reveals neither key nor
 * value.
 */
export interface CollectionAnchor {
  readonly collection: string;
  readonly version: Hash;
  readonly account: Address;
  /** Of that account, at that time. */
  readonly member: string;
  readonly time: string;
}

/**
 * A version of a key in a collection, as its author has signed it. The client library decodes and checks
 * it.
 */
export interface PrivateVersion {
  readonly signed: string;
  /** Of its author; in a member folder, the member of that. */
  readonly member: string;
  readonly isErased: boolean;
  /** null if it has more than 16 KiB, or is erased or not asked for. */
  readonly body: string | null;
}

/** The time for which a key held a lock. The receipt of the transaction that ended it proves that. */
export interface LockTenure {
  readonly key: string;
  readonly member: string;
  readonly sequencer: number;
  readonly since: string;
  readonly until: string;
}

/** One change in the databases of several members, as far as the ledger knows of it. */
export interface DistributedTransaction {
  /** The hash of its terms. */
  readonly id: Hash;
  readonly name: string;
  readonly protocol: '2pc' | '3pc';
  readonly participants: readonly Address[];
  readonly payments: readonly {
    readonly from: Address;
    readonly to: Address;
    readonly token: string;
    readonly amount: string;
  }[];
  /** The deadline for votes. */
  readonly until: string;
  /** Who has voted yes, or under `3pc` has reported the outcome. */
  readonly signers: readonly Address[];
  readonly outcome: ('committed' | 'aborted') | null;
  /** The transaction that set the outcome. */
  readonly decidedBy: TransactionId | null;
}

/** A bundle that the validators have admitted. */
export interface ModuleVersion {
  /** Counts the versions of its module, from 1. */
  readonly version: number;
  /** SHA-256 of the bundle. */
  readonly hash: Hash;
  /** The first height that runs it. */
  readonly from: number;
  /** Whether the node that answers has it. */
  readonly isInstalled: boolean;
}

/** What a version of an installed module declares. */
export interface ModuleDeclarations {
  readonly name: string;
  readonly text: string;
  readonly operations: readonly {
    readonly kind: string;
    readonly text: string;
    /** A type, as modules/installed/SPEC.md describes it. */
    readonly payload: unknown;
    /** Whether it takes effect only once several members have sent it. */
    readonly hasSigners: boolean;
  }[];
  readonly queries: readonly {
    readonly name: string;
    readonly text: string;
    /** A type, as modules/installed/SPEC.md describes it. */
    readonly params: unknown;
    /** A type, as modules/installed/SPEC.md describes it. */
    readonly result: unknown;
  }[];
  readonly state: readonly {
    /** The form of its keys. */
    readonly key: string;
    readonly text: string;
    /** A type, as modules/installed/SPEC.md describes it. */
    readonly value: unknown;
    /** The types that its migrations read, the oldest first. */
    readonly earlier: readonly unknown[];
    readonly isListed: boolean;
  }[];
  /** By kind, the type of each attribute. */
  readonly events: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** A sentence for each code. */
  readonly refusals: Readonly<Record<string, string>>;
  readonly tables: readonly {
    readonly name: string;
    readonly text: string;
    readonly key: readonly string[];
    readonly events: readonly string[];
    readonly deletedBy: readonly string[];
  }[];
}

/** A module that operators install. */
export interface InstalledModule {
  readonly name: string;
  /** The version that the next block runs; null while the first waits. */
  readonly active: ModuleVersion | null;
  /** A version that waits for its height. */
  readonly scheduled: ModuleVersion | null;
  /** Of the active version; null if there is none, or the node lacks it. */
  readonly declarations: ModuleDeclarations | null;
}

/** What a migration of an entry returns for a made-up value, or its key function for a list of parts. */
export interface ModuleExample {
  readonly entry: string;
  /** From 0; null for the key function. */
  readonly migration: number | null;
  readonly input: unknown;
  readonly output: unknown;
}

/** What a validator says about a bundle. */
export interface ModuleInstallation {
  readonly key: string;
  readonly name: string;
  readonly member: string;
  readonly power: number;
  /** Null if it is not connected to this node, or does not answer. */
  readonly isInstalled: boolean | null;
}

/** The transactions that wait on a node. */
export interface PoolStatus {
  readonly transactions: number;
  readonly bytes: number;
  readonly transactionsMax: number;
  readonly bytesMax: number;
  /** Since when the oldest transaction that could go into a block has waited; null if none waits. */
  readonly oldestSince: string | null;
}

/** The identity of a node and the status of its consensus engine. */
export interface NodeInfo {
  readonly nodeKey: string;
  /** null: the node is an observer. */
  readonly validatorKey: string | null;
  readonly standbyRole?: 'primary' | 'standby';
  readonly version: string;
  readonly protocolVersion: number;
  /** The latest version of the ledger’s rules that its release knows. */
  readonly rulesVersionMax: number;
  readonly startedAt: string;
  /**
   * How far the clock of its machine is ahead of the validators’ clocks; negative if it is behind, null
   * until the node has heard from a quorum.
   */
  readonly clockAheadMs: number | null;
  readonly consensus: {
    readonly height: number;
    readonly view: number;
    readonly phase: string;
    readonly leader: string | null;
    /**
     * Validators that have not been heard from lately. Under `raft` and `paxos` only the leader knows them:
     * ask others with `node_pollValidators`.
     */
    readonly missing: readonly string[];
    /** Under `pbft` and `pos`: validators whose last three turns to propose have timed out. */
    readonly late: readonly string[];
    /** False for an observer, and for a validator that has to wait or whose signer does not sign. */
    readonly voting: boolean;
    readonly viewChanges: number;
    readonly equivocations: number;
    /** The number of messages, blocks and timers that the engine holds. */
    readonly itemsInMemory: number;
  };
  readonly notReady?: readonly { readonly code: string; readonly message: string }[];
}

/** A connected node. */
export interface Peer {
  readonly nodeKey: string;
  readonly address: string;
  readonly direction: 'inbound' | 'outbound';
  /** null: the node is an observer. */
  readonly validatorKey: string | null;
  readonly height: number | null;
  /** The latest version of the ledger’s rules that its release knows. */
  readonly rulesVersionMax: number;
  readonly connectedAt: string;
}

/** A registered node, as the node that answers sees it. What it has not heard from that node is null. */
export interface NodeLiveness {
  readonly nodeKey: string;
  readonly name: string;
  readonly member: string;
  readonly role: 'validator' | 'observer';
  /** `left`: it was stopped cleanly. One that was never heard of is `failed`. */
  readonly state: 'alive' | 'suspect' | 'failed' | 'left';
  /** Whether the two nodes are connected directly. */
  readonly connected: boolean;
  /** The validator that it acts for; null also while it reports `VOTES_LOST`. */
  readonly validatorKey: string | null;
  /** When it said what follows. */
  readonly lastSeen: string | null;
  readonly height: number | null;
  readonly version: string | null;
  /** How far the clock of its machine is ahead of that of the node that answers; negative if it is behind. */
  readonly clockAheadMs: number | null;
}

/** Evidence of equivocation: two contradicting statements, signed by the same validator. */
export interface Evidence {
  readonly offender: string;
  readonly height: number;
  readonly view: number;
  readonly phase: string;
  readonly first: { readonly signed: string; readonly signature: string };
  readonly second: { readonly signed: string; readonly signature: string };
}

/**
 * Selects the items of a subscription. An item must match every condition that is given. A condition that
 * the topic does not have is refused.
 */
export interface Filter {
  /** The account that sent the transaction. */
  readonly sender?: Address;
  /**
   * Something that an event names, such as an account, a token or a member. The sender of a transaction
   * matches too. A public key can be written as in events or as in other results.
   */
  readonly concerns?: string;
  /**
   * The beginning of something that an event names, such as `org0/` for the keys below it; or any of up to
   * four beginnings.
   */
  readonly prefix?: string | readonly string[];
  /** The kind of the event, or of one of the transaction’s operations. Unknown kinds are refused. */
  readonly kind?: string;
  /** True: transactions that took effect. False: refused ones. */
  readonly succeeded?: boolean;
}

/** The parameters and the result of each method. */
export interface Methods {
  /** Returns this API as an OpenRPC document, from which tools can generate clients and documentation. */
  readonly 'rpc.discover': Method<None, Readonly<Record<string, unknown>>>;
  /** Returns the status of this node and of its ledger. */
  readonly chain_getStatus: Method<ReadRequest, ChainStatus>;
  /**
   * Returns a final block by its height or id, or the newest one. With `full`, it contains transactions and
   * receipts. With `timeoutMs`, the call waits for a height to become final.
   */
  readonly chain_getBlock: Method<
    {
      height?: number;
      id?: string;
      full?: boolean;
      /** How long to wait, in ms. */
      timeoutMs?: number;
    } & ReadRequest,
    Block
  >;
  /**
   * Lists the headers of final blocks from height `from` to height `to` in ascending order. `to` is the
   * newest final block by default.
   */
  readonly chain_getBlocks: Method<
    { from?: number; to?: number } & PageRequest & ReadRequest,
    Page<{ readonly id: Hash; readonly header: BlockHeader }>
  >;
  /**
   * Lists the heights of the final blocks that have transactions, from height `to` down. `to` is the newest
   * final block by default.
   */
  readonly chain_getNonEmptyBlocks: Method<
    { to?: number } & PageRequest & ReadRequest,
    Page<number> & {
      /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
      readonly oldestHeight: number;
    } & {
      /** The page has all such blocks from this height on. */
      readonly searchedFrom: number;
    }
  >;
  /**
   * Submits a signed transaction and returns its id. This confirms that its format and signatures are valid,
   * not that it will take effect.
   */
  readonly tx_submit: Method<{ tx: string }, TransactionId>;
  /** Submits up to 1000 transactions of up to 2 MB in total. Returns an {id} or {error} for each, in order. */
  readonly tx_submitBatch: Method<
    { txs: readonly string[] },
    readonly ({ readonly id: TransactionId } | { readonly error: ErrorObject })[]
  >;
  /** Submits a transaction and returns its final receipt. Check `succeeded`: the transaction can have failed. */
  readonly tx_submitAndWait: Method<
    {
      tx: string;
      /** How long to wait, in ms. */
      timeoutMs?: number;
    },
    FinalReceipt
  >;
  /** Waits until a transaction is final, and returns its receipt. */
  readonly tx_wait: Method<
    {
      id: string;
      /** How long to wait, in ms. */
      timeoutMs?: number;
    },
    FinalReceipt
  >;
  /**
   * Returns a transaction by its id: final with its receipt and position, included in a block that is not
   * final yet, or pending on this node.
   */
  readonly tx_get: Method<{ id: string } & ReadRequest, KnownTransaction>;
  /** Returns the receipt that a transaction would get now, without recording it. */
  readonly tx_simulate: Method<{ tx: string } & ReadRequest, Receipt>;
  /** Returns a proof bundle of a final transaction and its receipt, for `quorate verify`. */
  readonly tx_getProof: Method<{ id: string } & ReadRequest, { readonly bundle: string }>;
  /** Returns the value of a state key at a recent height, or null if the key does not exist. */
  readonly state_get: Method<
    {
      key: string;
      /**
       * Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this
       * node cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.
       */
      height?: number;
    } & ReadRequest,
    { readonly key: string; readonly value: string | null; readonly height: number }
  >;
  /** Lists the entries of the newest state whose key begins with `prefix`, in the order of their keys. */
  readonly state_list: Method<
    { prefix?: string } & PageRequest & ReadRequest,
    Page<{ readonly key: string; readonly value: string }> & {
      /** The block after which the entries were read. */
      readonly height: number;
    }
  >;
  /**
   * Returns a proof bundle that shows the value of a state key at a recent height, or that it does not
   * exist, for `quorate verify`.
   */
  readonly state_getProof: Method<
    {
      key: string;
      /**
       * Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this
       * node cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.
       */
      height?: number;
    } & ReadRequest,
    { readonly bundle: string; readonly height: number }
  >;
  /** Returns the member, roles and keys of an account, and a page of its balances in the order of tokens. */
  readonly account_get: Method<{ address: string } & PageRequest & ReadRequest, AccountState>;
  /**
   * Lists the addresses that begin with a text, such as a shortened one, and belong to a member or hold a
   * token. It reads up to 500 accounts and as many balances.
   */
  readonly account_find: Method<
    { start: string } & ReadRequest,
    { readonly addresses: readonly Address[]; readonly isComplete: boolean }
  >;
  /**
   * Lists what an account sent and received, newest first: its own transactions, and from those of others
   * the events that name it, with what they were done for. The history starts at block `oldestHeight`.
   */
  readonly account_getHistory: Method<
    {
      address: string;
      /** Only blocks from this time on, in any time zone. */
      since?: string;
      /** Only blocks before this time. */
      until?: string;
      /** The last block to include. */
      height?: number;
    } & PageRequest &
      ReadRequest,
    AccountHistory
  >;
  /**
   * Returns a token by its symbol. Amounts are in base units; `decimals` is the number of decimal places
   * that people see.
   */
  readonly token_get: Method<{ token: string } & ReadRequest, TokenState>;
  /** Lists all tokens in the order of their symbols. */
  readonly token_list: Method<PageRequest & ReadRequest, Page<TokenState>>;
  /** Lists the accounts that have some of a token, or are frozen for it, in the order of their addresses. */
  readonly token_listHolders: Method<{ token: string } & PageRequest & ReadRequest, Page<TokenHolder>>;
  /** Lists every change of the owner of a token, newest first. */
  readonly token_listTransfers: Method<
    { token: string } & PageRequest & ReadRequest,
    Page<TokenTransfer> & {
      /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
      readonly oldestHeight: number;
    }
  >;
  /** Returns the value of a key, now or at a recent height. */
  readonly kv_get: Method<
    {
      key: string;
      /**
       * Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this
       * node cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.
       */
      height?: number;
    } & ReadRequest,
    KeyValue & { readonly height: number }
  >;
  /**
   * Lists the values of all keys that begin with `prefix` and come after the key `after`, in order. With
   * `expired`, lists expired keys instead, which anybody may delete.
   */
  readonly kv_list: Method<
    { prefix?: string; expired?: boolean; after?: string } & PageRequest & ReadRequest,
    Page<KeyValue>
  >;
  /**
   * Lists the transactions that changed a key, newest first, with the value that each of them left. The
   * history starts at block `oldestHeight`.
   */
  readonly kv_getHistory: Method<
    {
      key: string;
      /** Only blocks from this time on, in any time zone. */
      since?: string;
      /** Only blocks before this time. */
      until?: string;
      /** The last block to include. */
      height?: number;
    } & PageRequest &
      ReadRequest,
    Page<KeyChange> & {
      /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
      readonly oldestHeight: number;
    }
  >;
  /** Returns a deal as this ledger knows it: its payments, what is set aside here, and how it ended. */
  readonly deal_get: Method<{ deal: string } & ReadRequest, DealState>;
  /** Lists the deals that an account has opened, or is to pay or be paid in, and that have not ended here. */
  readonly deal_list: Method<{ address: string } & PageRequest & ReadRequest, Page<DealState>>;
  /** Lists the other ledgers whose proofs this ledger trusts, or has trusted. */
  readonly deal_listLedgers: Method<PageRequest & ReadRequest, Page<TrustedLedger>>;
  /** Lists the validators that decide the block after a height, in the order of their keys. */
  readonly validator_list: Method<
    { height?: number } & PageRequest & ReadRequest,
    Page<ValidatorState> & { readonly height: number; readonly totalPower: number }
  >;
  /**
   * Lists the open proposals, with the members in favour and the voting power that they have and need. Votes
   * refer to the id of a proposal.
   */
  readonly validator_listProposals: Method<PageRequest & ReadRequest, Page<ProposalState>>;
  /** Lists the changes that have passed their votes, and wait for the validators to be ready. */
  readonly validator_listAwaited: Method<PageRequest & ReadRequest, Page<AwaitedChange>>;
  /**
   * Asks each validator what keeps it from being ready for a change, which need not be proposed yet. It
   * waits three seconds for those that do not answer.
   */
  readonly validator_pollReadiness: Method<
    {
      change:
        | (ValidatorState & { type: 'add' })
        | { type: 'power'; key: string; power: number }
        | { type: 'remove'; key: string }
        | { type: 'administrator'; account: string; administers: boolean }
        | { type: 'rules'; version: number }
        | { type: 'ether'; token: string }
        | { type: 'replace'; key: string; newKey: string }
        | {
            type: 'parameters';
            values: readonly ParameterValue[];
            /** The first height with the values; 0 for the one after the deciding vote. */
            from: number;
          }
        | { type: 'engine'; engine: 'raft' | 'paxos' | 'pbft' }
        | {
            type: 'module';
            name: string;
            /** SHA-256 of its bundle. */
            hash: string;
            /** The first height that runs it; 0 for the one after the deciding vote. */
            from: number;
          };
      /** Whether the validators leave out a check, as after `validators.proposeUnchecked`. */
      isUnchecked?: boolean;
    } & ReadRequest,
    {
      /** The voting power that has to be ready. */
      readonly needed: number;
      readonly validators: readonly ValidatorReadiness[];
    }
  >;
  /**
   * Returns the engine and the parameters that are in force after the newest final block, and the values
   * that are decided for later heights.
   */
  readonly validator_getParameters: Method<
    ReadRequest,
    {
      readonly height: number;
      readonly engine: string;
      /** Each engine that the network has had, with the height of its first block. The last is the one in force. */
      readonly engines: readonly { readonly engine: string; readonly from: number }[];
      readonly parameters: readonly ParameterState[];
      /** By the height of the first block that has the values. */
      readonly scheduled: readonly { readonly from: number; readonly values: readonly ParameterValue[] }[];
    }
  >;
  /**
   * Returns the newest final blocks with their times and sizes, oldest first, and how many of them each
   * validator has proposed, signed and missed.
   */
  readonly validator_getActivity: Method<
    { blocks?: number } & ReadRequest,
    {
      readonly blocks: readonly { readonly height: number; readonly time: string; readonly transactions: number }[];
      readonly validators: readonly ValidatorVotes[];
    }
  >;
  /** Lists every declared validator with what is staked on it, including those without voting power. */
  readonly staking_list: Method<PageRequest & ReadRequest, Page<StakeState>>;
  /**
   * Lists what an account has staked on each validator, and the rewards so far. A page can be short or empty
   * without being the last.
   */
  readonly staking_listBonds: Method<{ address: string } & PageRequest & ReadRequest, Page<BondState>>;
  /** Lists the member organisations at a recent height, in the order of their ids. */
  readonly member_list: Method<
    {
      /**
       * Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this
       * node cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.
       */
      height?: number;
    } & PageRequest &
      ReadRequest,
    Page<MemberState>
  >;
  /** Lists the accounts of a member, in the order of their addresses. */
  readonly member_listAccounts: Method<
    { member: string } & PageRequest & ReadRequest,
    Page<AccountRecord & { readonly address: Address }>
  >;
  /** Lists the GS1 company prefixes and individually issued GS1 keys of a member, as digits. */
  readonly member_listPrefixes: Method<{ member: string } & PageRequest & ReadRequest, Page<string>>;
  /** Lists the nodes that may connect to the network, in the order of their keys. */
  readonly member_listNodes: Method<PageRequest & ReadRequest, Page<RegisteredNode>>;
  /** Returns how much of its budget of bytes a member has used today. */
  readonly member_getBudget: Method<{ member: string } & ReadRequest, MemberBudget>;
  /**
   * Returns the state of an item or lot: where it is, which member is responsible for it, and which
   * containers it is in.
   */
  readonly supply_getItem: Method<{ epc: string; includeItems?: boolean } & ReadRequest, ItemState | LotState>;
  /**
   * Lists every event that names an id, newest first by event time, including void ones. With
   * `includeContainers`, also lists what was observed of the containers that an item or lot was in at the
   * time.
   */
  readonly supply_getEvents: Method<
    { epc: string; includeContainers?: boolean } & PageRequest & ReadRequest,
    Page<SupplyEvent>
  >;
  /**
   * Lists what an item or lot was made of (upstream) or made into (downstream). Each thing follows the one
   * that led to it.
   */
  readonly supply_trace: Method<
    { epc: string; direction: 'upstream' | 'downstream' } & PageRequest & ReadRequest,
    Page<TraceStep>
  >;
  /**
   * Lists everything that a bad item, lot, class or container affects, and where it is now: what was made
   * from it, belongs to it, was in it or was packed with it.
   */
  readonly supply_recall: Method<
    {
      epc?: string;
      /** Instead of `epc`: all things that this event recalls are bad, except those whose recall has ended. */
      event?: string;
    } & PageRequest &
      ReadRequest,
    Page<RecallStep>
  >;
  /**
   * Lists every recall that concerns an item, lot or product: of the thing itself, its lot or class, its
   * containers, contents or ingredients, and also of its items or lots. An empty list means that no recall
   * is in force.
   */
  readonly supply_getRecalls: Method<{ epc: string } & PageRequest & ReadRequest, Page<Recall>>;
  /**
   * Lists the recalls that `supply_getRecalls` would return if they had not ended or been declared errors,
   * each with its end.
   */
  readonly supply_getEndedRecalls: Method<{ epc: string } & PageRequest & ReadRequest, Page<EndedRecall>>;
  /** Says for each of up to 500 items or lots how the most direct recall concerns it, in the order of `epcs`. */
  readonly supply_checkRecalls: Method<
    { epcs: readonly string[] } & ReadRequest,
    readonly (
      | 'none'
      | 'unknown'
      | 'unconfirmed'
      | 'itself'
      | 'itsLot'
      | 'itsClass'
      | 'wasIn'
      | 'madeFrom'
      | 'contains'
      | 'contained'
      | 'itemsOfIt'
      | 'allItems'
      | 'perhaps'
    )[]
  >;
  /**
   * Lists what a member holds (`holder`), what is in transit to it (`addressee`), or what is directly inside
   * a `container`. Exactly one of them must be given. With `includeRecalls`, also says how the most direct
   * recall concerns each thing.
   */
  readonly supply_listItems: Method<
    { holder?: string; addressee?: string; container?: string; includeRecalls?: boolean } & PageRequest & ReadRequest,
    Page<StockLine>
  >;
  /** Lists the lots of a product, and then its items. */
  readonly supply_listOfProduct: Method<{ epc: string } & PageRequest & ReadRequest, Page<string>>;
  /**
   * Lists the lots of all products whose number contains a text, in any case and with any punctuation, for
   * labels that are damaged; or with `exact`, those with exactly this number. A page can be short or empty
   * without being the last.
   */
  readonly supply_findLots: Method<{ number: string; exact?: boolean } & PageRequest & ReadRequest, Page<string>>;
  /**
   * Lists the items of all products that have exactly this serial number. A page can be short or empty
   * without being the last.
   */
  readonly supply_findItems: Method<{ number: string } & PageRequest & ReadRequest, Page<string>>;
  /**
   * Finds the events that match all given conditions, most recently recorded first. A page can be short or
   * empty without being the last. The search covers blocks from height `oldestHeight` on.
   */
  readonly supply_findEvents: Method<
    {
      /** A word of the CBV, such as `shipping`, or a URI. */
      bizStep?: string;
      /**
       * Where it happened, or where the things are after it: an id, or the thirteen digits of a GLN. A GLN
       * includes everything in it, such as its dock doors, and what master data puts within it. A party stands
       * for all places under its GS1 prefix, and for what comes from it or goes to it.
       */
      place?: string;
      /** A business transaction of any type, such as an order or an invoice: its URI, or the last part of that. */
      order?: string;
      /** An id that the event names. A GTIN includes all its lots and items. */
      epc?: string;
      /** A lot number, which several products can have. */
      lot?: string;
      type?: 'ObjectEvent' | 'AggregationEvent' | 'AssociationEvent' | 'TransactionEvent' | 'TransformationEvent';
      /** Like `bizStep`. Also finds events that set it as a `persistentDisposition`. */
      disposition?: string;
      /** The member that recorded it. */
      member?: string;
      /** True: events that were declared errors. False: all others. The declarations themselves are never listed. */
      void?: boolean;
      /** Events that happened from this time on, in any time zone. */
      since?: string;
      /** Events that happened before this time. */
      until?: string;
      /** Exactly this place in that field. */
      readPoint?: string;
      /** Exactly this place in that field. */
      bizLocation?: string;
      /**
       * For an item or lot in `epc`: all its history, as `supply_getEvents` has it with containers, and that of
       * a lot’s items.
       */
      includeContainers?: boolean;
      /** The hash of an event, its URI, or the `eventID` that it was captured with. */
      event?: string;
      /** Lists all things of each event. Pages then have fewer events. */
      allThings?: boolean;
    } & PageRequest &
      ReadRequest,
    Page<FoundEvent> & { readonly oldestHeight: number }
  >;
  /**
   * Lists the flagged events that are neither confirmed nor withdrawn, newest first: all, or those that a
   * `member` has sent or is a party to.
   */
  readonly supply_listConflicts: Method<{ member?: string } & PageRequest & ReadRequest, Page<SupplyConflict>>;
  /**
   * Returns for each of up to 500 `eventIDs` the hashes of the events that a member has captured under it,
   * and has not taken back. A divided event has several.
   */
  readonly supply_checkEventIds: Method<
    { member: string; eventIDs: readonly string[] } & ReadRequest,
    readonly (readonly Hash[])[]
  >;
  /** Returns the names and attributes of up to 500 ids, in the order of `ids`. */
  readonly supply_getMasterData: Method<
    { ids: readonly string[]; namesOnly?: boolean } & ReadRequest,
    readonly MasterData[]
  >;
  /** Returns for each of up to 500 ids what it is directly within, according to the master data of a member. */
  readonly supply_getParents: Method<
    { member: string; ids: readonly string[] } & ReadRequest,
    readonly (readonly string[])[]
  >;
  /**
   * Finds products, places and parties by the words of their names, or the beginnings of these, whatever
   * their case and accents. An id is listed once for each member that calls it so. A page can be short or
   * empty without being the last.
   */
  readonly supply_findByName: Method<{ name: string } & PageRequest & ReadRequest, Page<NameMatch>>;
  /** Returns what the ledger knows about an address of the EVM. */
  readonly evm_getAddress: Method<
    { address: string } & ReadRequest,
    {
      readonly address: string;
      /** The account that has its tokens. */
      readonly account: Address;
      readonly member: string | null;
      /** Whether a member has allowed it to send Ethereum transactions. */
      readonly maySend: boolean;
      readonly mayDeploy: boolean;
      /** An import can bring one above 2^53, of which only `eth_getTransactionCount` has all digits. */
      readonly nonce: number;
      /** 0 unless it is a contract. */
      readonly codeBytes: number;
      /** The token whose ERC-20 it is. */
      readonly token: string | null;
    }
  >;
  /** Lists the deployed contracts, in the order of their addresses. */
  readonly evm_listContracts: Method<
    PageRequest & ReadRequest,
    Page<{ readonly address: string; readonly codeHash: string }>
  >;
  /** Returns the base units that an address has of the token that is the ether; 0 if the network has none. */
  readonly eth_getBalance: Method<
    { address: string; block?: string | { blockNumber: string } | { blockHash: string } },
    string
  >;
  /** Returns the next nonce. With `pending`, it counts the waiting transactions. */
  readonly eth_getTransactionCount: Method<
    { address: string; block?: string | { blockNumber: string } | { blockHash: string } },
    string
  >;
  /** Returns the code of a contract. */
  readonly eth_getCode: Method<
    { address: string; block?: string | { blockNumber: string } | { blockHash: string } },
    string
  >;
  /** Returns a slot of the storage of a contract. */
  readonly eth_getStorageAt: Method<
    { address: string; slot: string; block?: string | { blockNumber: string } | { blockHash: string } },
    string
  >;
  /** Finds the addresses with a beginning that have code, have sent, are allowed or linked, or hold tokens. */
  readonly evm_findAddresses: Method<
    { start: string } & ReadRequest,
    {
      readonly addresses: readonly string[];
      /** false if there may be more: give a longer beginning. */
      readonly isComplete: boolean;
    }
  >;
  /** Lists the transactions that have called a contract, also failed ones, newest first, and its deployment. */
  readonly evm_listCalls: Method<
    { address: string } & PageRequest & ReadRequest,
    Page<ContractCall> & {
      /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
      readonly oldestHeight: number;
    }
  >;
  /** Returns the transaction that has deployed a contract. */
  readonly evm_getDeployment: Method<
    { address: string } & ReadRequest,
    {
      /** null if another contract or the genesis has created it, or it was not found. */
      readonly deployment: ContractCall | null;
      /** Whether all blocks since genesis were searched, or it was found. */
      readonly isComplete: boolean;
    }
  >;
  /** Runs a call, and returns its result. Nothing is recorded. */
  readonly eth_call: Method<
    {
      call: EvmCall;
      block?: string | { blockNumber: string } | { blockHash: string };
      overrides?: Readonly<
        Record<
          string,
          {
            balance?: string | null;
            nonce?: string | null;
            code?: string | null;
            state?: Readonly<Record<string, string>> | null;
            stateDiff?: Readonly<Record<string, string>> | null;
          }
        >
      > | null;
    },
    string
  >;
  /**
   * Returns a gas limit with which a call does the same as with all gas: at least a quarter more than it
   * uses.
   */
  readonly eth_estimateGas: Method<
    {
      call: EvmCall;
      block?: string | { blockNumber: string } | { blockHash: string };
      overrides?: Readonly<
        Record<
          string,
          {
            balance?: string | null;
            nonce?: string | null;
            code?: string | null;
            state?: Readonly<Record<string, string>> | null;
            stateDiff?: Readonly<Record<string, string>> | null;
          }
        >
      > | null;
    },
    string
  >;
  /** Returns the addresses and slots that a call touches, and the gas that it uses with that list. */
  readonly eth_createAccessList: Method<
    {
      call: EvmCall;
      block?: string | { blockNumber: string } | { blockHash: string };
      overrides?: Readonly<
        Record<
          string,
          {
            balance?: string | null;
            nonce?: string | null;
            code?: string | null;
            state?: Readonly<Record<string, string>> | null;
            stateDiff?: Readonly<Record<string, string>> | null;
          }
        >
      > | null;
    },
    {
      readonly accessList: readonly { readonly address: string; readonly storageKeys: readonly string[] }[];
      readonly gasUsed: string;
      readonly error?: string;
    }
  >;
  /** Runs a recorded transaction again, and returns its instructions or its calls. */
  readonly debug_traceTransaction: Method<{ hash: string; options?: EvmTraceOptions | null }, unknown>;
  /** Does the same for a call, which runs as in `eth_call`. */
  readonly debug_traceCall: Method<
    {
      call: EvmCall;
      block?: string | { blockNumber: string } | { blockHash: string };
      options?: EvmTraceOptions | null;
    },
    unknown
  >;
  /** Submits a signed Ethereum transaction of an allowed address, and returns its hash. */
  readonly eth_sendRawTransaction: Method<{ transaction: string }, string>;
  /** Returns a final or waiting transaction. */
  readonly eth_getTransactionByHash: Method<{ hash: string }, EvmTransaction | null>;
  /** Returns its signed bytes; `0x` if there is none. */
  readonly eth_getRawTransactionByHash: Method<{ hash: string }, string>;
  /** Returns the receipt of a transaction once it is final. */
  readonly eth_getTransactionReceipt: Method<{ hash: string }, EvmReceipt | null>;
  /** Returns the waiting Ethereum transactions by sender and nonce. Those behind a gap are `queued`. */
  readonly txpool_content: Method<
    None,
    {
      readonly pending: Readonly<Record<string, Readonly<Record<string, EvmTransaction>>>>;
      readonly queued: Readonly<Record<string, Readonly<Record<string, EvmTransaction>>>>;
    }
  >;
  /** Returns those of one sender, by nonce. */
  readonly txpool_contentFrom: Method<
    { address: string },
    {
      readonly pending: Readonly<Record<string, EvmTransaction>>;
      readonly queued: Readonly<Record<string, EvmTransaction>>;
    }
  >;
  /** Counts them. */
  readonly txpool_status: Method<None, { readonly pending: string; readonly queued: string }>;
  /** Returns the number of the newest final block. */
  readonly eth_blockNumber: Method<None, string>;
  /** Returns a final block. */
  readonly eth_getBlockByNumber: Method<{ block: string; full?: boolean }, EvmBlock | null>;
  /** Returns how many transactions a block lists. */
  readonly eth_getBlockTransactionCountByNumber: Method<{ block: string }, string | null>;
  /** Returns one of those transactions. */
  readonly eth_getTransactionByBlockNumberAndIndex: Method<{ block: string; index: string }, EvmTransaction | null>;
  /** Returns 0 for a final block: there are no uncles. */
  readonly eth_getUncleCountByBlockNumber: Method<{ block: string }, string | null>;
  /** Returns null. */
  readonly eth_getUncleByBlockNumberAndIndex: Method<{ block: string; index: string }, EvmBlock | null>;
  /** Returns a final block. */
  readonly eth_getBlockByHash: Method<{ block: string; full?: boolean }, EvmBlock | null>;
  /** Returns how many transactions a block lists. */
  readonly eth_getBlockTransactionCountByHash: Method<{ block: string }, string | null>;
  /** Returns one of those transactions. */
  readonly eth_getTransactionByBlockHashAndIndex: Method<{ block: string; index: string }, EvmTransaction | null>;
  /** Returns 0 for a final block: there are no uncles. */
  readonly eth_getUncleCountByBlockHash: Method<{ block: string }, string | null>;
  /** Returns null. */
  readonly eth_getUncleByBlockHashAndIndex: Method<{ block: string; index: string }, EvmBlock | null>;
  /** Returns the receipts of a block. */
  readonly eth_getBlockReceipts: Method<
    { block: string | { blockNumber: string } | { blockHash: string } },
    readonly EvmReceipt[] | null
  >;
  /** Returns the logs that match a filter, up to 10,000. It reads only the blocks that an index names. */
  readonly eth_getLogs: Method<{ filter: EvmLogFilter }, readonly EvmLog[]>;
  /** Returns the logs of a contract in its last blocks up to `height`, newest first: about 25. */
  readonly evm_listLogs: Method<
    { address: string; height?: number } & ReadRequest,
    {
      readonly logs: readonly EvmLog[];
      /** The `height` for more. */
      readonly next: number | null;
      /** The node has no logs of earlier blocks. */
      readonly oldestHeight: number;
    }
  >;
  /** Installs a filter of logs on this node, until it is not polled for five minutes. */
  readonly eth_newFilter: Method<{ filter: EvmLogFilter }, string>;
  /** Installs a filter of blocks. */
  readonly eth_newBlockFilter: Method<None, string>;
  /** Installs a filter of the transactions that arrive in the mempool. It remembers the last 16,384. */
  readonly eth_newPendingTransactionFilter: Method<{ full?: boolean }, string>;
  /** Returns the logs, or the hashes, of up to 256 blocks since the last poll, or the new transactions. */
  readonly eth_getFilterChanges: Method<{ id: string }, readonly (EvmLog | string | EvmTransaction)[]>;
  /** Returns all logs of an installed filter. */
  readonly eth_getFilterLogs: Method<{ id: string }, readonly EvmLog[]>;
  /** Removes a filter. Returns false if there is none. */
  readonly eth_uninstallFilter: Method<{ id: string }, boolean>;
  /** Returns the numeric chain id. */
  readonly eth_chainId: Method<None, string>;
  /** Returns the same in decimal. */
  readonly net_version: Method<None, string>;
  /** Returns true. */
  readonly net_listening: Method<None, boolean>;
  /** Returns how many nodes are connected. */
  readonly net_peerCount: Method<None, string>;
  /** Returns the release. */
  readonly web3_clientVersion: Method<None, string>;
  /** Returns an empty list: a node holds no keys. */
  readonly eth_accounts: Method<None, readonly string[]>;
  /** Returns 0. */
  readonly eth_gasPrice: Method<None, string>;
  /** Returns 0. */
  readonly eth_maxPriorityFeePerGas: Method<None, string>;
  /** Returns false, unless the node catches up. */
  readonly eth_syncing: Method<
    None,
    boolean | { readonly startingBlock: string; readonly currentBlock: string; readonly highestBlock: string }
  >;
  /** Returns the Keccak-256 hash of up to 32 KiB. */
  readonly web3_sha3: Method<{ data: string }, string>;
  /** Returns fees of 0 for up to 32 blocks, and how full they were. */
  readonly eth_feeHistory: Method<
    { count: string | number; newest: string; percentiles?: readonly number[] },
    {
      readonly oldestBlock: string;
      readonly baseFeePerGas: readonly string[];
      readonly gasUsedRatio: readonly number[];
      readonly reward: readonly (readonly string[])[];
    }
  >;
  /** Always fails, because a node holds no keys. */
  readonly eth_sendTransaction: Method<{ transaction: unknown }, string>;
  /** Returns the ABI and the list of sources of a contract, or null if none are published. */
  readonly sources_get: Method<{ address: string } & ReadRequest, ContractSource | null>;
  /** Returns a published source of a contract, or its metadata. */
  readonly sources_getFile: Method<
    {
      address: string;
      /** Without it, the metadata. */
      path?: string;
    } & ReadRequest,
    { readonly content: string }
  >;
  /** Decodes calls, deployments, logs and reverts. An item that no published ABI describes gives null. */
  readonly sources_decode: Method<
    {
      items: readonly {
        type: 'call' | 'deployment' | 'log' | 'revert';
        /** Of the contract that was called or deployed, or has emitted the log. */
        address: string;
        /** The input, the data of the log, or what it has reverted with. */
        data: string;
        topics?: readonly string[];
      }[];
    } & ReadRequest,
    readonly (Decoded | null)[]
  >;
  /** Returns the names of contracts, and the units of those that are tokens. Other addresses give null. */
  readonly sources_getNames: Method<
    { addresses: readonly string[] } & ReadRequest,
    readonly ({
      /** For a proxy, that of its implementation. */
      readonly name: string | null;
      /** The token of the ledger that it is. */
      readonly token: string | null;
      /** null unless it is a proxy. */
      readonly implementation: string | null;
      /** The symbol is in quotes unless it is a token of the ledger. */
      readonly unit: { readonly symbol: string; readonly decimals: number } | null;
    } | null)[]
  >;
  /** Lists up to 100 view functions of a contract, with the results of those that take no arguments. */
  readonly sources_getViews: Method<{ address: string } & ReadRequest, readonly ContractView[]>;
  /** Runs a view function of a contract with up to 5,000,000 gas, and decodes its result. */
  readonly sources_callView: Method<
    {
      address: string;
      signature: string;
      /** As for `quorate contract call`. */
      arguments: readonly string[];
    } & ReadRequest,
    ContractView
  >;
  /** Returns a collection, the changes of its members that wait for consent, and whether this node keeps it. */
  readonly collection_get: Method<
    { name: string } & ReadRequest,
    Collection & {
      readonly changes: readonly {
        readonly member: string;
        readonly joins: boolean;
        readonly missing: readonly string[];
      }[];
      /** What a client needs to sign versions and proofs of access. */
      readonly node: {
        readonly isReplica: boolean;
        readonly key: string;
        readonly chainId: ChainId;
        readonly now: string;
      };
    }
  >;
  /** Lists the collections: all, or those that a member is in. */
  readonly collection_list: Method<{ member?: string } & PageRequest & ReadRequest, Page<Collection>>;
  /** Lists the anchors of a collection, newest first. */
  readonly collection_listAnchors: Method<{ name: string } & PageRequest & ReadRequest, Page<CollectionAnchor>>;
  /** Finds the anchors of a version, by its id or the beginning of that. */
  readonly collection_findAnchors: Method<{ version: string } & PageRequest & ReadRequest, Page<CollectionAnchor>>;
  /** Stores a signed version, and returns the members that hold it durably, once they are a quorum. */
  readonly private_put: Method<
    {
      signed: string;
      body: string;
      /** Of this part of the body. */
      offset?: number;
      quorum?: string;
    },
    { readonly members: readonly string[] }
  >;
  /** Returns the current versions of a key that a quorum of members has: several if they are concurrent. */
  readonly private_get: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
      key: string;
      quorum?: string;
    },
    {
      readonly versions: readonly PrivateVersion[];
      /** Those that would be current if they had not expired. A write names them too. */
      readonly expired: readonly PrivateVersion[];
      /** The time of the last purge of the key, in ms; else 0. */
      readonly erasedUntil: number;
      /** Those that have answered. */
      readonly members: readonly string[];
    }
  >;
  /** Returns a MiB of the body of a version. */
  readonly private_getBody: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
      id: string;
      /** From 0. */
      part: number;
    },
    string
  >;
  /** Lists the keys that have a value, in order, with their versions but without bodies. */
  readonly private_listKeys: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
      prefix?: string;
      after?: string;
      quorum?: string;
    },
    {
      readonly keys: readonly { readonly key: string; readonly versions: readonly PrivateVersion[] }[];
      /** Pass it as `after` for more. */
      readonly next: string | null;
    }
  >;
  /** Lists the versions of a key, newest first. */
  readonly private_getHistory: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
      key: string;
      /** Only versions whose session begins with it. */
      mark?: string;
      after?: string;
      quorum?: string;
    },
    {
      readonly versions: readonly PrivateVersion[];
      /** Pass it as `after` for more. */
      readonly next: string | null;
    }
  >;
  /** Waits until this node stores versions of keys with a prefix, and returns them. */
  readonly private_waitForVersions: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
      prefix?: string;
      after?: string;
      /** How long to wait, in ms. */
      timeoutMs?: number;
    },
    {
      readonly versions: readonly PrivateVersion[];
      /** Pass it as `after`. */
      readonly next: string;
      /** The node has restarted, or the caller is too far behind: list the keys again. */
      readonly hasMissed: boolean;
    }
  >;
  /** Returns, for each author that has signed two versions with one dot, these two. */
  readonly private_getEvidence: Method<
    {
      /** The proof of access, which names the collection. */
      access: string;
    },
    readonly (readonly string[])[]
  >;
  /** Returns the entries of the log of a namespace that follow a position, as soon as there are any. */
  readonly coordination_waitForChanges: Method<
    {
      namespace: string;
      after: number;
      /** How long to wait, in ms. */
      timeoutMs?: number;
    },
    {
      readonly entries: readonly { readonly position: number; readonly entry: string }[];
      /** The head of the namespace. More entries follow if its position is above the last one. */
      readonly head: string;
      /** The time that a block would get now. */
      readonly now: string;
    }
  >;
  /** Lists the transactions in which a lock was released, newest first, with those that had held it. */
  readonly coordination_getLockHistory: Method<
    {
      namespace: string;
      lock: string;
      /** Only blocks from this time on, in any time zone. */
      since?: string;
      /** Only blocks before this time. */
      until?: string;
      /** The last block to include. */
      height?: number;
    } & PageRequest &
      ReadRequest,
    Page<{ readonly transaction: TransactionId; readonly tenures: readonly LockTenure[] }> & {
      /** The history starts at this height: the node has no earlier blocks, or has not indexed them. */
      readonly oldestHeight: number;
    }
  >;
  /** Returns a distributed transaction with its votes and its outcome. */
  readonly commit_get: Method<{ id: string } & ReadRequest, DistributedTransaction>;
  /** Lists the distributed transactions that name an account as a participant, the newest first. */
  readonly commit_list: Method<{ address: string } & PageRequest & ReadRequest, Page<DistributedTransaction>>;
  /** Lists the installed modules that the validators have admitted, by name, with their declarations. */
  readonly module_list: Method<PageRequest & ReadRequest, Page<InstalledModule>>;
  /** Returns an installed module with every version that it has had. */
  readonly module_get: Method<
    { name: string } & ReadRequest,
    InstalledModule & {
      /** The oldest first. */
      readonly versions: readonly ModuleVersion[];
    }
  >;
  /** Returns a bundle that the operator of this node has installed, whether or not it is admitted. */
  readonly module_getBundle: Method<
    { hash: string } & ReadRequest,
    {
      /** Its text. Compare the SHA-256 of its UTF-8 with `hash`. */
      readonly bundle: string;
      readonly declarations: ModuleDeclarations;
      /** The next version has to give the same. */
      readonly examples: readonly ModuleExample[];
    }
  >;
  /**
   * Asks each validator whether it has installed a bundle. It waits three seconds for those that do not
   * answer.
   */
  readonly module_pollInstallations: Method<
    { hash: string } & ReadRequest,
    { readonly validators: readonly ModuleInstallation[] }
  >;
  /** Answers a query of an installed module, from the state after a recent block. */
  readonly module_query: Method<
    {
      query: string;
      /** As the query declares them; none by default. */
      params?: unknown;
      /**
       * Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this
       * node cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.
       */
      height?: number;
    } & ReadRequest,
    {
      readonly result: unknown;
      readonly height: number;
      /** The keys of the state that the query has read. */
      readonly keys: readonly string[];
    }
  >;
  /** Returns how many transactions wait on this node for a block, and how many can. */
  readonly mempool_getStatus: Method<None, PoolStatus>;
  /** Returns the identity of this node and the status of its consensus engine. */
  readonly node_getInfo: Method<None, NodeInfo>;
  /**
   * Lists the nodes that this node is connected to, in the order of their keys. The `height` of a peer can
   * be some 30 seconds old.
   */
  readonly node_getPeers: Method<PageRequest, Page<Peer>>;
  /** Lists the registered nodes in the order of their keys, each with whether it is alive. */
  readonly node_getMembers: Method<PageRequest, Page<NodeLiveness>>;
  /**
   * Lists the evidence of equivocation that this node has seen, oldest first: pairs of signed statements
   * that no honest validator makes.
   */
  readonly node_getEvidence: Method<PageRequest, Page<Evidence>>;
  /** Sets the lowest level that this node logs, until its next start. Without `level`, only returns it. */
  readonly node_setLogLevel: Method<
    { level?: 'trace' | 'debug' | 'info' | 'warn' | 'error' },
    {
      readonly level: 'trace' | 'debug' | 'info' | 'warn' | 'error';
      readonly previous: 'trace' | 'debug' | 'info' | 'warn' | 'error';
    }
  >;
  /** Asks each validator whether it can vote now. It waits three seconds for those that do not answer. */
  readonly node_pollValidators: Method<
    None,
    {
      /** Validators that cannot vote, or are not connected to this node directly. There are none under `pow`. */
      readonly silent: readonly string[];
    }
  >;
  /** Makes this node of a standby pair the primary, and returns when it is. */
  readonly node_promote: Method<
    None,
    {
      /** False if it was the primary already. */
      readonly changed: boolean;
    }
  >;
}

export type MethodName = keyof Methods;

/** The methods that need a WebSocket. */
export interface SocketMethods {
  /** Sends the header of each new final block, or its logs, as notifications `eth_subscription`. */
  readonly eth_subscribe: Method<{ topic: 'newHeads' | 'logs'; filter?: EvmLogFilter }, string>;
  /** Ends a subscription of this connection. Returns false if there is none. */
  readonly eth_unsubscribe: Method<{ id: string }, boolean>;
  /**
   * Delivers every item of a topic from a cursor on, as soon as it is final, in order and exactly once. Only
   * available over a WebSocket.
   */
  readonly subscribe: Method<
    { topic: 'blocks' | 'transactions' | 'events' | 'keys'; filter?: Filter; from?: string },
    { readonly subscription: number; readonly next: string }
  >;
  /** Ends a subscription of this connection. Returns false if it has none with that number. */
  readonly unsubscribe: Method<{ subscription: number }, boolean>;
}

/** The topics of subscriptions, with the type of their items. */
export interface Topics {
  /** The header of each block. Every node has all of them. */
  readonly blocks: { readonly id: Hash; readonly header: BlockHeader };
  /** Each recorded transaction, whether it succeeded or not. */
  readonly transactions: {
    readonly id: TransactionId;
    readonly height: number;
    readonly index: number;
    /** The time of the block. */
    readonly time: string;
    readonly sender: Address;
    /** The kind of each operation, in order. */
    readonly operations: readonly string[];
    readonly succeeded: boolean;
    /** Why the transaction was refused; empty on success. */
    readonly code: string;
    /** What a contract gave as the reason of a failure, if that is text. */
    readonly reason?: string;
  };
  /** Each event of a receipt. */
  readonly events: ReceiptEvent & {
    readonly height: number;
    /** Its index among all events of the block. */
    readonly index: number;
    readonly time: string;
    readonly transaction: TransactionId;
  };
  /**
   * Each write or deletion of a key, but not its expiry. `prefix` is that of the key. `index` is that of the
   * event, so the cursors are those of `events`.
   */
  readonly keys: KeyChange & { readonly key: string };
}
