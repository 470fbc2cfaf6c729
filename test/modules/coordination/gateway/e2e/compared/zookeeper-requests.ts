/** Random requests of ZooKeeper's protocol, on few paths so that they meet. Many must fail. */
import { createHash } from 'node:crypto';
import { type Jute, juteList } from '../../../../../../modules/coordination/gateway/zookeeper/jute.ts';
import {
  END_OF_MULTI,
  OPCODES,
  type OpName,
} from '../../../../../../modules/coordination/gateway/zookeeper/protocol.ts';
import type { Random } from '../../../../../support/random.ts';

export type Call = readonly [op: OpName, ...body: Jute[]];

const PATHS = ['/a', '/a', '/a/b', '/a/b/c', '/a/é', '/ab', '/d', '/d/e'];
const SYSTEM_PATHS = ['/', '/zookeeper', '/zookeeper/config', '/zookeeper/config/x', '/zookeeper/x'];
/** They never get children, so no server removes them at a moment of its own. */
const CONTAINERS = ['/box', '/a/box'];
const USERS = ['u:p', 'v:q'];
const OPEN: Jute = [31, 'world', 'anyone'];
const [CONTAINER, WITH_TTL] = [4, 5];

const digestOf = (user: string): string => `${user[0]}:${createHash('sha1').update(user).digest('base64')}`;

export class ZooKeeperRequests {
  /** The latest nodes that were created with a sequence number. */
  readonly numbered: string[] = [];
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  next(): Call {
    const { below, pick, oneIn, list } = this.#random;
    const choice = below(100);
    const path = this.#path();
    if (choice < 35) return this.#write();
    if (choice < 48)
      return this.#many(
        'multi',
        list(4, () => (oneIn(5) ? ['check', this.#path(), this.#version()] : this.#write())),
      );
    // Other ACLs would soon lock everyone out of these for good.
    if (choice < 53)
      return ['setAcl', path, path === '/' || path === '/zookeeper' ? juteList([OPEN]) : this.#acl(), this.#version()];
    if (choice < 75) return [pick(['exists', 'getData', 'getChildren', 'getChildren2'] as const), path, oneIn(2)];
    if (choice < 83) return [pick(['getAcl', 'getAllChildrenNumber', 'getEphemerals', 'sync'] as const), path];
    if (choice < 86)
      return this.#many(
        'multiRead',
        list(3, () => [pick(['getData', 'getChildren'] as const), this.#path(), oneIn(3)]),
      );
    if (choice < 89) return ['addWatch', path, below(2)];
    if (choice < 96) return [pick(['checkWatches', 'removeWatches'] as const), path, 1 + below(5)];
    if (choice < 97)
      return [
        'setWatches2',
        pick([0n, 2n ** 40n]),
        ...Array.from({ length: 5 }, () => juteList(list(1, () => pick(PATHS)))),
      ];
    return choice < 99 ? ['auth', 0, 'digest', pick(USERS)] : ['closeSession'];
  }

  #many(op: OpName, steps: readonly Call[]): Call {
    return [op, ...steps.map(([name, ...body]) => [OPCODES[name], false, -1, body]), END_OF_MULTI];
  }

  #path(): string {
    const { pick, oneIn } = this.#random;
    if (oneIn(8)) return pick(SYSTEM_PATHS);
    return oneIn(4) ? pick([...CONTAINERS, ...this.numbered.slice(-3)]) : pick(PATHS);
  }

  #version(): number {
    return this.#random.oneIn(4) ? this.#random.below(4) - 2 : -1;
  }

  #acl(): Jute {
    const { pick, oneIn, list } = this.#random;
    if (!oneIn(3)) return juteList([OPEN]);
    const entry = (): Jute => [
      pick([31, 31, 30, 1, 17, 23, 0]),
      pick([
        ['world', 'anyone'],
        ['auth', ''],
        ['digest', digestOf(pick(USERS))],
        oneIn(2)
          ? ['world', 'anyone']
          : pick([
              ['digest', 'u'],
              ['world', 'x'],
              ['none', ''],
            ]),
      ]),
    ];
    // The first user can always clear up.
    return juteList(oneIn(20) ? [] : [[31, 'digest', digestOf(USERS[0]!)], ...list(2, entry)]);
  }

  #write(): Call {
    const { below, pick, oneIn } = this.#random;
    const data = pick([null, '', 'x', 'yy']);
    const choice = below(20);
    if (choice < 5) return ['delete', this.#path(), this.#version()];
    if (choice < 10) return ['setData', this.#path(), data, this.#version()];
    const path = pick(oneIn(8) ? SYSTEM_PATHS : PATHS);
    if (choice < 11) return ['createContainer', pick(CONTAINERS), data, this.#acl(), CONTAINER];
    if (choice < 12) return ['createTtl', path, data, this.#acl(), WITH_TTL + below(2), pick([0n, 3_600_000n])];
    return [pick(['create', 'create2'] as const), path, data, this.#acl(), oneIn(3) ? below(4) : 0];
  }
}
