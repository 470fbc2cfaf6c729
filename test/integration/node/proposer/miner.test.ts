import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { sourceOf } from '../../../../ledger/build.ts';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import { DOUBLING, meetsTarget, targetOf } from '../../../../ledger/types/work/hardness.ts';
import { headerFault } from '../../../../ledger/types/work/header-rule.ts';
import { childSeal, encodeSeal, isSameButNonce } from '../../../../ledger/types/work/seal.ts';
import { createMiner, type Miner } from '../../../../node/proposer/miner.ts';
import { eventually } from '../../../support/wait-until.ts';
import { blockOn, genesis, PARAMS, POW_PARAMS } from '../../../unit/consensus/pow/harness.ts';
import { alice, bob, createTestLedger, key, op, transaction } from '../../../unit/ledger/fixtures.ts';

const IMPOSSIBLE = targetOf(150 * DOUBLING);
const EASY = targetOf(10 * DOUBLING);
/** A header as the engine passes it to the miner, with a nonce of zeros. */
const template: Header = blockOn(genesis).header;

let miner: Miner;
afterEach(() => miner.stop());

describe('the miner', () => {
  it('finds a nonce for a block that the engine accepts', async () => {
    miner = createMiner();
    const parent = { id: blockId(genesis.header), header: genesis.header };
    const seal = childSeal(parent.id, parent.header, POW_PARAMS);
    const header = { ...template, parent: parent.id, seal: encodeSeal(seal) };
    const mined = await miner.search('1/0', header, targetOf(seal.hardness));
    expect(mined!.id).toBe(blockId(mined!.header));
    expect(meetsTarget(mined!.id, seal.hardness)).toBe(true);
    expect(headerFault(POW_PARAMS, parent, mined!)).toBeNull();
    // Only the nonce has changed.
    expect(isSameButNonce(mined!.header.seal, header.seal)).toBe(true);
    expect({ ...mined!.header, seal: header.seal }).toEqual(header);
  });

  it('finds a nonce that leaves the execution result of the block unchanged', async () => {
    miner = createMiner();
    const { chain, start } = createTestLedger();
    const parent = { id: start.id, header: start.header };
    const { hardness, ...rest } = childSeal(parent.id, parent.header, POW_PARAMS);
    const seal = encodeSeal({ hardness, ...rest });
    const time = start.header.time + PARAMS.viewTimeoutMs;
    const payment = transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount: 5n })]);
    const draft = chain.build(sourceOf([payment]), { parent: parent.id, time, proposer: key(100), seal })!;
    const mined = await miner.search('1/0', draft.block.header, targetOf(hardness));
    expect(headerFault(POW_PARAMS, parent, mined!)).toBeNull();
    const verdict = chain.validate({ ...draft.block, ...mined! });
    expect(verdict.ok && verdict.value.header).toEqual(mined!.header);
    chain.adopt(mined!.id, 0);
    expect(chain.head.header.stateRoot).toBe(draft.block.header.stateRoot);
  });

  it('finds nonces in sequence with the expected number of hashes', async () => {
    miner = createMiner();
    const nonces: number[] = [];
    for (let i = 0; i < 40; i++) {
      const mined = await miner.search(`1/${i}`, { ...template, time: template.time + i }, EASY);
      const { buffer, byteOffset, length } = mined!.header.seal;
      nonces.push(new DataView(buffer, byteOffset + length - 4).getUint32(0));
    }
    const mean = nonces.reduce((sum, each) => sum + each, 0) / nonces.length;
    // The expected value is 1,024. The mean of 40 searches is outside these bounds only once in millions of runs.
    expect(mean).toBeGreaterThan(300);
    expect(mean).toBeLessThan(2_500);
  });

  it('cancels a search, and is ready for the next one', async () => {
    miner = createMiner();
    const hopeless = miner.search('1/0', template, IMPOSSIBLE);
    await sleep(50);
    miner.cancel('1/9');
    expect(await Promise.race([hopeless, sleep(20, 'searching')])).toBe('searching');
    miner.cancel('1/0');
    expect(await hopeless).toBeNull();
    // A miner that continued the previous search would never start this one.
    expect(await miner.search('1/1', template, EASY)).not.toBeNull();
  });

  it('replaces the current search with a new one', async () => {
    miner = createMiner();
    const first = miner.search('1/0', template, IMPOSSIBLE);
    const second = miner.search('1/1', template, EASY);
    expect(await first).toBeNull();
    expect(await second).not.toBeNull();
    // Cancelling a search that is complete has no effect.
    miner.cancel('1/1');
    expect(await miner.search('1/2', template, EASY)).not.toBeNull();
  });

  it('resolves all searches to null after stop', async () => {
    miner = createMiner();
    const search = miner.search('1/0', template, IMPOSSIBLE);
    await miner.stop();
    expect(await search).toBeNull();
    expect(await miner.search('1/1', template, EASY)).toBeNull();
  });

  it('does not block the event loop', async () => {
    miner = createMiner();
    const search = miner.search('1/0', template, IMPOSSIBLE);
    const otherThreadsMicroseconds = () => process.cpuUsage().user - process.threadCpuUsage().user;
    const before = otherThreadsMicroseconds();
    await eventually('another thread does the work', () => otherThreadsMicroseconds() - before > 500_000);
    miner.cancel('1/0');
    await search;
  });
});
