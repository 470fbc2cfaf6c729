import { keccak256 } from 'viem';
import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { buildBlock } from '../../../../ledger/build.ts';
import { identify } from '../../../../ledger/crypto/ids.ts';
import { createMempool, recordedNames } from '../../../../ledger/mempool/mempool.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { revoke } from '../../../../modules/evm/rules/allow.ts';
import { call } from '../../../../modules/evm/rules/call.ts';
import { NO_ACCOUNT, NONCE_MAX } from '../../../../modules/evm/rules/port.ts';
import { evmAccounts, nonceOf } from '../../../../modules/evm/rules/state.ts';
import { transact } from '../../../../modules/evm/rules/transact.ts';
import { alice, bob, clerk, manager, op } from '../../../unit/ledger/fixtures.ts';
import { artifactOf } from '../contracts.ts';
import { allowing, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const { abi, bytecode } = artifactOf('Probe');

function withSigner(rulesVersion?: number) {
  const ledger = createEvmLedger(rulesVersion);
  ledger.send(alice, allowing(SIGNER));
  return ledger;
}

describe('evm.allow and evm.revoke', () => {
  it('are for the managers of the member, and one address has one member', () => {
    const ledger = createEvmLedger();
    const revoking = op(revoke, { address: SIGNER });
    expect(ledger.send(clerk, allowing(SIGNER, 'org2')).verdict).toBe('NOT_AUTHORISED');
    expect(ledger.send(manager, allowing(SIGNER, 'org0')).verdict).toBe('NOT_AUTHORISED');
    expect(ledger.send(alice, allowing(SIGNER, 'nobody')).verdict).toBe('UNKNOWN_MEMBER');
    expect(ledger.send(alice, revoking).verdict).toBe('ADDRESS_NOT_ALLOWED');
    expect(ledger.send(bob, allowing(SIGNER, 'org1')).verdict).toBe('ok');
    expect(ledger.send(manager, allowing(SIGNER, 'org2')).verdict).toBe('ADDRESS_TAKEN');
    expect(ledger.send(manager, revoking).verdict).toBe('NOT_AUTHORISED');
    expect(ledger.send(bob, revoking).verdict).toBe('ok');
    expect(ledger.send(manager, allowing(SIGNER, 'org2')).verdict).toBe('ok');
  });
});

describe('an Ethereum transaction', () => {
  it('can be of each type, and has the hash that wallets compute', async () => {
    const ledger = withSigner();
    const to = ledger.block(await ledger.envelope({ data: bytecode })).run.created!;
    const data = dataOf(abi, 'add', 1);
    const accessList = [{ address: to, storageKeys: [`0x${'0'.repeat(64)}` as const] }];
    for (const fields of [{ nonce: 1, type: 'legacy' } as const, { nonce: 2, type: 'eip2930', accessList } as const]) {
      const envelope = await ledger.envelope({ ...fields, to, data });
      const { raw } = decodeTrusted(transact.schema, envelope.body.operations[0]!.payload);
      expect(ledger.block(envelope).run).toMatchObject({ hash: keccak256(raw), from: SIGNER, outcome: 'success' });
    }
    expect(ledger.read(to, abi, 'count')).toBe(2n);
  });

  it('makes a block invalid if its sender is not allowed, or may not deploy', async () => {
    const ledger = createEvmLedger();
    const [deployment, plain] = [await ledger.envelope({ data: '0x00' }), await ledger.envelope({ to: SIGNER })];
    expect(() => ledger.block(plain)).toThrow('UNKNOWN_SENDER');
    ledger.send(alice, allowing(SIGNER, 'org0', false));
    expect(() => ledger.block(deployment)).toThrow('NOT_AUTHORISED');
    ledger.send(alice, op(revoke, { address: SIGNER }));
    expect(() => ledger.block(plain)).toThrow('NOT_AUTHORISED');
  });

  it.each([
    ['another chain', { chainId: 1 }, 'WRONG_KEYS'],
    ['no chain', { type: 'legacy', chainId: undefined }, 'WRONG_KEYS'],
    ['too little gas', { gas: 20_999n }, 'WRONG_KEYS'],
    ['a later nonce', { nonce: 1 }, 'NONCE_AHEAD'],
  ] as const)('makes a block invalid with %s', async (_, fields, code) => {
    const ledger = withSigner();
    const envelope = await ledger.envelope({ to: SIGNER, ...fields } as never);
    expect(() => ledger.block(envelope)).toThrow(code);
  });

  it('may ask for more gas than the network has from version 7 on, and gets what there is', async () => {
    const [earlier, ledger] = [withSigner(6), withSigner(7)];
    const envelope = await ledger.envelope({ data: '0xfe', gas: 2n ** 64n - 1n });
    expect(() => earlier.block(envelope)).toThrow('WRONG_KEYS');
    expect(ledger.block(envelope).run).toMatchObject({ outcome: 'halted', gasUsed: 2 ** 24 });
  });

  it('cannot use the last nonce from version 8 on, which only an import can reach', async () => {
    const [earlier, ledger] = [withSigner(7), withSigner(8)];
    const envelope = await ledger.envelope({ to: SIGNER, nonce: NONCE_MAX as never });
    expect(() => earlier.block(envelope)).toThrow('NONCE_AHEAD');
    expect(() => ledger.block(envelope)).toThrow('WRONG_KEYS');
    const state = new Overlay(ledger.state.tree);
    evmAccounts.set(state, { ...NO_ACCOUNT, nonce: NONCE_MAX }, evmAddressOf(alice.address));
    const context = { state, sender: { address: alice.address, roles: ['manage'] }, chainId: '1', time: 1, emit() {} };
    const deployUnder = rulesVersion =>
      call.apply({ ...context, height: 9, rulesVersion } as never, { to: null, data: EMPTY });
    expect(deployUnder(8)).toMatchObject({ code: 'HALTED', concerns: 'nonce has max value' });
    // The ledger records that as MODULE_FAILED.
    expect(() => deployUnder(7)).toThrow('out of range');
  });

  it('takes effect once, in whatever envelope', async () => {
    const ledger = withSigner();
    const envelope = await ledger.envelope({ to: SIGNER });
    const changed = (fields: object) => identify({ body: { ...envelope.body, ...fields }, signatures: [] });
    expect(() => ledger.block(changed({ salt: new Uint8Array(8).fill(1) }))).toThrow('WRONG_KEYS');
    expect(() => ledger.block(changed({ sender: alice.address }))).toThrow('WRONG_KEYS');
    expect(ledger.send(alice, ...envelope.body.operations).verdict).toBe('NOT_AUTHORISED');
    ledger.block(envelope);
    expect(() => ledger.block(changed({ validUntil: envelope.body.validUntil + 60_000 }))).toThrow('NONCE_USED');
  });

  it.each([
    [6, 'overworked', 700, 4],
    [7, 'halted', 9_000, 10],
    [8, 'halted', 9_000, 10],
  ])('uses its nonce, and changes nothing else, however it fails in version %i', async (version, end, logs, long) => {
    const ledger = withSigner(version);
    const to = ledger.deploy(bytecode);
    const failures = [
      [{ data: dataOf(abi, 'add', 101) }, 'reverted'],
      [{ data: dataOf(abi, 'add', 1), gas: 25_000n }, 'halted'],
      [{ data: dataOf(abi, 'spin') }, end],
      [{ data: dataOf(abi, 'say', 0, logs) }, end],
      [{ data: dataOf(abi, 'say', 100_000, long) }, end],
    ] as const;
    for (const [nonce, [fields, outcome]] of failures.entries()) {
      expect(ledger.block(await ledger.envelope({ to, nonce, ...fields })).run).toMatchObject({ outcome, logs: [] });
      expect(nonceOf(ledger.state.tree, SIGNER)).toBe(BigInt(nonce + 1));
    }
    expect(ledger.read(to, abi, 'count')).toBe(0n);
  });

  it('fits into a receipt with the most logs that it can emit', async () => {
    const ledger = withSigner();
    const to = ledger.deploy(bytecode);
    const long = ledger.block(await ledger.envelope({ to, data: dataOf(abi, 'say', 60_000, 10) }));
    expect(long.run.logs).toHaveLength(10);
    // log0(0, 0), 11,000 times.
    const many = ledger.block(await ledger.envelope({ nonce: 1, data: '0x612af85b5f5fa06001900380600357' }));
    expect(many.run.logs).toHaveLength(11_000);
  });

  it('replaces one with its nonce in the mempool if it offers more, and its signature is verified', async () => {
    const ledger = withSigner();
    const pool = createMempool(ledger.rules);
    const context = createAdmissionContext(ledger.state, ledger.state.header.time + 1);
    const [low, equal, high, forged] = await Promise.all(
      [1n, 1n, 2n, 3n].map((maxFeePerGas, gas) =>
        ledger.envelope({ to: SIGNER, maxFeePerGas, gas: 21_000n + BigInt(gas) }),
      ),
    );
    const waiting = () => [low, equal, high, forged].map(each => pool.has(each.id));
    pool.admit(0, context, low);
    expect(pool.admit(0, context, equal)).toMatchObject({ error: { code: 'NONCE_TAKEN' } });
    expect(pool.hasRival(forged)).toBe(true);
    pool.admitUnverified(0, context, forged);
    expect(waiting()).toEqual([true, false, false, true]);
    pool.admit(0, context, high);
    expect(waiting()).toEqual([false, false, true, true]);
    expect(pool.envelopes.arrivedSince(1)).toHaveLength(2);
  });

  it('waits in the mempool for earlier nonces, and then shares their block', async () => {
    const ledger = withSigner();
    const { rules } = ledger;
    const pool = createMempool(rules);
    const context = () => createAdmissionContext(ledger.state, ledger.state.header.time + 1);
    const envelopes = await Promise.all([0, 1, 2, 3, 4].map(nonce => ledger.envelope({ to: SIGNER, nonce })));
    function build() {
      const { id, header, validators } = ledger.state;
      const request = { parent: id, time: header.time + 1, proposer: validators[0]!.key, seal: EMPTY };
      return runToCompletion(buildBlock(rules, ledger.state, pool, request)).block.transactions.map(each => each.id);
    }
    for (const nonce of [4, 2, 1]) expect(pool.admit(0, context(), envelopes[nonce]!).ok).toBe(true);
    expect([pool.ready, build()]).toEqual([0, []]);
    pool.admit(0, context(), envelopes[0]!);
    expect(build()).toEqual(envelopes.slice(0, 3).map(each => each.id));
    // This pool never had the one with nonce 3.
    ledger.block(...envelopes.slice(0, 4));
    pool.onBlockFinal(0, context(), recordedNames(rules, envelopes.slice(0, 4)));
    expect([pool.transactions, build()]).toEqual([1, [envelopes[4]!.id]]);
  });
});
