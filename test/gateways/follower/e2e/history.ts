/** A network of one validator whose ledger has something for every table, and the oddest texts that it accepts. */
import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../../app/client.ts';
import { nodeHomes } from '../../../../cli/network/directory.ts';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf as op } from '../../../../client/transactions/transaction.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addPrefix } from '../../../../ledger/system/members/add-prefix.ts';
import { bond } from '../../../../ledger/system/staking/bond.ts';
import { burn } from '../../../../ledger/system/tokens/burn.ts';
import { create } from '../../../../ledger/system/tokens/create.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../../ledger/system/tokens/mint.ts';
import { AMOUNT_MAX } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId, TransactionId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { bytesOf } from '../../../../modules/evm/rules/addresses.ts';
import { call } from '../../../../modules/evm/rules/call.ts';
import { admit, retract } from '../../../../modules/supply/rules/admit.ts';
import { capture, captureOrFlag } from '../../../../modules/supply/rules/capture.ts';
import { createFundedNetwork, newKey, type Sender, TOKEN } from '../../../support/funded-network.ts';

export const INJECTION = `'); DROP TABLE blocks; -- "\\ {a,b} $1 ü🍎`;
export const QUOTED_KEY = `q/'"\\{,}?;`;

const COMMISSIONING = {
  '@context': ['https://ref.gs1.org/standards/epcis/epcis-context.jsonld', { ex: 'https://example.com/' }],
  type: 'ObjectEvent',
  eventTime: '2025-03-01T10:00:00+01:00',
  eventTimeZoneOffset: '+01:00',
  action: 'ADD',
  bizStep: 'commissioning',
  epcList: ['urn:epc:id:sgtin:9521001.000101.1'],
  quantityList: [{ epcClass: 'urn:epc:class:lgtin:9521001.000101.A', quantity: 0.1, uom: 'KGM' }],
  'ex:note': `a\0b ${INJECTION}`,
};
const MISTAKE = { ...COMMISSIONING, epcList: ['urn:epc:id:sgtin:9521001.000101.2'], quantityList: undefined };
const PACKING = {
  ...MISTAKE,
  type: 'AggregationEvent',
  eventTime: '2025-03-01T11:00:00+01:00',
  bizStep: 'packing',
  epcList: undefined,
  parentID: 'urn:epc:id:sscc:9521001.0000000001',
  childEPCs: COMMISSIONING.epcList,
};
export const CAPTURED = JSON.stringify(COMMISSIONING);

/** While it is deployed, it logs 600 bytes of zeros under the topic 7: more than one event of a receipt holds. */
const LOGGING_CODE = bytesOf('0x60076102586000a100');

const capturing = (event: object, kind = capture) =>
  op(kind, { type: 'event', event: utf8(JSON.stringify(event)), ignoreFields: [] });
export const putting = (key: string, value: Bytes, ttlMs: number | null = null) =>
  op(put, { key, value, ttlMs, condition: null });

export async function startLedger(directory: string) {
  const key = newKey();
  const account = { keys: [publicKeyOf(key)], roles: ROLES };
  const admin: Sender = { key, address: plannedAddress(account) };
  const { genesis, senders } = await createFundedNetwork(directory, {
    chainId: 'exported',
    validators: 1,
    senders: 2,
    baseUnits: 1_000_000n,
    moreAccounts: [[account]],
    engine: 'pos',
    // No block comes but those of the tests, so two exports end at the same one.
    params: { heartbeatMs: 3_600_000 },
    staking: { token: TOKEN, unit: 100n, power: 10, rewards: 1_000n, rewardPpt: 1_000_000 },
  });
  await networkUp(directory);
  const { home, rpcUrl } = nodeHomes(directory)[0]!;
  const rpc = rpcClient({ urls: [rpcUrl] });
  const [alice, bob] = senders as [Sender, Sender];
  return {
    genesis,
    rpc,
    rpcUrl,
    admin,
    alice,
    bob,
    send: async (sender: Sender, ...operations: Operation[]) => unwrap(await sendTransaction(rpc, sender, operations)),
    exportTo: (to: string) => [
      'export',
      'sql',
      '--to',
      to,
      '--rpc',
      rpcUrl,
      '--genesis',
      join(directory, 'genesis.json'),
    ],
    stop: () => stopNode(home),
  };
}

export type Ledger = Awaited<ReturnType<typeof startLedger>>;

export async function writeHistory({ genesis, rpc, admin, alice, bob, send }: Ledger): Promise<void> {
  const [token, member] = ['EUR', 'org0' as MemberId];
  await send(
    admin,
    op(create, { token, name: INJECTION, decimals: 2, admins: [admin.address] }),
    op(mint, { token, to: admin.address, amount: AMOUNT_MAX }),
    op(transfer, { token, to: alice.address, amount: 1_000n }),
    op(burn, { token, amount: 1n }),
    op(addPrefix, { member, digits: '9521001' }),
    op(addAccount, { member, holders: { threshold: 1, keys: [publicKeyOf(newKey())] }, roles: ['submit'] }),
  );
  await sendTransaction(rpc, bob, [op(transfer, { token, to: alice.address, amount: 1n })]);

  const payment = { ledger: genesis.chainId, from: alice.address, to: bob.address, token, amount: 400n };
  const counterPayment = { ...payment, from: bob.address, to: alice.address, token: TOKEN };
  const own = op(setAside, { which: { type: 'here', deal: null }, payment: 0 });
  const until = Date.now() + 3_600_000;
  await send(alice, op(open, { payments: [payment], until }), own);
  await send(alice, op(open, { payments: [{ ...payment, amount: 600n }, counterPayment], until }), own);
  await send(bob, op(bond, { validator: genesis.validators[0]!.key, amount: 200n }));
  await send(admin, op(freeze, { token, account: bob.address }), op(call, { to: null, data: LOGGING_CODE }));

  await send(
    alice,
    putting('binary', Uint8Array.of(0xff, 0xc0)),
    putting('empty', utf8('')),
    putting('gone', utf8('soon')),
    putting('nul', utf8('a\0b')),
    putting(QUOTED_KEY, utf8(INJECTION), 3_600_000),
  );
  await send(alice, op(remove, { key: 'gone', condition: null }));

  const pallet = { ...MISTAKE, epcList: [PACKING.parentID], 'ex:note': undefined };
  await send(admin, capturing(COMMISSIONING), capturing(pallet), capturing(PACKING), capturing(MISTAKE));
  const errorDeclaration = { declarationTime: '2025-03-02T00:00:00Z', reason: 'did_not_occur' };
  await send(admin, capturing(COMMISSIONING), capturing({ ...MISTAKE, errorDeclaration }));
  const early = (serial: number) => ({
    ...pallet,
    action: 'OBSERVE',
    bizStep: 'inspecting',
    eventTime: '2025-03-03T00:00:00Z',
    epcList: [`urn:epc:id:sgtin:9521001.000101.${serial}`],
  });
  await send(admin, capturing(early(3), captureOrFlag), capturing(early(4), captureOrFlag));
  await send(admin, capturing({ ...pallet, epcList: early(4).epcList }), capturing(early(4)));
  const amounts = [{ lot: 'urn:epc:class:lgtin:9521002.000101.B', quantity: '12.50', unit: null }];
  const admitted = await send(admin, op(admit, { heldSince: 0, ids: [], amounts }));
  await send(admin, op(retract, { admission: admitted.transaction as TransactionId }));
  // The ledger records this, and its refusal repeats the text.
  await sendTransaction(rpc, admin, [op(admit, { heldSince: 0, ids: ['a\0b'], amounts: [] })]);
}
