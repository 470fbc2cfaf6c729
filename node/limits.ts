/**
 * Limits that several files need, that depend on each other, or that configure libp2p, each with what breaks without
 * it. All others are next to their only user. Times are in ms. The assertions at the end state how limits depend on
 * each other: a node does not start with values that contradict.
 */
import { LEAF_ENTRIES_MAX } from '../ledger/state/node.ts';
import { STATE_KEY_BYTES_MAX } from '../ledger/state/overlay.ts';
import { assert } from '../ledger/types/assert.ts';
import { BLOCK_BYTES_MAX } from '../ledger/types/block.ts';
import { VALIDATORS_MAX } from '../ledger/types/validator.ts';

export const KIB = 1024;
export const MIB = 1024 * 1024;

/**
 * The largest message a peer may send: a whole block, its certificate and framing. Without it, a peer that announces a
 * longer frame makes this node buffer any amount of data.
 */
export const NETWORK_MESSAGE_BYTES_MAX = BLOCK_BYTES_MAX + 256 * KIB;

// Connections

/** Connected nodes. Without it, peers that keep opening connections use up the node's file descriptors. */
export const CONNECTIONS_MAX = 256;
/** Sockets in the handshake. Without it, strangers hold memory and cause signature checks without being admitted. */
export const CONNECTIONS_PENDING_MAX = 168;
/**
 * Inbound handshakes of all addresses. Without it, a few strangers take all of this node's time, or all those places.
 */
export const HANDSHAKES_PER_SECOND_MAX = 20;
/** Sockets that wait for their turn at that rate. It takes as many addresses to keep all others out. */
export const HANDSHAKES_WAITING_MAX = 40;
/** New sockets per second from one address. High enough for a whole network on one machine to restart. */
export const CONNECTIONS_PER_HOST_PER_SECOND_MAX = 20;
/** From the socket's opening to the end of the handshake. Without it, a silent stranger keeps its pending place. */
export const HANDSHAKE_TIMEOUT_MS = 5_000;
/** Received during the handshake. Without it, a stranger occupies this node with TLS records of one byte. */
export const HANDSHAKE_BYTES_MAX = 16 * 1024;
/** The least that a piece of those counts as. Without it, a stranger sends them byte by byte. */
export const HANDSHAKE_PIECE_BYTES_MIN = 64;
/** The TLS certificate of a node has about 380 bytes. Without it, parsing that of a stranger takes up to 0.2 s. */
export const CERTIFICATE_BYTES_MAX = 640;
/**
 * Answers while one protocol is negotiated. Without it, a peer that proposes thousands occupies this node for seconds.
 */
export const NEGOTIATION_WRITES_MAX = 8;
/** The same for a whole handshake: negotiating the encryption, exchanging keys, and negotiating the muxer. */
export const HANDSHAKE_WRITES_MAX = 3 * NEGOTIATION_WRITES_MAX;
/**
 * For negotiating the protocol of a stream, and for the request to arrive on it. Long, because on a slow link both wait
 * behind a full window of data on other streams.
 */
export const STREAM_TIMEOUT_MS = 30_000;
/** Without it, the first message of a peer could be as long as a block. */
export const HELLO_BYTES_MAX = 1 * KIB;
/** How long a last message, such as the reason for disconnecting, has to leave before the connection is cut. */
export const CLOSE_TIMEOUT_MS = 250;
/** Streams that a peer may hold open on one connection. Each may buffer a full window. */
export const STREAMS_INBOUND_MAX = 32;
export const STREAMS_OUTBOUND_MAX = 64;
/**
 * The receive window of a stream: how many unread bytes it may hold before the sender has to wait. It starts at the
 * first value and grows to the second on a fast link. With the 256 KiB that every peer may send on a new yamux stream,
 * a response of two megabytes would take up to two round trips more.
 */
export const STREAM_WINDOW_BYTES = 1 * MIB;
export const STREAM_WINDOW_BYTES_MAX = 2 * MIB;
/** Unread bytes at which a stream is reset. Without it, a sender that ignores the window fills this node's memory. */
export const STREAM_READ_BYTES_MAX = 4 * MIB;
/**
 * Unsent bytes at which a stream is reset. Without it, a peer that reads too slowly fills this node's memory. The peer
 * catches up by block sync.
 */
export const STREAM_WRITE_BYTES_MAX = 24 * MIB;
/**
 * Unsent bytes of a whole connection, below its streams, at which it is cut. They hold up to a window for each stream
 * and the replies to whatever the peer sends. Without it, a peer that sends and never reads fills this node's memory.
 */
export const CONNECTION_WRITE_BYTES_MAX = 32 * MIB;
/**
 * Frames that are added to the full write buffer of a connection before it is cut. Streams wait then, but replies do
 * not, and each can take many times its length in memory (CVE-2019-9512, the ping flood of HTTP/2).
 */
export const CONNECTION_WRITE_FRAMES_MAX = 10_000;

/**
 * Frames in one encrypted record, which is handled without a pause. Opening a stream counts as the second number of
 * frames. Without it, a record that opens streams and resets them occupies this node for a second.
 */
export const RECORD_FRAMES_MAX = 20_000;
export const STREAM_OPENING_FRAMES = 200;
/**
 * Pieces in which one frame of yamux or of gossip may arrive, and after which the unread data of a stream is joined.
 * The libraries keep an object for each, so without it data that is sent byte by byte takes hundreds of times its
 * length.
 */
export const FRAME_PIECES_MAX = 8_192;

/** Without it, an address that never answers is not retried until the operating system gives up on it. */
export const DIAL_TIMEOUT_MS = 5_000;
/** Addresses of one node that are dialled before it is given up for now. Without it, false ones hold up discovery. */
export const DIAL_ADDRESSES_MAX = 4;
/** Peers whose bans, offences and latencies are remembered. Without it, peers that come and go fill the memory. */
export const BANS_MAX = 1_000;

// Direct streams

/** The largest consensus message with its envelope. */
export const DIRECT_MESSAGE_BYTES_MAX = 1 * MIB;
/**
 * Messages queued for one peer on one channel. Above either limit the oldest is dropped, which is safe: an engine that
 * is still undecided sends its latest messages again.
 */
export const DIRECT_QUEUE_MESSAGES_MAX = 4_096;
export const DIRECT_QUEUE_BYTES_MAX = 8 * MIB;

// Gossip

/**
 * The gossip library frames no more than 4 MiB. Larger blocks are not gossiped: nodes that need one request it by id.
 */
export const GOSSIP_FRAME_BYTES_MAX = 4 * MIB;
/** The largest gossiped message. The rest of the frame is for its envelope. */
export const GOSSIP_MESSAGE_BYTES_MAX = GOSSIP_FRAME_BYTES_MAX - 1 * KIB;
/** All of a gossip frame but the data of its first message. Without it, decoding one frame takes up to 0.3 s. */
export const GOSSIP_ENVELOPE_BYTES_MAX = 4 * KIB;
/** Subscriptions, messages and control entries in one gossip frame. The library's own limits are in the thousands. */
export const GOSSIP_FRAME_ENTRIES_MAX = 64;
/**
 * Gossip frames and the messages in them, new or not, from one peer per second, and the burst. Without it, a megabyte
 * of empty frames occupies this node for seconds.
 */
export const GOSSIP_ITEMS_PER_SECOND_MAX = 5_000;
export const GOSSIP_ITEMS_BURST_MAX = 10_000;
/** Memory for one peer's subscriptions: a few topics, each charged its name and one KiB. */
export const GOSSIP_SUBSCRIPTION_BYTES_MAX = 16 * KIB;
/**
 * How long a message is remembered as seen. With the rate at which messages are relayed it bounds the memory that
 * peers can make this node use.
 */
export const GOSSIP_SEEN_MS = 30_000;
/**
 * How long batches and blocks wait before they are relayed. Meanwhile peers that have received a message announce it
 * (IDONTWANT, for messages of the size below), and are not sent it again. Without the delay every node of a full mesh
 * sends everything to all others, at the very moment when votes are due.
 */
export const GOSSIP_RELAY_DELAY_MS = 50;
export const GOSSIP_IDONTWANT_BYTES_MIN = 512;
/**
 * Peers that a message is relayed to, and nodes of validators that get it as well. A network up to this size is one
 * full mesh. The gossip library adds peers below the minimum and drops some above the maximum.
 */
export const GOSSIP_MESH = 8;
export const GOSSIP_MESH_MIN = 6;
export const GOSSIP_MESH_MAX = 12;

// Requests

/**
 * Requests served at a time: for one peer, and for all peers together. Above the latter, each peer still gets one, and
 * each member its share. Without it, serving block sync starves consensus.
 */
export const REQUESTS_PER_PEER_MAX = 8;
export const REQUESTS_MAX = 16;
/** All frames of one response together, except for chunks. Without it, a peer could answer a request without end. */
export const RESPONSE_BYTES_MAX = 2 * NETWORK_MESSAGE_BYTES_MAX;

// Block sync

/** A response of blocks or headers ends when it has reached this size. A single block may exceed it. */
export const SYNC_RANGE_BYTES = 2 * MIB;
/**
 * The size at which such a response ends instead, as long as handing it to the stream has taken less than this time.
 * Each request costs two round trips in which nothing arrives, so responses on a fast link must be long. On a slow one
 * they must be short, or the peer takes them for stalled and asks others, too.
 */
export const SYNC_RANGE_BYTES_MAX = 8 * MIB;
export const SYNC_RANGE_MS = 1_500;
/**
 * Blocks in one range request. Without it, a response could consist of any number of small blocks. Each request costs
 * two round trips, so even the smallest blocks should take much longer than that to execute.
 */
export const SYNC_RANGE_BLOCKS_MAX = 4_096;
/** The bodies of recent blocks that one request asks for during the download of a snapshot. */
export const SNAPSHOT_BODIES_MAX = 512;
/**
 * Blocks returned for a request by the id of the highest, in one message of {@link SYNC_RANGE_BYTES} or one longer
 * block. Without it, a response would evict the blocks that are being executed.
 */
export const SYNC_BRANCH_BLOCKS_MAX = 32;

// Snapshots

/**
 * Sizes of a snapshot's chunks. The first one that results in few enough chunks is used: 512 KB for a state of up to 2
 * GB. Verifying such a chunk takes some ten milliseconds. With chosen keys, a member can make a state of 1 GB need the
 * last.
 */
export const SNAPSHOT_CHUNK_BYTES = [512 * KIB, 2 * MIB, 8 * MIB, 64 * MIB] as const;
/**
 * Entries of one chunk. No honest one has more, as it is cut to fit into {@link SNAPSHOT_LEAF_BYTES_MAX} with the
 * longest keys. Without it, a chunk of empty entries takes a hundred times its size in memory.
 */
export const SNAPSHOT_CHUNK_ENTRIES_MAX = 2 ** 17;
/** Largest message that carries entries of a chunk. Only a single entry that is larger makes a message exceed it. */
export const SNAPSHOT_FRAME_BYTES = 4 * MIB;
/**
 * From this age on, a snapshot is deleted unless it is being read. The next request creates a new one. Must be longer
 * than {@link SNAPSHOT_PAUSE_MS_MAX}: a node whose search ended before a large snapshot was ready searches again then.
 */
export const SNAPSHOT_AGE_MS = 1_200_000;
/**
 * The age at which a snapshot is replaced even while it is read. Without it, a peer could keep a node on one for ever.
 */
export const SNAPSHOT_AGE_MS_MAX = 3_600_000;
/** How long block sync pauses because a peer claims to be far ahead. Short, as nothing proves the claim yet. */
export const SNAPSHOT_CLAIM_PAUSE_MS = 2_000;
/**
 * How long block sync pauses while a snapshot is fetched. Without it, peers that trickle one keep this node behind. A
 * search that found nothing is repeated after the same time.
 */
export const SNAPSHOT_PAUSE_MS_MAX = 600_000;
/** A response of chunks has at most this size, or a single chunk. */
export const SNAPSHOT_RESPONSE_BYTES_MAX = 8 * MIB;
/** The longest values of the state are the journals of supply events: 4 MiB, and the lengths of their parts. */
export const JOURNAL_BYTES_MAX = 5 * MIB;
/** A chunk has at least a whole leaf, and a member can choose events whose journals all fall into the same. */
export const SNAPSHOT_LEAF_BYTES_MAX = LEAF_ENTRIES_MAX * JOURNAL_BYTES_MAX;
/** Concurrent chunk requests to one peer. They must leave some of its {@link REQUESTS_PER_PEER_MAX} for blocks. */
export const SNAPSHOT_FETCHES = 4;
/** Headers in one message. Verifying more of them at a time would block the event loop. */
export const SNAPSHOT_HEADERS_PER_FRAME = 256;

// Transaction batches

/**
 * Transactions are sent to other nodes in batches of about this size, or after a pause. The rest of a frame of 64 KiB
 * is for their lengths. A batch that does not fit into one is copied to split it, and again to join it.
 */
export const BATCH_BYTES = 62 * KIB;
/** Transactions in one batch. Without it, a batch of tiny transactions would take long to handle. */
export const BATCH_TRANSACTIONS_MAX = 2_000;
/** The largest batch that is accepted. A batch exceeds {@link BATCH_BYTES} only if it is one larger transaction. */
export const BATCH_BYTES_MAX = 512 * KIB;

// Blocks that are not final

/** Blocks above the final height that this node requested, built or voted on. Without it, failed views fill memory. */
export const HELD_BLOCKS_MAX = 64;
/**
 * Blocks that one peer sent unrequested. The nodes of one validator count as one peer, and so do all other nodes of one
 * member. Without it, a member fills the memory with blocks that nobody proposed.
 */
export const UNSOLICITED_BLOCKS_PER_PEER_MAX = 4;
/**
 * Share of a node's time for one member's transactions that take long for their size, while others wait. Without it, a
 * member that repeats such transactions takes most of every node's time from them.
 */
export const MEMBER_EXECUTION_SHARE = 1 / 10;
/**
 * How long a proposal's body is awaited before it is requested: at least the first time, and up to the second while its
 * transactions keep arriving. Gossip delivers most bodies; without it, a busy node requests what is already on its way.
 */
export const BODY_WAIT_MS = 100;
export const BODY_WAIT_MS_MAX = 500;
/** Attempts to fetch a body that no peer has. By then the view has ended, and the next one asks for its own. */
export const BODY_FETCHES_MAX = 5;
/**
 * Heartbeats without a block after which a network counts as stalled. An idle network makes one block per heartbeat, so
 * that fewer would prove nothing.
 */
export const STALL_HEARTBEATS = 3;
/** How soon the validation of a block is retried after the verifier was full. */
export const VERDICT_RETRY_MS = 20;
/**
 * How far above the head an unrequested block is examined. Without it, peers fill the memory with blocks of the far
 * future. A validator that has paused for a few blocks then has them all, and need not wait for the last one.
 */
export const UNSOLICITED_HEIGHTS_MAX = 4;
/** How far above the head a block is stored unexamined. Without it, those of peers that have left stay for ever. */
export const DEFERRED_HEIGHTS_MAX = 128;

// Clients

/** Calls that wait for a transaction or a block to become final. Without it, waiting clients fill the memory. */
export const WAITERS_MAX = 20_000;

assert(
  HANDSHAKES_WAITING_MAX + HANDSHAKES_PER_SECOND_MAX * (HANDSHAKE_TIMEOUT_MS / 1_000 + 1) < CONNECTIONS_PENDING_MAX,
  'silent sockets could take all places for handshakes',
);
assert(STREAM_WINDOW_BYTES <= STREAM_WINDOW_BYTES_MAX, 'a stream would start with more than its largest window');
assert(STREAM_WINDOW_BYTES_MAX <= STREAM_READ_BYTES_MAX, 'an honest sender would overrun the read buffer');
assert(NETWORK_MESSAGE_BYTES_MAX * 2 <= STREAM_WRITE_BYTES_MAX, 'two blocks in a row would disconnect an honest peer');
assert(
  (REQUESTS_PER_PEER_MAX + 4) * STREAM_WINDOW_BYTES_MAX < CONNECTION_WRITE_BYTES_MAX,
  'responses, direct channels and gossip in transit to a slow peer would disconnect it',
);
assert(DIRECT_MESSAGE_BYTES_MAX <= DIRECT_QUEUE_BYTES_MAX, 'the largest direct message would not fit into the queue');
assert(SYNC_RANGE_BYTES_MAX + NETWORK_MESSAGE_BYTES_MAX <= RESPONSE_BYTES_MAX, 'an honest range response would be cut');
assert(
  2 * SNAPSHOT_FRAME_BYTES <= NETWORK_MESSAGE_BYTES_MAX,
  'a chunk of large values would not fit into its messages',
);
assert(2 * SYNC_BRANCH_BLOCKS_MAX <= HELD_BLOCKS_MAX, 'fetched blocks would evict those being executed');
assert(SNAPSHOT_PAUSE_MS_MAX < SNAPSHOT_AGE_MS, 'a large snapshot would be deleted before anybody asks for it again');
assert(SNAPSHOT_RESPONSE_BYTES_MAX < SNAPSHOT_LEAF_BYTES_MAX, 'an honest response of chunks would be cut');
assert(
  SNAPSHOT_LEAF_BYTES_MAX <= SNAPSHOT_CHUNK_ENTRIES_MAX * STATE_KEY_BYTES_MAX,
  'an honest chunk would have too many entries',
);
assert(SNAPSHOT_FETCHES < REQUESTS_PER_PEER_MAX, 'fetching a snapshot would leave no request for blocks');
assert(
  2 * VALIDATORS_MAX <= CONNECTIONS_MAX,
  'the places reserved for validators and their members would not all exist',
);
assert(REQUESTS_PER_PEER_MAX + 8 <= STREAMS_INBOUND_MAX, 'requests would take the streams of votes and gossip');
assert(GOSSIP_MESH_MIN <= GOSSIP_MESH && GOSSIP_MESH <= GOSSIP_MESH_MAX, 'gossip mesh limits are out of order');
assert(BATCH_BYTES < BATCH_BYTES_MAX && BATCH_BYTES_MAX < NETWORK_MESSAGE_BYTES_MAX, 'batch sizes are out of order');
