/** Ethereum's state tests, through the machine and the state that the ledger uses. They are for the fork Cancun. */

import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createMPT } from '@ethereumjs/mpt';
import { RLP } from '@ethereumjs/rlp';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { describe, expect, it } from 'vitest';
import { bytesOf, hexOf } from '../../modules/evm/rules/addresses.ts';
import { intrinsicGas, netGas } from '../../modules/evm/rules/gas.ts';
import type { EthereumTransaction, Hex, World } from '../../modules/evm/rules/port.ts';
import { runOn, worldWith } from '../modules/evm/machine/world.ts';
import { LONG } from '../support/long.ts';
import { SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

// biome-ignore lint/suspicious/noExplicitAny: the published files have no schema here
type Json = any;

/**
 * The tests that fail. Each starts with an account that has storage but neither code nor a nonce, and creates a contract
 * there (EIP-7610). No transaction can leave such an account, so the state has no root of storage to tell it by.
 */
const EXCEPTIONS = [
  'InitCollisionParis',
  'RevertInCreateInInitCreate2Paris',
  'create2collisionStorageParis',
  'dynamicAccountOverwriteEmpty_Paris',
];
const MORE_EXCEPTIONS = ['RevertInCreateInInit_Paris'];

async function trieRoot(entries: readonly (readonly [Hex, Uint8Array])[]): Promise<Uint8Array> {
  const trie = await createMPT({ useKeyHashing: true });
  for (const [key, value] of entries) await trie.put(bytesOf(key), value);
  return trie.root();
}

/** Ethereum's root of the state. */
async function rootOf({ base, state, world }): Promise<Hex> {
  const keys = new Set([...base.writes().keys(), ...state.writes().keys()]);
  const paths = [...keys]
    .filter(key => state.get(key) !== null)
    .map(key => key.split('/') as [string, string, Hex, Hex]);
  const accounts = paths.flatMap(([, family, address]) => (family === 'account' ? address : []));
  const entries = accounts.map(async address => {
    const { nonce, balance, codeHash } = world.account(address)!;
    const slots = paths.filter(([, family, owner]) => family === 'slot' && owner === address);
    const storage = await trieRoot(slots.map(([, , , slot]) => [slot, RLP.encode(world.slot(address, slot))]));
    return [address, RLP.encode([nonce, balance, storage, codeHash ?? keccak_256(new Uint8Array())])] as const;
  });
  return hexOf(await trieRoot(await Promise.all(entries)));
}

/** The machine counts gas in numbers, which are exact up to 2⁵³. */
const GAS_MAX = 2n ** 52n;

/** Follows the gas beyond {@link GAS_MAX} through the calls that pass on all that they may, and counts what halts lose. */
function surplusTracer(surplus: bigint) {
  const ofFrames = [surplus];
  return {
    lost: 0n,
    step: () => true,
    enter({ kind, value, gas, callerGas }) {
      const given = BigInt(gas) - (value !== 0n && kind.startsWith('CALL') ? 2_300n : 0n);
      const seen = given + BigInt(callerGas);
      const own = ofFrames.pop()!;
      const kept = ofFrames.length === 0 ? 0n : given === seen - seen / 64n ? (seen + own) / 64n - seen / 64n : own;
      ofFrames.push(kept, own - kept);
    },
    exit({ outcome }) {
      const left = ofFrames.pop()!;
      if (outcome === 'halted') this.lost += left;
      else ofFrames.push(ofFrames.pop()! + left);
    },
  };
}

function runWithAnyGas(world: World, transaction: EthereumTransaction, environment) {
  const limit = transaction.signedGasLimit;
  const tracer = limit > GAS_MAX ? surplusTracer(limit - GAS_MAX) : undefined;
  const intrinsic = intrinsicGas(transaction);
  const gas = Number(tracer ? GAS_MAX : limit) - intrinsic;
  const { gasUsed, gasRefund, logs } = runOn(world, transaction, { gas, tracer }, environment);
  return { used: BigInt(netGas(intrinsic + gasUsed, gasRefund)) + (tracer?.lost ?? 0n), logs };
}

/** Ethereum charges fees around the run, which a ledger does not. */
function apply(world: World, env: Json, transaction: EthereumTransaction): Hex {
  const baseFee = BigInt(env.currentBaseFee);
  const [most, priority] = transaction.fees as [bigint, bigint?];
  const gasPrice = priority === undefined || most < baseFee + priority ? most : baseFee + priority;
  function pay(address: Hex, amount: bigint): void {
    const account = world.account(address) ?? { nonce: 0n, balance: 0n, codeHash: null };
    if (amount !== 0n) world.putAccount(address, { ...account, balance: account.balance + amount });
  }
  pay(transaction.from, -gasPrice * transaction.signedGasLimit);
  const environment = {
    fork: 'cancun',
    chainId: 1,
    number: BigInt(env.currentNumber),
    timestamp: BigInt(env.currentTimestamp),
    gasLimit: BigInt(env.currentGasLimit),
    gasPrice,
    baseFee,
    coinbase: env.currentCoinbase,
    codeBytesMax: 24_576,
    blockHash: number => BigInt(hexOf(keccak_256(Buffer.from(String(number))))),
    prevRandao: BigInt(env.currentRandom),
  } as const;
  const { used, logs } = runWithAnyGas(world, transaction, environment);
  pay(transaction.from, gasPrice * (transaction.signedGasLimit - used));
  pay(env.currentCoinbase, (gasPrice - baseFee) * used);
  return hexOf(keccak_256(RLP.encode(logs.map(({ address, topics, data }) => [address, [...topics], data]))));
}

/** Their transactions are signed without a chain id, which the ledger refuses. */
const transactionOf = ({ transaction: given }: Json, { data, gas, value }: Json) =>
  ({
    from: given.sender,
    to: given.to || null,
    data: bytesOf(given.data[data]),
    value: BigInt(given.value[value]),
    signedGasLimit: BigInt(given.gasLimit[gas]),
    accessList: given.accessLists?.[data] ?? [],
    fees: (given.gasPrice ? [given.gasPrice] : [given.maxFeePerGas, given.maxPriorityFeePerGas]).map(BigInt),
  }) as unknown as EthereumTransaction;

/** Returns the names of the tests that fail, and counts the cases. Invalid ones concern fees or forms, and run no code. */
async function runArchive(archive: string) {
  const directory = temporaryDirectory();
  execFileSync('tar', ['-xzf', join(SHARED_FOLDER, 'vectors/evm', archive)], { cwd: directory });
  const failed = new Set<string>();
  const counts = { passed: 0, failed: 0, invalid: 0 };
  for (const file of globSync(`${directory}/**/*.json`))
    for (const [name, test] of Object.entries<Json>(JSON.parse(readFileSync(file, 'utf8'))))
      for (const { hash, logs, indexes, expectException } of test.post.Cancun ?? []) {
        if (expectException) {
          counts.invalid++;
          continue;
        }
        const after = worldWith(test.pre);
        const isRight =
          apply(after.world, test.env, transactionOf(test, indexes)) === logs && (await rootOf(after)) === hash;
        counts[isRight ? 'passed' : 'failed']++;
        if (!isRight) failed.add(name.split('::').at(-1)!.split('-fork')[0]!);
      }
  return { failed: [...failed].sort(), counts };
}

describe('GeneralStateTests', VECTORS, () => {
  it('give the published roots and logs', async () => {
    const counts = { passed: 1_922, failed: 9, invalid: 0 };
    expect(await runArchive('general-state-tests.tar.gz')).toEqual({ failed: EXCEPTIONS, counts });
  });

  it('give them in the other folders too', LONG, async () => {
    const counts = { passed: 10_530, failed: 1, invalid: 1_007 };
    expect(await runArchive('more-state-tests.tar.gz')).toEqual({ failed: MORE_EXCEPTIONS, counts });
  });
});
