import { getContractAddress } from 'viem';
import { expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { fromUtf8 } from '../../../../ledger/types/bytes.ts';
import { tokenAddressOf } from '../../../../modules/evm/rules/addresses.ts';
import { revoke } from '../../../../modules/evm/rules/allow.ts';
import { link } from '../../../../modules/evm/rules/link.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import { publish } from '../../../../modules/sources/rules/publish.ts';
import { abis, publicationOf } from '../../../../modules/sources/rules/state.ts';
import { type Creation, createdAddress } from '../../../../modules/sources/rules/vouching.ts';
import { alice, board, clerk, manager, op, type TestAccount } from '../../../unit/ledger/fixtures.ts';
import { allowing, createEvmLedger, SIGNER } from '../../evm/rules/harness.ts';
import { deploying, idsOf, metadataOf, naming, publishing, SOURCE, storing } from '../publications.ts';

const TRUE = metadataOf('Shop', [{ type: 'function', name: 'buy', inputs: [] }]);
const FALSE = metadataOf('Gift');
const firstOf = ({ address }: TestAccount): Creation => ({ deployer: evmAddressOf(address), nonce: 0 });

function start() {
  const ledger = createEvmLedger();
  ledger.send(clerk, ...storing(TRUE, FALSE, SOURCE));
  const published = (contract: Hex) => publicationOf(ledger.state.tree, contract);
  const verdictOf = (sender: TestAccount, ...given: Parameters<typeof publishing>) =>
    ledger.send(sender, publishing(...given)).verdict;
  return { ledger, published, verdictOf };
}

it('lets anybody publish what the code names, for all contracts with that code, and for good', () => {
  const { ledger, published, verdictOf } = start();
  const contract = ledger.deploy(deploying(naming(TRUE)));
  expect(verdictOf(manager, contract, FALSE)).toBe('MAY_NOT_VOUCH');
  expect(verdictOf(alice, contract, FALSE)).toBe('ok');
  const { receipt } = ledger.send(clerk, publishing(contract, TRUE));
  expect(receipt.events).toEqual([
    { kind: 'sources.published', attributes: { contract, name: 'Shop', basis: 'hash', member: 'org2' } },
  ]);
  const twin = published(ledger.deploy(deploying(naming(TRUE))))!;
  expect(twin).toMatchObject({ name: 'Shop', basis: 'hash', publisher: clerk.address });
  expect(fromUtf8(abis.get(ledger.state.tree, twin.build)!)).toBe('[{"type":"function","name":"buy","inputs":[]}]');
  expect(verdictOf(alice, contract, FALSE, firstOf(alice))).toBe('ALREADY_PUBLISHED');
  expect(verdictOf(alice, contract, TRUE)).toBe('ALREADY_PUBLISHED');
});

it('takes the word of the deployer and its managers before that of an administrator, for one contract', () => {
  const { ledger, published, verdictOf } = start();
  const contract = ledger.deploy(deploying('00'), manager);
  const twin = ledger.deploy(deploying('00'), alice);
  expect(verdictOf(board, contract, FALSE, firstOf(manager))).toBe('MAY_NOT_VOUCH');
  expect(verdictOf(manager, twin, FALSE, firstOf(manager))).toBe('MAY_NOT_VOUCH');
  expect(verdictOf(manager, twin, FALSE, firstOf(alice))).toBe('MAY_NOT_VOUCH');
  expect(verdictOf(alice, contract, FALSE)).toBe('ok');
  expect(published(contract)).toMatchObject({ name: 'Gift', basis: 'administrator' });
  expect(verdictOf(manager, contract, FALSE, firstOf(manager))).toBe('ok');
  expect(verdictOf(manager, contract, TRUE, firstOf(manager))).toBe('ok');
  expect(verdictOf(alice, contract, FALSE)).toBe('ALREADY_PUBLISHED');
  expect(published(contract)).toMatchObject({ name: 'Shop', basis: 'deployer' });
  expect(published(twin)).toBeNull();
});

it("lets a manager speak for its member's deployer", () => {
  const { ledger, verdictOf } = start();
  ledger.send(clerk, op(link, { account: clerk.address }));
  ledger.send(manager, allowing(evmAddressOf(clerk.address), 'org2'));
  const contract = ledger.deploy(deploying('00'), clerk);
  expect(verdictOf(clerk, contract, FALSE, firstOf(clerk))).toBe('ok');
  expect(verdictOf(manager, contract, TRUE, firstOf(clerk))).toBe('ok');
});

it('gives no say to a member that allows the revoked key of another', async () => {
  const { ledger, verdictOf } = start();
  ledger.send(alice, allowing(SIGNER));
  const contract = ledger.block(await ledger.envelope({ data: deploying('00') })).run.created!;
  ledger.send(alice, op(revoke, { address: SIGNER }));
  expect(ledger.send(manager, allowing(SIGNER, 'org2')).verdict).toBe('ok');
  expect(verdictOf(manager, contract, FALSE, { deployer: SIGNER, nonce: 0 })).toBe('MAY_NOT_VOUCH');
});

it('refuses sources that are missing, wrong or too large', () => {
  const { ledger, verdictOf } = start();
  const contract = ledger.deploy(deploying(naming(TRUE)));
  expect(verdictOf(clerk, tokenAddressOf('QRT'), TRUE)).toBe('UNKNOWN_CONTRACT');
  expect(verdictOf(clerk, contract, TRUE, null, ['not stored'])).toBe('UNKNOWN_PART');
  expect(verdictOf(clerk, contract, TRUE, null, [])).toBe('WRONG_SOURCE');
  expect(verdictOf(clerk, contract, TRUE, null, [FALSE])).toBe('WRONG_SOURCE');
  const long = 'x'.repeat(2_000);
  ledger.send(clerk, ...storing(long));
  const repeated = (text: string, count: number) => {
    const sources = [Array(count).fill(idsOf(text)[0])];
    return ledger.send(clerk, op(publish, { contract, metadata: idsOf(TRUE), sources, creation: null })).verdict;
  };
  expect(repeated(long, 600)).toBe('SOURCES_TOO_LARGE');
  expect(repeated(SOURCE, 1_000)).toBe('SOURCES_TOO_LARGE');
});

it.each([
  ['JSON', '{"output":'],
  ['JSON', ''],
  ['settings.compilationTarget', metadataOf('<b>Bank of Milan')],
  ['output.abi', metadataOf('Shop', {})],
  ['sources', metadataOf('Shop', [], { ['x'.repeat(300)]: SOURCE })],
])('refuses metadata with a wrong %s', (part, metadata) => {
  const { ledger } = start();
  const { receipt } = ledger.send(alice, ...storing(metadata), publishing(ledger.deploy(deploying('00')), metadata));
  expect(receipt).toMatchObject({ code: 'BAD_METADATA', concerns: part });
});

it.each([0, 1, 127, 128, 255, 256, 2 ** 32])('derives the address of a contract from the nonce %i', nonce => {
  const expected = getContractAddress({ from: SIGNER, nonce: BigInt(nonce) }).toLowerCase();
  expect(createdAddress({ deployer: SIGNER, nonce })).toBe(expected);
});
