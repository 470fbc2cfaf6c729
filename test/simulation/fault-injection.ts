/**
 * Decides which faults are injected. Each fault has a name made of its kind, time and place. Whether it is injected
 * depends only on these and on the seed, so that leaving one out does not change the others. Shrinking a failing run
 * relies on this.
 */
import { below, type Rng, rng } from '../../consensus/rng.ts';

const FIRST_FAULTS = [
  ...(['loss', 'duplicate', 'slow packet', 'late replay'] as const),
  ...(['partition', 'one-way partition', 'clogged link', 'slow link'] as const),
  ...(['crash', 'crash loop', 'power cut', 'pause', 'wiped disk'] as const),
  ...(['disk error', 'disk full', 'unacknowledged write', 'torn write', 'flipped bit', 'damaged log'] as const),
  ...(['clock jump', 'clock drift', 'liar', 'twins', 'withheld packet', 'lying peer', 'forged block'] as const),
  ...(['equivocation', 'selective sending', 'invalid justification'] as const),
] as const;
/** New faults go to the end of this list, so that the seeds in tests and documents keep their meaning. */
const LATER_FAULTS = ['suspicion', 'wrong clock', 'lost disks', 'outage', 'late start', 'blackout'] as const;
export const FAULTS = [...FIRST_FAULTS, ...LATER_FAULTS] as const;
export type Fault = (typeof FAULTS)[number];

/**
 * All independent random streams: one for each fault, and some for decisions that are not faults. Their order is part
 * of the seeds.
 */
const STREAMS = [...FIRST_FAULTS, 'delay', 'restart', 'search', 'written', 'nonce', ...LATER_FAULTS] as const;
type Stream = (typeof STREAMS)[number];

const streamIndex: ReadonlyMap<Stream, number> = new Map(STREAMS.map((stream, i) => [stream, i]));

export interface FaultInjector {
  readonly seed: number;
  /** Virtual ms since the start. */
  now: number;
  /** For each stream and place: the time of the latest draw, and the number of earlier draws at the same time. */
  readonly drawn: Map<number, { at: number; count: number }>;
  /** Source of the details of the latest injected fault, see {@link drawExtent}. */
  extent: Rng;
  /** How often each kind of fault was injected. */
  readonly injectedCounts: Map<Fault, number>;
  /** The names of all injected faults, in order. */
  readonly injected: string[];
  /** If not null, only faults of these kinds or with these names are injected. */
  readonly allowed: ReadonlySet<string> | null;
}

/** Greater than any number of a place. A place is a slot, or a link between two slots. */
const PLACES_MAX = 4096;

export const newFaultInjector = (seed: number, allowed: ReadonlySet<string> | null = null): FaultInjector => ({
  seed,
  now: 0,
  drawn: new Map(),
  extent: rng(BigInt(seed)),
  injectedCounts: new Map(),
  injected: [],
  allowed,
});

/** The kind of a fault, given its name. */
export const faultOf = (name: string): string => name.slice(0, name.indexOf('@'));

/** Mixes a word into a hash, as the finaliser of Murmur3 does. */
function mix(hash: number, word: number): number {
  let mixed = Math.imul(hash ^ word, 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

/**
 * A number from 0 to 2^32 - 1. It depends on the seed, stream, time and place, and on the number of draws for these so
 * far.
 */
function drawAt(
  injector: FaultInjector,
  stream: Stream,
  place: number,
): { readonly value: number; readonly count: number } {
  const { seed, now, drawn } = injector;
  const key = streamIndex.get(stream)! * PLACES_MAX + place;
  let last = drawn.get(key);
  if (last === undefined) {
    last = { at: now, count: 0 };
    drawn.set(key, last);
  } else if (last.at === now) last.count++;
  else {
    last.at = now;
    last.count = 0;
  }
  const value = mix(mix(mix(mix(mix(0x9747b28c, seed), key), now), last.count), 1) >>> 0;
  return { value, count: last.count };
}

/** A random number from 0 to `bound` - 1, for decisions that are not faults. */
export const drawNumber = (injector: FaultInjector, stream: Stream, place: number, bound: number): number =>
  drawAt(injector, stream, place).value % bound;

/**
 * Decides, with probability `permille`, whether to inject a fault now at `place`: a slot, a link, or 0 for the whole
 * network.
 */
export function shouldInject(injector: FaultInjector, fault: Fault, permille: number, place: number): boolean {
  if (permille <= 0) return false;
  const { value, count } = drawAt(injector, fault, place);
  if (value % 1000 >= permille) return false;
  const name = `${fault}@${injector.now}:${place}${count === 0 ? '' : `.${count}`}`;
  const { allowed } = injector;
  if (allowed !== null && !allowed.has(name) && !allowed.has(fault)) return false;
  injector.injectedCounts.set(fault, (injector.injectedCounts.get(fault) ?? 0) + 1);
  injector.injected.push(name);
  injector.extent = rng(BigInt(value), streamIndex.get(fault)!);
  return true;
}

/** A random number from 0 to `bound` - 1 for a detail of the latest injected fault, such as its duration. */
export const drawExtent = ({ extent }: FaultInjector, bound: number): number => below(extent, bound);
