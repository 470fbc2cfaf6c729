/** Tokens, deals, members and validators on a real network, by RPC and in a browser. The tests build on each other. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { publicKeyOf } from '#crypto';
import { nodeHomes } from '../../cli/network/directory.ts';
import { killNode, runningPid } from '../../cli/network/process.ts';
import { everyItem, joinPages } from '../../client/reading/pages.ts';
import {
  createTransactionBody,
  operationOf,
  signTransaction,
  VALID_MS,
} from '../../client/transactions/transaction.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import { addMember } from '../../ledger/system/members/add-member.ts';
import { addNode } from '../../ledger/system/members/add-node.ts';
import { removeNode } from '../../ledger/system/members/remove-node.ts';
import { updateMember } from '../../ledger/system/members/update-member.ts';
import { slash } from '../../ledger/system/staking/slash.ts';
import { holdings } from '../../ledger/system/tokens/token.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import { captureOrFlag } from '../../modules/supply/rules/capture.ts';
import { event } from '../modules/supply/rules/harness.ts';
import { BROWSER, launchBrowser } from '../support/browser.ts';
import { newKey } from '../support/funded-network.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { type BusyLedger, moveTokens, type Story, startLedger } from './busy-ledger.ts';
import { runCommand } from './command-line.ts';
import { equivocationOf } from './equivocation.ts';

const directory = join(temporaryDirectory(), 'net');
let ledger: BusyLedger;
let story: Story;
let url: string;

beforeAll(async () => {
  ledger = await startLedger(directory);
  url = ledger.nodes[0]!.rpcUrl;
  story = await moveTokens(ledger);
});
// This runs before the directory is removed, with the ids of the processes in it.
afterAll(() => {
  for (const { home } of nodeHomes(directory)) killNode(home);
});

describe('on a phone', BROWSER, () => {
  let page: Page;

  beforeAll(async () => {
    const browser = await launchBrowser();
    page = await browser.newPage({ viewport: { width: 360, height: 800 }, timezoneId: 'UTC' });
    return () => browser.close();
  });

  const texts = async (selector: string, of = page): Promise<string[]> =>
    (await of.locator(selector).allInnerTexts()).map(text => text.replace(/ qr1\w+…\w+/g, '').replace(/\s+/g, ' '));

  async function expectToFit(): Promise<void> {
    expect(await page.evaluate('document.documentElement.scrollWidth - innerWidth'), page.url()).toBe(0);
  }

  async function visit(path: string): Promise<void> {
    await page.goto(url + path);
    await expectToFit();
  }

  async function verify(bundle: string): Promise<string> {
    await page.goto(`${url}/verify`);
    await page.setInputFiles('[type=file]', { name: 'a.proof', mimeType: 'text/plain', buffer: Buffer.from(bundle) });
    await page.getByText('Valid proof').waitFor();
    await expectToFit();
    return (await texts('[role=status]')).join();
  }

  const verifyTransaction = async (id: string): Promise<string> =>
    verify(unwrap(await ledger.rpc.call('tx_getProof', { id })).bundle);

  /** Its connections stay open, as when a machine loses its power. Returns a function that lets it go on. */
  function freeze(node: number): () => void {
    const pid = runningPid(ledger.nodes[node]!.home)!;
    const thaw = (): void => void process.kill(pid, 'SIGCONT');
    process.kill(pid, 'SIGSTOP');
    onTestFinished(thaw);
    return thaw;
  }

  it('the shares of the holders of a token add up, and its transfers say what they were', async () => {
    await visit('/token/QRT');
    const shares = (await texts('#holders [data-name="Share"]')).map(share => Number.parseFloat(share) || 0);
    expect(shares.reduce((sum, share) => sum + share)).toBeCloseTo(100, 0);
    expect((await texts('#holders tbody th'))[0]).toMatch(/^Reward pool/);
    const transfers = (await texts('#transfers li')).join('\n');
    expect(transfers).toContain('100.00 QRT Paid in a deal from Organisation 0 to Organisation 1');
    expect(transfers).toContain('Reward from the pool to Organisation 0');
    expect(transfers).toContain('10 000.00 QRT Given at genesis to Organisation 1');
  });

  it('the last step of a deal reads as its completion', async () => {
    await visit(`/tx/${story.completion}`);
    const paid = '100.00 QRT paid to Organisation 1 and 30.000 CHF paid to Organisation 0';
    expect(await texts('h1')).toEqual([`Completion of the deal ${story.offer.slice(0, 8)}…: ${paid}`]);
  });

  it('a member has its nodes, a removed node its name, and a member that has left a mark', async () => {
    const member = { member: 'guest' as MemberId, name: 'Guest <b>' };
    const key = publicKeyOf(newKey());
    const node = operationOf(addNode, { key, name: 'porch', member: member.member, role: 'observer' });
    await ledger.send(ledger.alice, operationOf(addMember, { ...member, roles: ['submit'] }), node);
    await visit('/member/org2');
    expect(await texts('#nodes tbody tr')).toEqual([expect.stringMatching(/^node2 validator alive ed25519:/)]);
    expect(await texts('.state')).toEqual([]);
    await ledger.send(ledger.alice, operationOf(updateMember, { ...member, roles: [] }));
    await visit('/member/guest');
    expect(await texts('.state')).toEqual([expect.stringMatching(/^Has left the network/)]);
    expect(await texts('#nodes tbody th')).toEqual(['porch']);
    const { transaction } = await ledger.send(ledger.alice, operationOf(removeNode, { key }));
    await visit(`/tx/${transaction}`);
    expect(await texts('h1')).toEqual(['Removal of the node porch of Guest <b> (has left)']);
    await visit('/members');
    expect(await texts('#members tbody th:has(.fault)')).toEqual(['Guest <b> (has left)']);
    expect((await runCommand(['members', 'list', '--rpc', url])).stdout).toMatch(/^guest .* it has left$/m);
  });

  it('a proof has amounts with their decimals, and says which of those it does not cover', async () => {
    const payment = await verifyTransaction(story.payment);
    expect(payment).toMatch(/Amount 12\.50 QRT .*Amount 1\.500 CHF 1500 base units/);
    expect(await texts('.doubt')).toEqual([expect.stringContaining('does not cover the decimals of CHF')]);
    expect(await verifyTransaction(story.creation)).toContain('Amount 80.000 CHF');
    expect(await texts('.doubt')).toEqual([]);
    const key = holdings.path('QRT', ledger.alice.address);
    const holding = await verify(unwrap(await ledger.rpc.call('state_getProof', { key })).bundle);
    expect(holding).toContain('Set aside 100.00 QRT Staked 300.00 QRT');
  });

  it('a proof has times as times, an event as its fields, and all of a long list', async () => {
    expect(await verifyTransaction(story.offer)).toMatch(/Until \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/);
    const epcList = Array.from({ length: 102 }, (_, i) => `urn:example:box-${i}`);
    const made = event(1, {
      action: 'ADD',
      bizStep: 'commissioning',
      epcList,
      'https://example.com/note': '<b>"a"</b>',
    });
    const capture = operationOf(captureOrFlag, { type: 'event', event: made, ignoreFields: [] });
    const shown = await verifyTransaction((await ledger.send(ledger.alice, capture)).transaction);
    expect(shown).toMatch(/Event time \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/);
    expect(shown).toContain('Biz step commissioning');
    expect(shown).toContain('https://example.com/note <b>"a"</b>');
    await page.getByRole('button', { name: 'Show 2 more' }).first().click();
    expect(await page.getByText('urn:example:box-101', { exact: true }).first().isVisible()).toBe(true);
  });

  it('the front page counts a validator out as soon as the page of validators does', async () => {
    await visit('/');
    expect(await texts('.figures div')).toContain('Validators alive 4 of 4');
    freeze(3);
    await expect
      .poll(async () => (await fetch(`${url}/validators`)).text())
      .toMatch(/node3<\/th><td[^>]*><strong class="fault">(suspect|failed)/);
    await visit('/');
    expect(await texts('.figures div')).toContain('Validators alive 3 of 4');
    expect(await texts('tr:has(.fault)')).toEqual([expect.stringMatching(/^node3 (suspect|failed)/)]);
  });

  it('the page of a waiting transaction becomes that of a final one by itself', async () => {
    const { genesis, alice, bob, rpc } = ledger;
    const operations = [operationOf(transfer, { token: 'QRT', to: bob.address, amount: 1n })];
    const draft = { chainId: genesis.chainId, sender: alice.address, validUntil: Date.now() + VALID_MS, operations };
    const signed = signTransaction(createTransactionBody(draft), [alice.key]);
    const frozen = [freeze(2), freeze(3)];
    const id = unwrap(await rpc.call('tx_submit', { tx: toBase64(encodeTransaction(signed)) }));
    await visit(`/tx/${id}`);
    expect(await texts('.state')).toEqual(['Waiting for a block.']);
    for (const thaw of frozen) thaw();
    await page.getByText('Valid proof').waitFor({ timeout: 0 });
    expect(await texts('.state')).toEqual(['Done, final']);
    expect(await page.locator('main[data-live]').count()).toBe(0);
  });
});

it('the holders of each token add up to its supply, and its transfers to what each of them has', async () => {
  const { genesis, nodes, rpc, bob } = ledger;
  await ledger.send(bob, operationOf(slash, equivocationOf(genesis.chainId, nodes[3]!.home, 1)));
  const tokens = unwrap(await everyItem(rpc, 'token_list', {}));
  const kinds: Record<string, string[]> = {};
  for (const { token, supply, rewardPool } of tokens) {
    const holders = unwrap(await everyItem(rpc, 'token_listHolders', { token }));
    const held = new Map(
      holders.map(each => [each.address, BigInt(each.amount) + BigInt(each.setAside) + BigInt(each.staked)]),
    );
    expect(
      [...held.values()].reduce((sum, each) => sum + each, BigInt(rewardPool)),
      token,
    ).toBe(BigInt(supply));
    const transfers = unwrap(await everyItem(rpc, 'token_listTransfers', { token }));
    const received = new Map<string, bigint>();
    for (const { from, to, amount } of transfers) {
      if (from !== null) received.set(from, (received.get(from) ?? 0n) - BigInt(amount));
      if (to !== null) received.set(to, (received.get(to) ?? 0n) + BigInt(amount));
    }
    expect(new Map([...received].filter(([, sum]) => sum !== 0n)), token).toEqual(held);
    expect(
      unwrap(await joinPages(page => rpc.call('token_listTransfers', { token, ...page, limit: 1 }))).items,
    ).toEqual(transfers);
    kinds[token] = [...new Set(transfers.map(({ kind }) => kind))].sort();
  }
  expect(kinds).toEqual({
    CHF: ['deals.paid', 'tokens.burnt', 'tokens.minted', 'tokens.transferForced', 'tokens.transferred'],
    QRT: ['deals.paid', 'genesis', 'staking.burnt', 'staking.claimed', 'tokens.transferred'],
  });
  // The contract has been paid, and has paid.
  expect(unwrap(await everyItem(rpc, 'token_listHolders', { token: 'CHF' })).map(each => each.amount)).toContain('567');
  expect((await runCommand(['token', 'show', 'QRT', '--rpc', url])).stdout).toMatch(/^reward pool +\d+\.\d\d$/m);
});
