/** Uses the explorer of the demo's network in a real browser. The tests build on each other, and the last stops it. */
import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { createWalletClient, erc20Abi, type Hex, http, publicActions } from 'viem';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { sha256Hex } from '#crypto';
import { createDemoNetwork, type DemoNetwork } from '../../app/demo/network.ts';
import { pay } from '../../app/demo/payment.ts';
import { runScenario, type ScenarioResult } from '../../app/demo/scenario.ts';
import { killNode, stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { updateAccount } from '../../ledger/system/members/update-account.ts';
import { updateMember } from '../../ledger/system/members/update-member.ts';
import { mint } from '../../ledger/system/tokens/mint.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { anchor } from '../../modules/collections/rules/anchor.ts';
import { consent } from '../../modules/collections/rules/membership.ts';
import { keylessAccountOf, LEDGER_ADDRESS, tokenAddressOf } from '../../modules/evm/rules/addresses.ts';
import { captureOrFlag } from '../../modules/supply/rules/capture.ts';
import { describe as describeIds } from '../../modules/supply/rules/master-data/describe.ts';
import { allowing, dataOf, SIGNER, signer } from '../modules/evm/rules/harness.ts';
import { event, transformation } from '../modules/supply/rules/harness.ts';
import { BROWSER, launchBrowser } from '../support/browser.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const directory = temporaryDirectory();
const [PHONE, DESKTOP] = [360, 1_200];
const LOT = 'https://id.gs1.org/01/09521001001014/10/A-0901';
const PALLET = 'https://id.gs1.org/00/095210030000000107';
const withId = (path: string, id: string): string => `${path}?id=${encodeURIComponent(id)}`;

/** What reaches beyond the screen, or has to be scrolled sideways. */
const CLIPPED = `[...document.querySelectorAll('main *, header *')]
  .filter(each => each.checkVisibility() && !each.closest('.wide thead, .uplot, svg, input, select'))
  .filter(each => each.getBoundingClientRect().right > innerWidth || (each.clientWidth > 0 && each.scrollWidth > each.clientWidth + 1 && !each.matches('.box')))
  .map(each => each.outerHTML.slice(0, 80))`;

describe('the explorer', BROWSER, () => {
  let network: DemoNetwork;
  let result: ScenarioResult;
  let page: Page;
  let url: string;
  const problems: string[] = [];

  beforeAll(async () => {
    network = await createDemoNetwork(directory, { engine: 'pbft', basePort: 0 }, new AbortController().signal);
    url = network.nodes[0]!.rpcUrl;
    await networkUp(network.home);
    result = await runScenario(network, () => {});
    const browser = await launchBrowser();
    page = await browser.newPage({ permissions: ['clipboard-read', 'clipboard-write'] });
    page.on('request', request => request.url().startsWith(url) || problems.push(request.url()));
    page.on('pageerror', error => problems.push(error.message));
    page.on('console', message => message.text().includes('Content Security') && problems.push(message.text()));
    return async () => {
      await browser.close();
      await stopAll();
    };
  });
  afterEach(() => expect(problems.splice(0), 'errors of scripts, and requests to other hosts').toEqual([]));

  const stopAll = () => Promise.all(network.nodes.map(({ home }) => stopNode(home)));
  const visit = (path: string) => page.goto(url + path);
  const texts = async (selector: string) =>
    (await page.locator(selector).allInnerTexts()).map(text => text.replaceAll(/\s+/g, ' '));
  async function tabTo(selector: string): Promise<void> {
    for (let presses = 0; (await page.locator(`${selector}:focus`).count()) === 0; presses++) {
      expect(presses, `Tab reaches ${selector}`).toBeLessThan(20);
      await page.keyboard.press('Tab');
    }
  }
  const send = async (member: string, ...operations: ReturnType<typeof operationOf>[]) =>
    unwrap(await sendTransaction(network.rpcOf('orchard'), network.wallets.get(member)!, operations)).transaction;
  const capture = (member: string, event: Bytes) =>
    send(member, operationOf(captureOrFlag, { type: 'event', event, ignoreFields: [] }));

  it.each([PHONE, DESKTOP])(
    'leads from a search for "apples" to the recall graph by keyboard, %i wide',
    async width => {
      await page.setViewportSize({ width, height: 800 });
      await visit('/');
      await tabTo('input');
      await page.keyboard.type('apples');
      await Promise.all([page.waitForURL('**/item?*'), page.keyboard.press('Enter')]);
      await tabTo('main a[href^="/recall?"]');
      await Promise.all([page.waitForURL('**/recall?*'), page.keyboard.press('Enter')]);
      const boxes = await texts('.tree .affected');
      expect(boxes[0]).toMatch(/^recalled .*apples.* Lot A-0901 .* Used up by Riva Press \(1200 kg\)$/i);
      expect(boxes).toContainEqual(
        expect.stringMatching(/^affected .*jar.* Item 1104, 1105, 1106 .* Held by Borgo Cannery \(3 items\)$/i),
      );
      const linked = await page
        .locator('.tree .affected a')
        .evaluateAll(links => links.map(link => link.getAttribute('href')));
      expect(result.recall.made).toHaveLength(15);
      for (const { id } of result.recall.made) expect(linked).toContain(withId('/item', id));
    },
  );

  it('finds a thing by all that a page calls it', async () => {
    await visit(withId('/item', LOT));
    await visit(`/search?q=${encodeURIComponent((await page.textContent('h1'))!)}`);
    expect(page.url()).toBe(url + withId('/item', LOT));
    await page.getByText('Its product').click();
    await page.getByLabel('Enter the lot or serial number on yours').fill('a0903');
    expect(await texts('main')).toEqual([
      expect.stringMatching(/Some of its lots .* Apples, Lot A-0901 .* Stated by Alta Orchard/),
    ]);
    await page.getByRole('button', { name: 'Check' }).click();
    await page.waitForURL('**/item?*A-0903');
    expect(await texts('main')).toEqual([expect.stringContaining('No recall is recorded')]);
  });

  it('marks all that was made from a recalled lot on its page, too', async () => {
    await visit(withId('/item', LOT));
    expect(await page.locator('svg a.recalled').count()).toBe(15);
  });

  it('checks the proof of a transaction, an item and each event, and refuses that of something else', async () => {
    const verdict = async (path: string) => {
      await visit(path);
      return page.locator('.verdict').textContent();
    };
    const { transaction, height } = result.payment;
    expect(await verdict(`/tx/${transaction}`)).toContain(
      `Valid proof: the transaction is recorded in block ${height}`,
    );
    expect(await verdict(withId('/item', PALLET))).toContain('Valid proof: this was the state');
    const buttons = await page.getByText('check proof').all();
    for (const button of buttons) await button.press('Enter');
    await expect.poll(() => page.locator('.rows .verdict .good').count()).toBe(buttons.length);
    expect(buttons.length).toBeGreaterThan(5);
    const body = Buffer.from(await (await fetch(url + withId('/item/proof', PALLET))).arrayBuffer());
    await page.route('**/proof', route => route.fulfill({ body }), { times: 1 });
    expect(await verdict(`/tx/${transaction}`)).toContain('PROOF_OF_OTHER');
  });

  it('has the graph, the values of charts and the files of proofs without scripts', async () => {
    const plain = await page.context().browser()!.newPage({ javaScriptEnabled: false });
    const count = async (path: string, selector: string) => {
      await plain.goto(url + path);
      return plain.locator(selector).count();
    };
    expect(await count(withId('/recall', LOT), '.tree .affected')).toBe(7);
    expect(await count('/', 'figure table')).toBe(2);
    expect(await count('/events', 'a[href$="/proof"]')).toBe(25);
    await plain.close();
  });

  it('copies an id', async () => {
    await visit(withId('/item', LOT));
    await page.getByRole('button', { name: 'Copy' }).first().press('Enter');
    await expect.poll(() => page.evaluate('navigator.clipboard.readText()')).toBe(LOT);
  });

  it('lists a conflict for both parties, and marks what it leads to', async () => {
    const made = {
      inputQuantityList: [{ epcClass: LOT, quantity: 5, uom: 'KGM' }],
      outputEPCList: ['urn:example:pie'],
    };
    const transaction = await capture('grocer', transformation(1, made));
    for (const path of ['/conflicts', '/member/grocer', '/member/orchard']) {
      await visit(path);
      expect(await texts('.rows li:has(.doubt)'), path).toEqual([
        expect.stringMatching(/Transformation, unconfirmed.* by Mercato/),
      ]);
    }
    await visit('/conflicts?member=carrier');
    expect(await texts('main')).toEqual([expect.stringContaining('There are none')]);
    await visit(withId('/recall', LOT));
    expect(await texts('.tree .unconfirmed')).toEqual([expect.stringMatching(/pie .*by an unconfirmed event/)]);
    await visit(`/tx/${transaction}`);
    expect(await texts('.state')).toEqual(['Recorded, final', expect.stringMatching(/^Flagged: /)]);
    await visit('/events');
    await page.locator('li:has(.doubt)').getByText('check proof').click();
    expect(await page.locator('.verdict').textContent()).toContain('Valid proof');
  });

  it('shows the name that another member gives to an id as a claim, and as text', async () => {
    const attributes = [{ id: 'urn:epcglobal:cbv:mda:name', json: JSON.stringify('<b>Pie</b> $& -->') }];
    const elements = [{ id: 'urn:example:pie', vocabularies: [], children: [], attributes }];
    await send('grocer', operationOf(describeIds, { elements, replace: false }));
    await visit('/search?q=pie');
    await page.click('main a');
    expect(await texts('h1')).toEqual(['claimed name “<b>Pie</b> $& -->”, urn:example:pie']);
  });

  it('draws sensor readings', async () => {
    const sensorReport = [3.5, 4, 9.25].map((value, i) => ({
      type: 'Temperature',
      uom: 'CEL',
      value,
      time: `2026-01-01T0${i}:00:00Z`,
    }));
    await capture('grocer', event(3, { epcList: [PALLET], sensorElementList: [{ sensorReport }] }));
    await visit(withId('/item', PALLET));
    await page.locator('#readings canvas').waitFor();
    expect(await texts('#readings figcaption')).toEqual([
      expect.stringMatching(/^Temperature \d readings, from .* to 9.25 °C/),
    ]);
  });

  it('shows holders and transfers of a token, and a new block without being reloaded', async () => {
    const socket = page.waitForEvent('websocket');
    await visit('/');
    const announced = (await socket).waitForEvent('framereceived', ({ payload }) => String(payload).includes('header'));
    const { transaction } = await pay(network);
    await announced;
    await page.locator(`a[href="/tx/${transaction}"]`).waitFor();
    await expect.poll(() => page.locator('canvas').count()).toBe(2);
    await visit('/token/QRT');
    expect((await texts('#holders tbody tr'))[0]).toMatch(/^Alta Orchard .* 975.00 56.35 %$/);
    expect((await texts('#transfers li'))[0]).toMatch(/12.50 QRT From Alta Orchard .* to Mercato/);
  });

  const read = async (path: string, selector: string) => {
    await visit(path);
    return texts(selector);
  };
  const landing = async (text: string) => {
    await visit(`/search?q=${encodeURIComponent(text)}`);
    return page.url().slice(url.length);
  };
  /** Pages that tests have come upon, for the test at a phone's width. */
  const visited: string[] = [];

  it('shows the deployer, balances and calls of a contract, with the one that failed', async () => {
    const { contract } = result.escrow;
    const path = `/contract/${contract}`;
    expect(await read(path, '#calls li')).toEqual([
      expect.stringMatching(
        /Call of release\(\) on PayOnDelivery .*: Transfer of 480.00 QRT from the contract PayOnDelivery .* to Borgo Cannery/,
      ),
      expect.stringMatching(/Refused: Call of release\(\) .* error: NotDelivered\(holder: ""\) by Borgo Cannery/),
      expect.stringMatching(/Call of deposit\(amount: 48000\) .*: Transfer of 480.00 QRT from Mercato /),
      expect.stringMatching(/Deployment of the contract PayOnDelivery .* by Mercato/),
    ]);
    expect(await texts('#calls .fault')).toEqual(['Refused:']);
    expect((await texts('.facts')).join()).toMatch(/Deployed by Mercato/);
    expect(await landing((await texts('#calls li a code'))[0]!)).toBe(path);
    const shortAccount = (await read(path, 'main > .facts a[href^="/account"]')).at(-1)!;
    expect(await landing(shortAccount)).toBe(`/account/${keylessAccountOf(contract)}`);
    await send('orchard', operationOf(mint, { token: 'QRT', to: keylessAccountOf(contract), amount: 7n }));
    expect(await read(path, '#balances tbody tr')).toEqual(['QRT 0.07']);
    await page.getByText('History of its account').click();
    await page.waitForURL('**/account/*');
    expect(await texts('h1')).toEqual(['Account of a contract']);
    expect(await page.textContent('main')).not.toContain('not send');
    visited.push(path, page.url().slice(url.length));
  });

  it('lets a reader follow the escrow without reading hex', async () => {
    const path = `/contract/${result.escrow.contract}`;
    const [views] = await read(path, '#views');
    expect(views).toMatch(/buyer Mercato .* deadline \d{10} deposited 7 goods "urn:epc:id:sscc:/);
    expect(views).toMatch(/isDelivered true receiver "grocer" seller Borgo Cannery .* token QRT/);
    expect(await texts('#events li')).toEqual([
      expect.stringMatching(/Event Paid\(to: Borgo Cannery \S+, amount: 48000\) of PayOnDelivery /),
    ]);
    expect((await texts('#source'))[0]).toMatch(
      /The code ends with the hash .* by Mercato .* contract PayOnDelivery \{/,
    );
    const links = await page.locator('#calls a:text("details")').all();
    const pages = [];
    for (const to of await Promise.all(links.map(link => link.getAttribute('href')))) {
      const [text] = await read(to!, 'main');
      expect(text).not.toMatch(/0x[\da-f]{7}/);
      pages.push(text);
      visited.push(to!);
    }
    expect(pages).toEqual([
      expect.stringMatching(/Function release .*Event Paid\(/),
      expect.stringMatching(/the contract has reverted \(NotDelivered\(holder: ""\)\)/),
      expect.stringMatching(/Function approve spender the contract PayOnDelivery .* Function deposit amount 48000/),
      expect.stringMatching(/token_ QRT seller_ Borgo Cannery \S+ goods_ "urn:epc:id:sscc:\S+ deadline_ \d{10}/),
    ]);
    await visit(`/contract/${LEDGER_ADDRESS}`);
    const form = page.locator('form:has([value="holderOf(string)"])');
    await form.getByLabel('id').fill(PALLET);
    await Promise.all([page.waitForURL('**/view?*'), form.getByRole('button').click()]);
    expect(await texts('.facts')).toEqual(['Result "grocer"']);
    visited.push(`/contract/${LEDGER_ADDRESS}`, page.url().slice(url.length));
  });

  it('names both parties of an ERC-20 payment, marks a reverted one, and shows who signs', async () => {
    const account = keylessAccountOf(SIGNER);
    await send('orchard', allowing(SIGNER, 'orchard'));
    await send('orchard', operationOf(mint, { token: 'QRT', to: account, amount: 500n }));
    const client = createWalletClient({ account: signer, transport: http(url), pollingInterval: 20 });
    const payee: Hex = `0x${'ab'.repeat(20)}`;
    async function payment(units: bigint): Promise<string> {
      const data = dataOf(erc20Abi, 'transfer', payee, units);
      const hash = await client.sendTransaction({ to: tokenAddressOf('QRT'), data, gas: 100_000n, chain: null });
      await client.extend(publicActions).waitForTransactionReceipt({ hash });
      return landing(hash);
    }
    visited.push(await payment(125n));
    expect(await texts('h1')).toEqual([
      expect.stringMatching(/^Transfer of 1.25 QRT from Alta Orchard 0x\w+…\w+ to 0xababab…ababab$/),
    ]);
    visited.push(await payment(900n));
    expect(await texts('h1')).toEqual(['Transfer of 9.00 QRT to 0xababab…ababab']);
    expect(await texts(':is(.state, .facts) .fault')).toEqual(['Refused', 'Reverted']);
    expect(await texts('.state .good')).toEqual([]);
    for (const path of ['/', `/account/${account}`, `/contract/${tokenAddressOf('QRT')}`])
      expect(await read(path, '.rows li:has(.fault)'), path).toContainEqual(
        expect.stringMatching(/Refused: Transfer of 9.00 QRT .*INSUFFICIENT_BALANCE/),
      );
    const [shown] = await read(`/account/${account}`, 'main');
    expect(shown).toContain(`Signatures The Ethereum key of ${SIGNER}`);
    expect(shown).not.toContain('ed25519');
    expect(await landing('0xABABAB...ababab')).toBe(`/contract/${payee}`);
    visited.push(`/account/${account}`);
  });

  it('shows the members, waiting consents and anchors of a collection, and never a value', async () => {
    const name = 'press-cannery';
    const path = `/collection/${name}`;
    const consenting = async (by: string, joins: boolean) => {
      const id = await send(by, operationOf(consent, { name, member: 'grocer' as MemberId, joins }));
      return (await read(`/tx/${id}`, 'h1'))[0];
    };
    const change = `Mercato joins the private collection ${name}`;
    expect(await consenting('press', true)).toBe(`Consent that ${change}, with 1 more to wait for`);
    expect(await consenting('press', false)).toBe(`Withdrawal of the consent that ${change}`);
    expect(await read(path, '#consents li')).toEqual([]);
    await consenting('press', true);
    const waiting = 'Admission of Mercato waits for Borgo Cannery';
    expect(await read(path, '#consents li')).toEqual([waiting]);
    expect(await read('/member/press', '#collections li')).toEqual([expect.stringContaining(waiting)]);
    expect(await read('/member/grocer', '#collections li')).toEqual([]);
    expect(await consenting('cannery', true)).toBe(`Admission of Mercato to the private collection ${name}`);
    expect(await read('/member/grocer', '#collections li')).toEqual([`${name} Borgo Cannery, Mercato, Riva Press`]);

    const versions = Array.from({ length: 27 }, (_, i) => sha256Hex(Uint8Array.of(i)));
    const anchors = versions.map(version => operationOf(anchor, { name, version }));
    await send('cannery', ...anchors.slice(1));
    const newest = await send('press', anchors[0]!);
    await page.getByRole('link', { name: 'Collections', exact: true }).click();
    await page.getByRole('link', { name }).click();
    await page.waitForURL(url + path);
    expect(await page.textContent('main')).not.toMatch(/0\.85|price|inspection/);
    const first = await texts('#anchors li > a');
    await page.getByRole('link', { name: 'More' }).click();
    await page.waitForURL('**/*?anchors=*');
    const shortened = versions.map(version => `${version.slice(0, 8)}…`);
    expect([...first, ...(await texts('#anchors li > a'))].sort()).toEqual(shortened.toSorted());
    expect(await landing(first[0]!)).toBe(`/anchor/${versions[0]}`);
    expect(await page.locator(`a[href="/tx/${newest}"]`).count()).toBe(1);
    expect(await landing(name)).toBe(path);
    visited.push('/collections', path, `/anchor/${versions[0]}`);
  });

  it('says first that an account is suspended, or that its member has left', async () => {
    const [bob, carrier] = ['bob', 'carrier'].map(name => network.wallets.get(name)!.address);
    expect(await read(`/account/${bob}`, '.state')).toEqual([]);
    await send('grocer', operationOf(updateAccount, { account: bob!, roles: ['submit'], suspended: true }));
    await send('orchard', operationOf(updateMember, { member: 'carrier' as MemberId, name: 'Nordlog', roles: [] }));
    expect(await read(`/account/${bob}`, 'main > .state')).toEqual([expect.stringMatching(/^Suspended: /)]);
    expect(await read(`/account/${carrier}`, 'main > .state')).toEqual([
      expect.stringMatching(/^Its member has left: Nordlog /),
    ]);
    await send('grocer', operationOf(updateAccount, { account: bob!, roles: ['submit'], suspended: false }));
    visited.push(`/account/${carrier}`);
  });

  it.each([PHONE, 800, DESKTOP])('clips nothing, %i wide', async width => {
    await page.setViewportSize({ width, height: 800 });
    const paths = [
      '/',
      '/validators',
      '/parameters',
      '/members',
      '/member/grocer',
      '/blocks',
      '/events',
      '/conflicts',
      '/token/QRT',
      '/verify',
    ];
    const things = [withId('/recall', LOT), withId('/item', LOT), withId('/item', PALLET)];
    for (const path of [
      ...paths,
      ...things,
      ...(width === PHONE ? visited : []),
      `/tx/${result.payment.transaction}`,
    ]) {
      await visit(path);
      expect(await page.evaluate(CLIPPED), path).toEqual([]);
    }
  });

  it('says which validator has failed, and counts the votes that it misses', async () => {
    await visit('/validators');
    expect((await texts('.figures dd'))[0]).toBe('4 of 4');
    const row = page.locator('tr', { hasText: 'node2' });
    const missed = async () => Number.parseInt((await row.locator('[data-name="Missed votes"]').textContent())!, 10);
    const before = await missed();
    killNode(network.nodes[2]!.home);
    await pay(network);
    await row.getByText(/failed|suspect/).waitFor();
    await expect.poll(missed).toBeGreaterThan(before);
    expect((await texts('.figures dd'))[0]).toBe('3 of 4');
  });

  it('verifies a proof with all nodes stopped, and refuses a changed one or another genesis', async () => {
    const proof = readFileSync(result.proof.file);
    const changed = Buffer.from(proof);
    changed[changed.length - 100]! ^= 1;
    const genesis = readFileSync(network.genesisFile, 'utf8');
    await visit('/verify');
    await page.getByText(network.genesisId).waitFor();
    await stopAll();
    await expect(fetch(url)).rejects.toThrow();
    const choose = (name: string, content: Buffer | string) =>
      page.setInputFiles('[type=file]', { name, mimeType: 'application/octet-stream', buffer: Buffer.from(content) });
    const verdict = () => expect.poll(async () => (await texts('[role=status]')).join());

    await page.evaluate(`const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([Uint8Array.of(${[...proof]})], 'dropped.proof'));
      document.querySelector('.drop').dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true }))`);
    await verdict().toMatch(
      new RegExp(`^dropped.proof Valid proof: .*${result.payment.transaction}.*Amount 12\\.50 QRT`),
    );
    await choose('changed.proof', changed);
    await verdict().toMatch(/^changed.proof Not proven: /);
    await choose('empty.proof', '');
    await verdict().toMatch(/^empty.proof Not proven: .*not a proof file/);
    await choose('mailed.txt', `\ufeff${proof.toString('base64').replace(/.{76}/g, '$&\r\n')}`);
    await verdict().toMatch(/^mailed.txt Valid proof/);
    await choose('genesis.json', genesis.replace('quorate-demo', 'other'));
    await verdict().toContain('PROOF_OF_OTHER_CHAIN');
    await choose('genesis.json', genesis);
    await verdict().toMatch(/^mailed.txt Valid proof/);
    expect(await page.textContent('.genesis')).toContain('your genesis.json');
  });
});
