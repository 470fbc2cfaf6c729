/** Random requests of etcd's JSON API, on few keys so that they meet. Some are invalid. */
import type { Random } from '../../../../../support/random.ts';

export type Call = readonly [route: string, body: object];

const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');

/** With those of the locks at most twelve, up to which etcd's sort keeps the order of equal items. */
const KEYS = ['\0', 'a', 'a/', 'a/1', 'a/2', 'a0', 'b', '\xff'].map(base64);
const VALUES = ['', '0', 'x', 'y', '\0\xff'].map(base64);
const LEASES = ['1', '2', '9007199254740993'];

export class EtcdRequests {
  /** The latest that an answer has named. */
  revision = 1;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): Call {
    const { below, pick, oneIn } = this.#random;
    const choice = below(100);
    if (choice < 20) return ['kv/put', this.#put(true)];
    if (choice < 40) return ['kv/range', this.#range()];
    if (choice < 45) return ['kv/deleterange', this.#deletion()];
    if (choice < 80) return ['kv/txn', this.#txn(oneIn(2) ? 2 : null)];
    if (choice < 82) return ['kv/compaction', { revision: this.#revision(), physical: true }];
    const ID = pick(LEASES);
    if (choice < 88) return ['lease/grant', { ID, TTL: oneIn(10) ? '9000000001' : 3_600 + below(3) }];
    if (choice < 94)
      return pick<Call>([
        ['lease/revoke', { ID }],
        ['lease/timetolive', { ID, keys: oneIn(2) }],
        ['lease/keepalive', { ID }],
        ['lease/leases', {}],
        ['auth/authenticate', { name: 'root', password: 'password' }],
      ]);
    return this.#election(ID);
  }

  watch(): object {
    const { pick, oneIn, list } = this.#random;
    return {
      ...this.#keys(),
      start_revision: oneIn(3) ? 0 : oneIn(20) ? -1 : Math.min(this.#revision(), this.revision),
      prev_kv: !oneIn(3),
      filters: oneIn(3) ? list(2, () => pick([0, 1])) : [],
    };
  }

  /** Each lease has an election of its own, so that no request waits. */
  #election(lease: string): Call {
    const { pick } = this.#random;
    const [name, value] = [base64(`e${lease}`), pick(VALUES)];
    const key = base64(`e${lease}/${BigInt(lease).toString(16)}`);
    const leader = { name, key, lease, rev: this.#revision() };
    return pick<Call>([
      ['election/campaign', { name, lease, value }],
      ['election/campaign', { name, lease, value }],
      ['election/proclaim', { leader, value }],
      ['election/resign', { leader }],
      ['election/leader', { name }],
      ['lock/lock', { name, lease }],
      ['lock/unlock', { key }],
    ]);
  }

  #revision(): number {
    const { below, oneIn } = this.#random;
    return Math.max(1, this.revision + 1 - below(oneIn(4) ? 40 : 8));
  }

  #key(): string {
    return this.#random.oneIn(150) ? '' : this.#random.pick(KEYS);
  }

  #keys(): object {
    const { pick, oneIn } = this.#random;
    return { key: this.#key(), range_end: oneIn(2) ? '' : pick([...KEYS, KEYS[0]!, KEYS[0]!]) };
  }

  #lease(): string {
    return this.#random.oneIn(4) ? this.#random.pick(LEASES) : '0';
  }

  #put(mayIgnore: boolean): object {
    const { pick, oneIn } = this.#random;
    const [ignore_value, ignore_lease] = [mayIgnore && oneIn(8), mayIgnore && oneIn(8)];
    const value = ignore_value && !oneIn(5) ? '' : pick(VALUES);
    return { key: this.#key(), value, lease: this.#lease(), prev_kv: oneIn(2), ignore_value, ignore_lease };
  }

  #deletion(): object {
    return { ...this.#keys(), prev_kv: this.#random.oneIn(2) };
  }

  #range(): object {
    const { below, oneIn } = this.#random;
    const sometimes = (): number => (oneIn(8) ? this.#revision() : 0);
    return {
      ...(oneIn(3) ? { key: KEYS[0], range_end: KEYS[0] } : this.#keys()),
      limit: oneIn(2) ? below(5) - 1 : 0,
      revision: oneIn(3) ? this.#revision() : 0,
      sort_order: oneIn(2) ? below(3) : 0,
      sort_target: oneIn(2) ? below(oneIn(30) ? 7 : 5) : 0,
      serializable: oneIn(3),
      keys_only: oneIn(5),
      count_only: oneIn(8),
      min_mod_revision: sometimes(),
      max_mod_revision: sometimes(),
      min_create_revision: sometimes(),
      max_create_revision: sometimes(),
    };
  }

  #comparison(): object {
    const { below, pick, oneIn } = this.#random;
    const number = oneIn(2) ? below(4) - 1 : this.#revision();
    const operand = pick([
      { target: 'VERSION', version: below(5) - 1 },
      { target: 'CREATE', create_revision: number },
      { target: 'MOD', mod_revision: number },
      { target: 'VALUE', value: pick(VALUES) },
      { target: 'LEASE', lease: this.#lease() },
    ]);
    return { ...(oneIn(4) ? this.#keys() : { key: this.#key() }), result: below(4), ...operand };
  }

  /**
   * With a depth of null it has no deletions, and its puts may keep a value or lease: etcd panics if such a put finds
   * its key deleted by an earlier step.
   */
  #txn(depth: number | null): object {
    const { pick, list } = this.#random;
    const steps = [() => ({ request_range: this.#range() }), () => ({ request_put: this.#put(depth === null) })];
    const deletion = () => ({ request_delete_range: this.#deletion() });
    const nested = () => ({ request_txn: this.#txn(depth! - 1) });
    const kinds = [...steps, ...(depth === null ? [] : [deletion]), ...(depth ? [nested] : [])];
    const step = (): object => pick<() => object>(kinds)();
    return { compare: list(2, () => this.#comparison()), success: list(4, step), failure: list(3, step) };
  }
}
