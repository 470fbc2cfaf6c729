/** `wallet statement`: opening balance, movements and closing balance of an account, as far as a node knows them. */

import type { Command, OptionValues } from 'commander';
import type { HistoryItem, ReceiptEvent } from '../../client/api.ts';
import { readAccount } from '../../client/reading/account-stream.ts';
import { balanceDirection, holdingDirection } from '../../client/reading/balance-change.ts';
import { firstItems, joinPages } from '../../client/reading/pages.ts';
import { fetchEntry } from '../../client/reading/state-reader.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { formatAmount } from '../../client/text/amount.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { stakingParams } from '../../ledger/system/staking/params.ts';
import { holdingOf, holdings } from '../../ledger/system/tokens/token.ts';
import { checkRulesKnown } from '../../ledger/system/validators/rules.ts';
import type { Address } from '../../ledger/types/address.ts';
import { FaultError, ok, unwrap } from '../../ledger/types/errors.ts';
import type { Millis, PublicKey } from '../../ledger/types/ids.ts';
import { type Context, contextOf, modulesOf } from '../context.ts';
import { usageError } from '../fault.ts';
import { csvOf } from '../input/csv.ts';
import { type Period, parseTimeOption, parseTokenSymbol, withPeriodOptions } from '../input/parse.ts';
import { withNames } from '../ledger/idempotency.ts';
import { selectSynced } from '../ledger/nodes.ts';
import { setAsideLabel } from '../module-cli.ts';
import { displayOf, eventDescription, toDisplayValue, toJsonValue } from '../output/display-values.ts';
import { printable, table } from '../output/layout.ts';
import { readAccountNames, resolveAddress } from './store.ts';

/** A change of the balance, and the balance after it, in base units. */
interface Movement {
  readonly time: string;
  readonly amount: bigint;
  readonly token: string;
  readonly balance: bigint;
  readonly what: string;
  /** The other account, or the validator; empty if there is neither. */
  readonly counterparty: string;
  readonly reference: string;
  readonly transaction: string;
}

/** What an account has of a token. What is set aside or staked is not part of the balance. */
interface Holding {
  readonly balance: bigint;
  readonly setAside: bigint;
  readonly staked: bigint;
}

/** What the account had of a token at the beginning and at the end. */
interface TokenTotals {
  readonly token: string;
  readonly decimals: number;
  readonly opening: bigint;
  readonly closing: bigint;
  readonly setAside: { readonly opening: bigint; readonly closing: bigint };
  readonly staked: { readonly opening: bigint; readonly closing: bigint };
}

export interface Statement {
  /**
   * RFC 3339. `since` is later than requested if the node has no earlier history; `until` is no later than right after
   * the latest block.
   */
  readonly since: string;
  readonly until: string;
  /** Whether the statement covers the whole requested period. */
  readonly complete: boolean;
  readonly tokens: readonly TokenTotals[];
  /** The oldest first. */
  readonly movements: readonly Movement[];
}

type StatementContext = Pick<Context, 'rpc' | 'modules'>;

/**
 * Calculates the opening balance backwards, from the present balance and all changes since then, so that earlier
 * history is not needed. `options` also has those that modules add to the command. Throws RULES_TOO_NEW, and
 * PRUNED if the period ended before the history of the node begins.
 */
export async function statementOf(
  context: StatementContext,
  address: Address,
  options: Period & { readonly token?: string },
): Promise<Statement> {
  const { rpc, modules } = context;
  const { token: only, ...period } = options;
  const from = period.since === undefined ? 0 : parseTimeOption('--since', period.since);
  const to = period.until === undefined ? Number.POSITIVE_INFINITY : parseTimeOption('--until', period.until);
  if (from >= to) throw usageError('--until is not after --since', '--until is exclusive: give a later time');
  const { now, rulesVersion } = unwrap(await rpc.call('chain_getStatus', {}));
  // Later rules can change balances in ways that this release would leave out.
  unwrap(checkRulesKnown(rulesVersion, RULES_VERSION_MAX));
  if (from > Date.parse(now))
    throw usageError(`${new Date(from).toISOString()} is in the future`, `the time is now ${now}`);
  const display = displayOf(context);
  const staking = await fetchEntry(rpc, stakingParams);
  const tokenOf = ({ attributes }: ReceiptEvent): string => attributes.token ?? staking?.token ?? '';
  // Fetch the balances before the height: tokens that the account receives after this call appear in events.
  const { balances } = unwrap(await readAccount(rpc, address));
  /** By token, what all events after the period have changed. */
  const laterChanges = new Map<string, Holding>();
  const { items, height, oldest } = await historyOf(rpc, address, period.since, to, event => {
    const token = tokenOf(event);
    const change = changeOf(address, event);
    if (change !== null) laterChanges.set(token, add(laterChanges.get(token) ?? NOTHING, 1n, change));
  });

  const start = await timeAfter(rpc, Math.max(0, oldest - 1));
  const end = await timeAfter(rpc, height);
  if (to <= start && oldest <= 1) {
    const until = new Date(to).toISOString();
    return {
      since: period.since === undefined ? until : new Date(from).toISOString(),
      until,
      complete: true,
      tokens: [],
      movements: [],
    };
  }
  if (to <= start)
    throw new FaultError({
      code: 'PRUNED',
      message: `this node has no history before ${new Date(start).toISOString()}`,
      hint: 'use --rpc with a node that keeps more',
    });

  const relevant = items.flatMap(({ events }) => events.filter(event => changeOf(address, event) !== null));
  const symbols = new Set(
    balances.map(balance => balance.token).concat(relevant.map(tokenOf), [...laterChanges.keys()]),
  );
  const tokens = only === undefined ? [...symbols].sort() : [only];
  const held = await holdingsAt(rpc, address, tokens, height);
  for (const [token, holding] of held) held.set(token, add(holding, -1n, laterChanges.get(token) ?? NOTHING));
  const closing = new Map(held);
  const shown = relevant.filter(event => held.has(tokenOf(event)) && hasLine(address, event));
  const references = await referencesOf(context, shown, options);
  const movements: Movement[] = [];
  for (const { events, time, transaction, sender } of items) {
    for (const [event, name] of withNames(events, sender).toReversed()) {
      const token = tokenOf(event);
      const change = changeOf(address, event);
      const holding = held.get(token);
      if (holding === undefined || change === null) continue;
      held.set(token, add(holding, -1n, change));
      if (!hasLine(address, event)) continue;
      const what =
        event.kind === 'tokens.transferred'
          ? 'payment'
          : eventDescription(
              (await toDisplayValue(event, display)) as ReceiptEvent,
              balanceDirection(address, event),
              modules,
            );
      const amount = change.balance;
      const balance = holding.balance;
      const counterparty = counterpartyOf(address, event);
      const reference = references.get(event) ?? name ?? '';
      movements.push({ time, amount, token, balance, what, counterparty, reference, transaction });
    }
  }
  const totals = tokens.map(async token => {
    const { decimals } = unwrap(await rpc.call('token_get', { token }));
    const first = held.get(token)!;
    const last = closing.get(token)!;
    const setAside = { opening: first.setAside, closing: last.setAside };
    const staked = { opening: first.staked, closing: last.staked };
    return { token, decimals, opening: first.balance, closing: last.balance, setAside, staked };
  });
  const begins = Math.max(from, start);
  return {
    since: new Date(begins).toISOString(),
    until: new Date(Math.max(begins, Math.min(to, end))).toISOString(),
    complete: oldest <= 1 || from >= start,
    tokens: await Promise.all(totals),
    movements: movements.reverse(),
  };
}

/**
 * Fetches everything that concerned an account from `since` up to the present height, the newest first. `oldest` is the
 * first height whose history the node still has. Events from `to` on are only passed to `onLater`: there may be years
 * of them.
 */
async function historyOf(
  rpc: Rpc,
  address: Address,
  since: string | undefined,
  to: Millis,
  onLater: (event: ReceiptEvent) => void,
) {
  const params = { address, ...(since === undefined ? {} : { since }) };
  function withoutLater(items: readonly HistoryItem[]): readonly HistoryItem[] {
    for (const { time, events } of items) if (Date.parse(time) >= to) events.forEach(onLater);
    return items.filter(({ time }) => Date.parse(time) < to);
  }
  let top: HistoryItem | undefined;
  const { items } = unwrap(
    await joinPages(async request => {
      const page = unwrap(await rpc.call('account_getHistory', { ...params, ...request }));
      top ??= page.items[0];
      return ok({ ...page, items: withoutLater(page.items) });
    }),
  );
  const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
  const height = Math.max(finalHeight, top?.height ?? 0);
  // Reading the history may take long, but nodes know balances only at the latest blocks. So fetch what was added
  // meanwhile, up to a height that is still recent.
  const laterParams = { ...params, ...(top && { since: top.time }), height };
  const later = unwrap(await firstItems(rpc, 'account_getHistory', laterParams, Number.POSITIVE_INFINITY));
  const all = [...withoutLater(later.items.filter(item => top === undefined || item.height > top.height)), ...items];
  return { items: all.filter(item => item.height >= later.oldestHeight), height, oldest: later.oldestHeight };
}

/** Returns the references that modules know for events, where the idempotency name of the transaction is not it. */
async function referencesOf(
  { rpc, modules }: StatementContext,
  events: readonly ReceiptEvent[],
  options: OptionValues,
): Promise<ReadonlyMap<ReceiptEvent, string>> {
  const found = await Promise.all(modules.clis.map(({ statement }) => statement?.run(events, { rpc, options })));
  return new Map(found.flatMap(references => [...(references ?? [])]));
}

/** Returns what the account has right after the block at `height`. */
async function holdingsAt(
  rpc: Rpc,
  address: Address,
  tokens: readonly string[],
  height: number,
): Promise<Map<string, Holding>> {
  const keys = tokens.map(token => holdings.path(token, address));
  const answers = await rpc.callMany(
    'state_get',
    keys.map(key => ({ key, height })),
  );
  return new Map(
    tokens.map((token, i) => {
      const { value } = unwrap(answers[i]!);
      const { amount, ...rest } = holdingOf({ get: () => (value === null ? null : fromBase64(value)) }, token, address);
      return [token, { balance: amount, ...rest }];
    }),
  );
}

/**
 * Returns the first moment after a block. Block times always increase, so two statements that meet at this moment cover
 * every block exactly once.
 */
async function timeAfter(rpc: Rpc, height: number): Promise<Millis> {
  const { items } = unwrap(await rpc.call('chain_getBlocks', { from: height, to: height }));
  return Date.parse(items[0]!.header.time) + 1;
}

/** Returns how an event changed each part of what `account` has, or null if it changed nothing. */
function changeOf(account: Address, event: ReceiptEvent): Holding | null {
  const balance = balanceDirection(account, event);
  const setAside = holdingDirection(account, event, 'setAside');
  const staked = holdingDirection(account, event, 'staked');
  if (balance === 0 && setAside === 0 && staked === 0) return null;
  const units = BigInt(event.attributes.amount!);
  return { balance: BigInt(balance) * units, setAside: BigInt(setAside) * units, staked: BigInt(staked) * units };
}

const NOTHING: Holding = { balance: 0n, setAside: 0n, staked: 0n };

const add = (holding: Holding, sign: 1n | -1n, change: Holding): Holding => ({
  balance: holding.balance + sign * change.balance,
  setAside: holding.setAside + sign * change.setAside,
  staked: holding.staked + sign * change.staked,
});

/** Burnt stake has a line although it was not part of the balance: nothing else explains the loss. */
const hasLine = (account: Address, event: ReceiptEvent): boolean =>
  balanceDirection(account, event) !== 0 || event.kind === 'staking.burnt';

function counterpartyOf(account: Address, { attributes }: ReceiptEvent): string {
  const { from, to, validator } = attributes;
  return (from === account ? to : from) ?? (validator === undefined ? '' : publicKeyText(validator as PublicKey));
}

interface Options extends Period {
  readonly token?: string;
  readonly csv?: true;
}

export function registerWalletStatement(wallet: Command): void {
  const statementCommand = withPeriodOptions(
    wallet
      .command('statement <name-or-address>')
      .description('print an account statement: opening balance, payments and closing balance, oldest first'),
  )
    .option('--token <symbol>', 'only this token', parseTokenSymbol)
    .option('--csv', 'CSV output');
  for (const option of modulesOf(wallet).clis.flatMap(module => module.statement?.options() ?? []))
    statementCommand.addOption(option);
  statementCommand
    .addHelpText(
      'after',
      '\nDates are days in UTC; --until ends before the day begins.\n\nExample:\n' +
        '  quorate wallet statement treasury --since 2026-03-01 --until 2026-04-01 --csv > march.csv',
    )
    .action(async (owner: string, options: Options, command: Command) => {
      const context = await selectSynced(contextOf(command));
      const { home, output } = context;
      const address = resolveAddress(context, owner);
      const statement = await statementOf(context, address, options);
      if (!statement.complete)
        output.note(
          `note: the statement begins at ${printable(statement.since)}: ` +
            'this node has no earlier history, but others may',
        );
      output.answer(toJsonValue({ address, ...statement }), () => {
        const rows = rowsOf(statement, setAsideLabel(context.modules));
        if (options.csv) return csvOf([HEAD, ...rows]);
        return table(HEAD, rows, { accountNames: readAccountNames(home) });
      });
    });
}

const HEAD = ['time', 'amount', 'token', 'balance', 'what', 'counterparty', 'reference', 'transaction'];

/** Formats a statement as rows, including the opening and the closing balance of each token. */
function rowsOf({ since, until, tokens, movements }: Statement, asideLabel: string): string[][] {
  const decimals = new Map(tokens.map(token => [token.token, token.decimals]));
  const text = (amount: bigint, token: string): string =>
    (amount < 0n ? '-' : '') + formatAmount(amount < 0n ? -amount : amount, decimals.get(token)!);
  const balanceRows = (at: 'opening' | 'closing', time: string) =>
    tokens.flatMap(({ token, [at]: balance, setAside, staked }) => [
      [time, '', token, text(balance, token), `${at} balance`, '', '', ''],
      ...(setAside[at] === 0n ? [] : [[time, '', token, text(setAside[at], token), asideLabel, '', '', '']]),
      ...(staked[at] === 0n ? [] : [[time, '', token, text(staked[at], token), 'staked', '', '', '']]),
    ]);
  return [
    ...balanceRows('opening', since),
    ...movements.map(({ time, amount, token, balance, what, counterparty, reference, transaction }) => [
      time,
      text(amount, token),
      token,
      text(balance, token),
      what,
      counterparty,
      reference,
      transaction,
    ]),
    ...balanceRows('closing', until),
  ];
}
