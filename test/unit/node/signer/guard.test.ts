/** A hacked node against the guard of a signer whose disk fails and which crashes at any moment. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { publicKeyOf, verify } from '#crypto';
import { asExternalKey } from '../../../../client/wallet/signing-key.ts';
import { type Message, signed } from '../../../../consensus/bft/messages.ts';
import type { Write } from '../../../../consensus/core.ts';
import { noveltyOf } from '../../../../consensus/votes.ts';
import type { SecretKey } from '../../../../ledger/crypto/port.ts';
import { declarationBody } from '../../../../ledger/system/validators/declare-ready.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { BlockId, ChainId, PublicKey } from '../../../../ledger/types/ids.ts';
import type { TransactionBody } from '../../../../ledger/types/transaction.ts';
import { createGuard } from '../../../../node/signer/guard.ts';
import { declarationRequest, signedBytesOf } from '../../../../node/signer/wire.ts';
import { CHAIN, QUIET } from './fixtures.ts';

const key: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(9) };
const self = publicKeyOf(key);

/** A write fails for ever, like in the log of a node. What had been written then may be on the disk or not. */
function failingDisk() {
  let durable: ReadonlyMap<string, Bytes> = new Map();
  return {
    /** Starts the signer. `failsAt`: how many writes succeed; `keepsLast`: whether the failed one is on the disk. */
    start(failsAt: number, keepsLast: boolean) {
      let writes = 0;
      async function persist(written: readonly Write[]): Promise<void> {
        const isFailed = writes++ >= failsAt;
        if (!isFailed || (keepsLast && writes === failsAt + 1))
          durable = new Map(written.map(each => [each.key, each.value!]));
        if (isFailed) throw new Error('the disk is full');
      }
      return createGuard({
        chainId: CHAIN,
        key: asExternalKey(key),
        log: QUIET,
        store: { recovered: { records: durable }, persist, keyUse: () => 'unknown' },
      });
    },
  };
}

const block = fc.constantFrom('a', 'b').map(letter => letter.repeat(64) as BlockId);
const place = { height: fc.integer({ min: 1, max: 2 }), view: fc.integer({ min: 0, max: 3 }) };
const prepared = fc.option(fc.record({ view: fc.integer({ min: 0, max: 2 }), block, signatures: fc.constant([]) }));
const statement = fc.oneof(
  { weight: 3, arbitrary: fc.record({ type: fc.constantFrom('proposal', 'prepare', 'commit'), ...place, block }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('round-change'), ...place, prepared }) },
) as fc.Arbitrary<Extract<Message, { view: number }>>;
/** What the node asks between two crashes. It asks for everything twice, because the first answer may be lost. */
const run = fc.record({ failsAt: fc.nat({ max: 6 }), keepsLast: fc.boolean(), asked: fc.array(statement) });

it('never signs two statements that contradict each other, nor conceals a commit', async () => {
  const check = fc.property(fc.array(run, { maxLength: 8 }), async runs => {
    const disk = failingDisk();
    const signatures: { message: Extract<Message, { view: number }>; signed: Bytes; signature: Bytes }[] = [];
    for (const { failsAt, keepsLast, asked } of runs) {
      const guard = disk.start(failsAt, keepsLast);
      for (const message of asked.flatMap(each => [each, each])) {
        const payload = signed(CHAIN, message);
        const signature = (await guard(payload).catch(() => null))?.subarray(5);
        if (signature?.length === 64 && verify(self, payload, signature))
          signatures.push({ message, signed: payload, signature });
      }
    }
    for (const { message, ...first } of signatures) {
      const latest = new Map([[self, { ...first, view: message.view }]]);
      for (const { message: other, ...second } of signatures) {
        if (other.height !== message.height) continue;
        if (other.type === message.type)
          expect(noveltyOf(latest, self, { ...second, view: other.view })).not.toBe('conflict');
        if (message.type !== 'commit' || other.type !== 'round-change' || other.view <= message.view) continue;
        expect(other.prepared?.view ?? -1).toBeGreaterThanOrEqual(message.view);
        if (other.prepared!.view === message.view) expect(other.prepared!.block).toBe(message.block);
      }
    }
  });
  await fc.assert(check, { numRuns: 300 });
});

it("signs a transaction only if it does nothing but declare its own validator's readiness", async () => {
  const guard = failingDisk().start(0, false);
  const isSigned = async (body: TransactionBody) => {
    const signature = (await guard(declarationRequest(body))).subarray(5);
    return signature.length === 64 && verify(self, signedBytesOf(body), signature);
  };
  const declaring = (validator: PublicKey) =>
    declarationBody(CHAIN, 1, { validator, subject: 'ab'.repeat(32), height: 1 });
  const own = declaring(self);
  const other = declaring(publicKeyOf({ ...key, secret: new Uint8Array(32) }));
  const bodies = [
    own,
    other,
    { ...own, sender: other.sender },
    { ...own, chainId: 'other' as ChainId },
    { ...own, operations: [...own.operations, ...own.operations] },
    { ...own, operations: [{ ...own.operations[0]!, kind: 'tokens.transfer' }] },
  ];
  expect(await Promise.all(bodies.map(isSigned))).toEqual([true, false, false, false, false, false]);
});
