import type { KnownTransaction, Receipt } from '../../client/api.ts';
import { concernsMeaning } from '../../client/text/meanings.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { fetchRefusalText, isOwnRefusal } from '../../client/transactions/refusals.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { ok } from '../../ledger/types/errors.ts';
import { backAndMore, type Fact, facts, live, PAGE_SIZE, section, warning } from '../components.ts';
import { type Html, html, type Part } from '../html.ts';
import {
  accountLink,
  amount,
  blockLink,
  link,
  pageUrl,
  timeElement,
  transactionLink,
  transactionUrl,
} from '../links.ts';
import { type ComposedHandler, fetchAdditions, firstAnswer, type Modules, type Operation } from '../module-pages.ts';
import { fetchNames, type Names } from '../names.ts';
import { type PageHandler, type PageResponse, page, parseNumber, type RpcCall } from '../page-handler.ts';
import { isProvable, proofFile, proofPart } from '../proof.ts';
import { detailOf, operationWords, referenceOf, transactionWords, usedReference } from '../transaction-words.ts';

/** `from` is the index of the first operation to show. With `as=json`, all of the transaction comes as a file. */
export const transaction: ComposedHandler = async (call, { id: wanted = '', from, as }, modules) => {
  const found = await call('tx_get', { id: wanted });
  if (!found.ok) return found;
  if (as === 'json') return ok(jsonFile(found.value));
  const status = await call('chain_getStatus', {});
  if (!status.ok) return status;
  const known = found.value;
  const { id, sender, operations } = known.transaction;
  const names = await fetchNames(call, known);
  const view: View = { call, known, names, modules };
  const added = await fetchAdditions(modules, ({ transaction }) => transaction?.(call, known));
  const only = operations.length === 1 ? await partOf(operations[0]!, view) : null;
  const parts = only === null ? await partsOf(view, parseNumber(from) ?? 0) : null;
  const url = transactionUrl(id);
  const hasProof = isProvable(status.value) && known.status === 'final';
  const body = html`<h1>${transactionWords(known.transaction, names, modules, { receipt: known.receipt })}</h1>
<p>by ${accountLink(names, sender)}</p>
${await stateOf(view)}
${added.body(names, query => pageUrl(url, query))}${parts}
${details(known, only)}
${hasProof ? proofPart(`${url}/proof`, proofName(id), 'that this transaction is recorded', { transaction: id }) : null}`;
  const isLive = known.status !== 'final';
  return page(`Transaction ${id.slice(0, 8)}`, isLive ? live(body) : body, isLive);
};

interface View {
  readonly call: RpcCall;
  readonly known: KnownTransaction;
  readonly names: Names;
  readonly modules: Modules;
}

export const proof: PageHandler = async (call, { id = '' }) =>
  proofFile(proofName(id), await call('tx_getProof', { id }));

const proofName = (id: string): string => `${id.slice(0, 8)}.proof`;

const jsonFile = (known: KnownTransaction): PageResponse => ({
  type: 'file',
  name: `${known.transaction.id.slice(0, 8)}.json`,
  bytes: utf8(JSON.stringify(known, null, 2)),
});

/** Follows a part that is too long for a page. */
const cutOff = (id: string, what: string): Html =>
  html`<p>${what} ${link(pageUrl(transactionUrl(id), { as: 'json' }), 'The whole transaction as JSON')}</p>`;

/** Events shown of a receipt, which may have thousands. */
const EVENTS_MAX = 100;

/** `only` is the operation of a transaction that has a single one. */
function details({ transaction, receipt, height, time, status }: KnownTransaction, only: OperationPart | null): Html {
  const count = receipt?.events.length ?? 0;
  const events = receipt?.events.slice(0, EVENTS_MAX) ?? [];
  const rest =
    count > EVENTS_MAX ? cutOff(transaction.id, `These are the first ${EVENTS_MAX} of ${count} events.`) : null;
  return section(only === null ? 'Transaction' : 'Details', [
    facts([
      ...(only?.facts ?? []),
      ['Recorded', time && timeElement(time)],
      ['Block', height !== null && status === 'final' ? blockLink(height) : height],
      ['Depends on', transaction.after && transactionLink(transaction.after)],
      [
        'Signed with',
        transaction.signatures.length === 0
          ? null
          : transaction.signatures.map(({ key }) => html`<div><code>${key}</code></div>`),
      ],
      ['Transaction id', html`<code>${transaction.id}</code>`],
    ]),
    only?.sent ?? null,
    events.length === 0
      ? null
      : html`<details><summary>Receipt</summary>${rest}<pre>${JSON.stringify(events, null, 2)}</pre></details>`,
  ]);
}

async function stateOf(view: View): Promise<Html> {
  const { known, modules } = view;
  const { transaction, status, receipt, depth, finalityDepth } = known;
  if (receipt === null) return html`<p class="state">Waiting for a block.</p>`;
  const finality =
    status === 'final' ? 'final' : `in a block with ${depth ?? 0} of ${finalityDepth} confirmations: not final yet`;
  if (receipt.succeeded) {
    const outcome = await firstAnswer(modules, ({ outcome }) => outcome?.(receipt));
    return html`<p class="state"><strong class="good">${outcome ?? 'Done'}</strong>, ${finality}</p>`;
  }
  const reference = usedReference(known, modules);
  if (reference !== null) {
    const reason = html`${reference} was already done, so nothing was changed`;
    return html`<p class="state"><strong>Duplicate:</strong> ${reason}.</p>`;
  }
  const { code, concerns, operation } = receipt;
  const kind = transaction.operations[operation]?.kind;
  return warning('Refused', [
    transaction.operations.length === 1 ? null : ` because of part ${operation + 1}`,
    `: ${await fetchRefusalText(view.call, { code, height: known.height }, kind)}`,
    concerns === '' ? null : html` (${await concernOf(receipt, view)})`,
    html`. Nothing was changed. <small>${code}, ${finality}</small>`,
  ]);
}

/** What a refusal concerns, as a link if it has a page. */
async function concernOf(receipt: Receipt, { known, names, modules }: View): Promise<Part> {
  const { code, concerns } = receipt;
  if (names.accountMembers.has(concerns)) return accountLink(names, concerns);
  if (isOwnRefusal(code, known.transaction.operations[receipt.operation]?.kind)) return concerns;
  if (concernsMeaning(code, concerns) === 'time') return timeElement(formatTimestamp(Number(concerns)));
  const shown = await firstAnswer(modules, ({ concern }) => concern?.(receipt, known.transaction, names));
  if (shown !== null) return shown;
  const [token, ...others] = names.tokenDecimals.keys();
  const isAmount = code === 'INSUFFICIENT_BALANCE' && token !== undefined && others.length === 0;
  return isAmount ? amount(names, concerns, token) : concerns;
}

/** What a page shows of an operation below its description. */
interface OperationPart {
  readonly facts: readonly Fact[];
  readonly sent: Html;
}

async function partOf(operation: Operation, { call, known, names, modules }: View): Promise<OperationPart> {
  const { id, sender, operations } = known.transaction;
  const reference = referenceOf(operations, operation, modules);
  const context = { call, names, sender, reference, height: known.height, receipt: known.receipt };
  const { facts, sent, isWhole } = await detailOf(operation, context, modules);
  const rest = isWhole ? null : cutOff(id, `These are only the first ${sent.length} characters.`);
  return {
    facts,
    sent: html`<details><summary>As sent</summary>${rest}<pre>${sent}${isWhole ? null : '\n…'}</pre></details>`,
  };
}

/** The operations of a transaction that has several, from the index `start` on. */
async function partsOf(view: View, start: number): Promise<Part> {
  const { known, names, modules } = view;
  const { id, operations } = known.transaction;
  const articles = operations.slice(start, start + PAGE_SIZE).map(async (operation, i) => {
    const part = await partOf(operation, view);
    return html`<article><p class="state">${start + i + 1}. ${operationWords(operation, names, modules, known.receipt)}</p>
${facts(part.facts)}
${part.sent}</article>
`;
  });
  return [
    section(`Details, in ${operations.length} parts`, await Promise.all(articles)),
    backAndMore(transactionUrl(id), start, operations.length),
  ];
}
