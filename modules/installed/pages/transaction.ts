/** What the page of a transaction shows of installed modules: operations, events, and who has a proposed bundle. */
import type { KnownTransaction, ModuleDeclarations, ReceiptEvent } from '../../../client/api.ts';
import { declarationsAt } from '../../../client/reading/declarations.ts';
import {
  type Addition,
  accountLink,
  amount,
  described,
  folded,
  html,
  type ModulePages,
  type Names,
  type Row,
  type RpcCall,
  rows,
  section,
} from '../../../explorer/module.ts';
import { isOfInstalledModule, moduleNameOf } from '../../../ledger/module/installed.ts';
import type { JsonRecord } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { signedKind } from '../rules/signers.ts';
import { moduleLink } from './links.ts';
import { fetchProposed, installationsPart, POLLS_MAX } from './modules.ts';
import { attributeParts, fieldFacts } from './values.ts';

/** A receipt may have thousands. The transaction as JSON has all. */
const EVENTS_MAX = 100;
const PAYMENT = 'tokens.transferred';

/** By the `call` of a page, so that its operations and events ask once for each module. */
const asked = new WeakMap<RpcCall, Map<string, Promise<ModuleDeclarations | null>>>();

function declarationsFor(call: RpcCall, kind: string, height: number | null): Promise<ModuleDeclarations | null> {
  const name = moduleNameOf(kind);
  const pending = asked.getOrInsertComputed(call, () => new Map());
  const id = `${name} ${height}`;
  return pending.getOrInsertComputed(id, () => declarationsAt(call, name, height).finally(() => pending.delete(id)));
}

/** Says why an operation with signers has not run in a transaction; null if it has, or there is none. */
export function whyOnlySigned(events: readonly ReceiptEvent[]): string | null {
  const signed = events.find(
    ({ kind, attributes }) =>
      isOfInstalledModule(kind) && kind === signedKind(moduleNameOf(kind)) && attributes.missing !== '0',
  );
  if (signed === undefined) return null;
  return signed.attributes.missing === '' ? 'it had taken effect before' : 'others still had to sign';
}

export const describeOperation: NonNullable<ModulePages['describe']> = kind => {
  if (!isOfInstalledModule(kind)) return null;
  const module = moduleNameOf(kind);
  return described<JsonRecord>(
    () => html`Operation ${kind.slice(module.length + 1)} of the module ${moduleLink(module)}`,
    {
      async facts(payload, { call, names, height = null }) {
        const declared = (await declarationsFor(call, kind, height))?.operations.find(each => each.kind === kind);
        const fields = fieldFacts(payload, declared?.payload as Shape | undefined, names);
        return [['What it does', declared?.text ? html`<bdi>${declared.text}</bdi>` : null], ...fields];
      },
    },
  );
};

const paymentRow = (
  { attributes: { token = '', from = '', to = '', amount: units = '' } }: ReceiptEvent,
  names: Names,
): Row => ({
  what: html`Payment of ${amount(names, units, token)} from ${accountLink(names, from)} to ${accountLink(names, to)}`,
  about: [],
});

/** No operation names what a module pays, so payments are among them. */
async function eventsOf(call: RpcCall, known: KnownTransaction): Promise<NonNullable<Addition['body']>> {
  const { transaction, receipt, height } = known;
  if (receipt === null || !transaction.operations.some(({ kind }) => isOfInstalledModule(kind))) return () => null;
  const all = receipt.events.filter(({ kind }) => isOfInstalledModule(kind) || kind === PAYMENT);
  const events = all.slice(0, EVENTS_MAX);
  const declared = await Promise.all(
    events.map(({ kind }) => (kind === PAYMENT ? null : declarationsFor(call, kind, height))),
  );
  const rest = all.length > EVENTS_MAX ? html`<p>These are the first ${EVENTS_MAX} of ${all.length} events.</p>` : null;
  return names => {
    const shown = events.map((event, i): Row => {
      const { kind, attributes } = event;
      if (kind === PAYMENT) return paymentRow(event, names);
      return { what: kind, about: attributeParts(attributes, declared[i]?.events[kind] ?? {}, names) };
    });
    return shown.length === 0 ? null : section('Events', [folded(shown, rows), rest]);
  };
}

/** The bundles that a transaction has proposed or voted for, while they are not decided or wait for their height. */
async function awaitedBundles(call: RpcCall, { receipt }: KnownTransaction): Promise<string[]> {
  const votes = receipt?.events.filter(({ kind }) => kind.startsWith('validators.')) ?? [];
  if (votes.length === 0) return [];
  const open = (await fetchProposed(call)).filter(({ proposal }) =>
    votes.some(vote => vote.attributes.proposal === proposal),
  );
  const hashes = new Set(open.map(({ hash }) => hash));
  const versions = new Set(
    votes.flatMap(({ attributes }) => (attributes.change === 'module' ? attributes.concerns! : [])),
  );
  for (const version of [...versions].slice(0, POLLS_MAX)) {
    const [name, hash] = version.split(' ') as [string, string];
    const known = await call('module_get', { name });
    if (known.ok && known.value.scheduled?.hash === hash) hashes.add(hash);
  }
  return [...hashes].slice(0, POLLS_MAX);
}

export async function additionToTransaction(call: RpcCall, known: KnownTransaction): Promise<Addition> {
  const [events, hashes] = await Promise.all([eventsOf(call, known), awaitedBundles(call, known)]);
  const polls = await Promise.all(hashes.map(hash => call('module_pollInstallations', { hash })));
  return {
    body: (names, urlWith) => [
      hashes.map((hash, i) => section('Who has installed it', installationsPart(hash, polls[i]!, names))),
      events(names, urlWith),
    ],
  };
}
