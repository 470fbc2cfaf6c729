/**
 * SHA-256 (FIPS 180-4) of many short messages, four at a time. Every node builds three Merkle trees over the
 * transactions of each block and hashes the keys and values that it writes, and for so few bytes calling OpenSSL takes
 * longer than hashing. The work is done by a WebAssembly function that this file generates. Each of its vectors holds
 * the same word of four messages. `portable.ts` is the simple version, which the tests compare this one with.
 */
import type { Bytes } from '../../types/bytes.ts';
import type { Spans } from '../port.ts';
import { type Code, compile, copyMemory, get, integer, joined, load, pick, set, store, vector, xor } from './wasm.ts';

const LANES = 4;
const WORD_BYTES = 4;
const BLOCK_WORDS = 16;
const BLOCK_BYTES = BLOCK_WORDS * WORD_BYTES;
const STATE_WORDS = 8;
const DIGEST_BYTES = STATE_WORDS * WORD_BYTES;
const ROUNDS = 64;
/**
 * Padding after a message: a byte with the bit that ends it, zeros, and the length in bits. The upper half of the
 * length is always zero here.
 */
const END_BYTE = 0x80;
const PADDING_BYTES_MIN = 9;

const isPrime = (value: number): boolean => {
  for (let by = 2; by * by <= value; by++) if (value % by === 0) return false;
  return true;
};
const PRIMES: number[] = [];
for (let value = 2; PRIMES.length < ROUNDS; value++) if (isPrime(value)) PRIMES.push(value);

/** The first 32 bits of the fractional part. */
const fraction = (value: number): number => Math.floor((value % 1) * 2 ** 32);
/** §5.3.3 and §4.2.2: from the square roots of the first 8 primes, and the cube roots of the first 64. */
const INITIAL = PRIMES.slice(0, STATE_WORDS).map(prime => fraction(Math.sqrt(prime)));
const CONSTANTS = PRIMES.map(prime => fraction(Math.cbrt(prime)));

// Memory layout of the function, in bytes.

const PAGE_BYTES = 64 * 1024;
/** One word of each message. */
const VECTOR_BYTES = WORD_BYTES * LANES;
const STATE_AT = 0;
const STATE_BYTES = STATE_WORDS * VECTOR_BYTES;
const INITIAL_AT = STATE_AT + STATE_BYTES;
const CONSTANTS_AT = INITIAL_AT + STATE_BYTES;
const MESSAGES_AT = CONSTANTS_AT + ROUNDS * VECTOR_BYTES;
/**
 * Room for one message with prefix and padding. Longer messages are hashed one by one, because OpenSSL is as fast for
 * them.
 */
const MESSAGE_BYTES_MAX = 16 * BLOCK_BYTES;
/** Source data is copied here first, because copying within one memory needs no view of each message. */
const SOURCE_AT = PAGE_BYTES;
const SOURCE_BYTES = PAGE_BYTES;

const or = joined(vector('v128.or'));
const add = joined(vector('i32x4.add'));
const shiftLeft = (value: Code, by: number): Code => [value, integer(by), vector('i32x4.shl')];
const shiftRight = (value: Code, by: number): Code => [value, integer(by), vector('i32x4.shr_u')];
const rotations = (value: Code, ...by: readonly number[]): Code[] =>
  by.map(bits => or(shiftRight(value, bits), shiftLeft(value, 32 - bits)));
/** Takes the bits of `ones` where `mask` has ones, and those of `zeros` where it has zeros. */
const select = (ones: Code, zeros: Code, mask: Code): Code => [ones, zeros, mask, vector('v128.bitselect')];
const IN_ORDER = [0, 1, 2, 3];
const REVERSED = [3, 2, 1, 0];

/** Locals of the function: its parameter, then vectors. */
const BLOCK_AT = 0;
const STATE = 1;
const WORDS = 9;
const SUM = 25;
const PAIRS = 26;
const VECTORS = 29;

/**
 * Loads four words of each message, from `word` on, and transposes them to four vectors with one word of each message.
 * Converts them from big-endian.
 */
function transposed(word: number): Code {
  const ofMessage = (lane: number): Code =>
    load(MESSAGES_AT + lane * MESSAGE_BYTES_MAX + word * WORD_BYTES, get(BLOCK_AT));
  const ofFirst = ofMessage(0);
  const ofSecond = ofMessage(1);
  const ofThird = ofMessage(2);
  const ofFourth = ofMessage(3);
  const left = get(PAIRS);
  const right = get(PAIRS + 1);
  const leftAfter = get(PAIRS + 2);
  const rightAfter = get(PAIRS + 3);
  return [
    set(PAIRS, pick(ofFirst, ofSecond, REVERSED, 0, 4, 1, 5)),
    set(PAIRS + 1, pick(ofThird, ofFourth, REVERSED, 0, 4, 1, 5)),
    set(PAIRS + 2, pick(ofFirst, ofSecond, REVERSED, 2, 6, 3, 7)),
    set(PAIRS + 3, pick(ofThird, ofFourth, REVERSED, 2, 6, 3, 7)),
    set(WORDS + word, pick(left, right, IN_ORDER, 0, 1, 4, 5)),
    set(WORDS + word + 1, pick(left, right, IN_ORDER, 2, 3, 6, 7)),
    set(WORDS + word + 2, pick(leftAfter, rightAfter, IN_ORDER, 0, 1, 4, 5)),
    set(WORDS + word + 3, pick(leftAfter, rightAfter, IN_ORDER, 2, 3, 6, 7)),
  ];
}

/** §6.2.2 for one block of each message. Updates the state in memory. */
function compression(): Code {
  const code: Code[] = [];
  const put = (more: Code): void => void code.push(more);
  const wordOf = (round: number): number => WORDS + (round % BLOCK_WORDS);
  for (let i = 0; i < STATE_WORDS; i++) put(set(STATE + i, load(STATE_AT + i * VECTOR_BYTES)));
  for (let i = 0; i < BLOCK_WORDS; i += LANES) put(transposed(i));
  /** The locals for a to h in the standard. Instead of moving values, each round permutes these locals. */
  let state = Array.from({ length: STATE_WORDS }, (_, i) => STATE + i);
  for (let round = 0; round < ROUNDS; round++) {
    const [a, b, c, d, e, f, g, h] = state.map(get) as [Code, Code, Code, Code, Code, Code, Code, Code];
    const word = get(wordOf(round));
    if (round >= BLOCK_WORDS) {
      const wordBefore15 = get(wordOf(round - 15));
      const wordBefore2 = get(wordOf(round - 2));
      const sigma0 = xor(shiftRight(wordBefore15, 3), ...rotations(wordBefore15, 7, 18));
      const sigma1 = xor(shiftRight(wordBefore2, 10), ...rotations(wordBefore2, 17, 19));
      put(set(wordOf(round), add(word, sigma0, get(wordOf(round - 7)), sigma1)));
    }
    const constant = load(CONSTANTS_AT + round * VECTOR_BYTES);
    put(set(SUM, add(h, xor(...rotations(e, 6, 11, 25)), select(f, g, e), constant, word)));
    put(set(state[3]!, add(d, get(SUM))));
    put(set(state[7]!, add(get(SUM), xor(...rotations(a, 2, 13, 22)), select(c, b, xor(a, b)))));
    state = [state[7]!, ...state.slice(0, 7)];
  }
  for (const [i, local] of state.entries())
    put(store(STATE_AT + i * VECTOR_BYTES, add(load(STATE_AT + i * VECTOR_BYTES), get(local))));
  return code;
}

interface Compressor {
  readonly heap: Uint8Array;
  readonly state: Uint32Array;
  /** Processes one block of each message, at this offset in the messages. */
  compress(at: number): void;
  /** Copies within `heap`, in a fraction of the time of its `copyWithin`. */
  copy(to: number, from: number, count: number): void;
}

const inEachLane = (words: readonly number[]): number[] => words.flatMap(word => new Array<number>(LANES).fill(word));

function createCompressor(): Compressor {
  const { memory, run } = compile(
    [
      { name: 'compress', parameters: 1, vectors: VECTORS, code: compression() },
      { name: 'copy', parameters: 3, vectors: 0, code: copyMemory(get(0), get(1), get(2)) },
    ],
    SOURCE_AT + SOURCE_BYTES,
  );
  new Uint32Array(memory, INITIAL_AT).set(inEachLane(INITIAL));
  new Uint32Array(memory, CONSTANTS_AT).set(inEachLane(CONSTANTS));
  const state = new Uint32Array(memory, STATE_AT, LANES * STATE_WORDS);
  return { heap: new Uint8Array(memory), state, compress: run.compress, copy: run.copy };
}

/** Created when the first tree is hashed. Most commands never need it. */
let compressor: Compressor | null = null;

const blocksOf = (length: number): number => Math.ceil((length + PADDING_BYTES_MIN) / BLOCK_BYTES);

/** Hashes messages of one array with a common prefix. */
class Lanes {
  readonly #compressor: Compressor;
  readonly #prefix: Bytes;
  readonly #bytes: Bytes;
  /** The part of `#bytes` that is in the WebAssembly memory. */
  #start = 0;
  #end = 0;
  /**
   * Length of the message in each lane, including the prefix. Prefix and padding are only written again when it
   * changes.
   */
  readonly #lengths = new Array<number>(LANES).fill(-1);
  /** Number of blocks of the message in each lane. */
  readonly #blocks = new Array<number>(LANES).fill(0);
  #blocksMax = 0;

  constructor(compressor: Compressor, prefix: Bytes, bytes: Bytes) {
    this.#compressor = compressor;
    this.#prefix = prefix;
    this.#bytes = bytes;
  }

  /** Puts a message into a lane. Returns false if it is too long. */
  setMessage(lane: number, from: number, to: number): boolean {
    const { heap, copy } = this.#compressor;
    const length = this.#prefix.length + to - from;
    if (length + PADDING_BYTES_MIN > MESSAGE_BYTES_MAX) return false;
    if (from < this.#start || to > this.#end) {
      this.#start = from;
      this.#end = Math.min(from + SOURCE_BYTES, this.#bytes.length);
      heap.set(this.#bytes.subarray(this.#start, this.#end), SOURCE_AT);
    }
    if (this.#lengths[lane] !== length) this.#frame(lane, length);
    const at = MESSAGES_AT + lane * MESSAGE_BYTES_MAX + this.#prefix.length;
    copy(at, SOURCE_AT + from - this.#start, to - from);
    const blocks = blocksOf(length);
    this.#blocks[lane] = blocks;
    if (blocks > this.#blocksMax) this.#blocksMax = blocks;
    return true;
  }

  /** Writes the prefix and the padding of a message of this length. */
  #frame(lane: number, length: number): void {
    const { heap } = this.#compressor;
    this.#lengths[lane] = length;
    const at = MESSAGES_AT + lane * MESSAGE_BYTES_MAX;
    const end = at + blocksOf(length) * BLOCK_BYTES;
    heap.set(this.#prefix, at);
    heap.fill(0, at + length, end);
    heap[at + length] = END_BYTE;
    heap[end - 2] = (8 * length) >>> 8;
    heap[end - 1] = 8 * length;
  }

  /** Hashes the messages in all lanes, and writes the digest of lane i to position `first + i`. */
  hashInto(digests: DataView, first: number): void {
    const { state, compress, copy } = this.#compressor;
    copy(STATE_AT, INITIAL_AT, STATE_BYTES);
    for (let block = 1; block <= this.#blocksMax; block++) {
      compress(BLOCK_BYTES * (block - 1));
      for (let lane = 0; lane < LANES; lane++) {
        if (this.#blocks[lane] !== block) continue;
        this.#blocks[lane] = 0;
        const at = DIGEST_BYTES * (first + lane);
        for (let i = 0; i < STATE_WORDS; i++) digests.setUint32(at + WORD_BYTES * i, state[LANES * i + lane]!);
      }
    }
    this.#blocksMax = 0;
  }
}

/** Implements {@link Crypto.sha256Each}. Uses `sha256` for messages that are too long. */
export function sha256Simd(
  prefix: Bytes,
  bytes: Bytes,
  spans: Spans,
  sha256: (...parts: readonly Bytes[]) => Bytes,
): Bytes {
  const count = spans.length / 2;
  const digests = new Uint8Array(DIGEST_BYTES * count);
  const view = new DataView(digests.buffer);
  compressor ??= createCompressor();
  const lanes = new Lanes(compressor, prefix, bytes);
  for (let first = 0; first < count; first += LANES) {
    for (let i = first; i < first + LANES && i < count; i++) {
      const from = spans[2 * i]!;
      const to = spans[2 * i + 1]!;
      if (!lanes.setMessage(i - first, from, to))
        digests.set(sha256(prefix, bytes.subarray(from, to)), DIGEST_BYTES * i);
    }
    lanes.hashInto(view, first);
  }
  return digests;
}
