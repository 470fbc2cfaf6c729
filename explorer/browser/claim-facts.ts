/** Shows the content of a proof. All of it is read from the proof, and none is asked of a node. */

import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { isOfInstalledModule, storedValue } from '../../ledger/module/installed.ts';
import { findSchema, type LedgerModule } from '../../ledger/module/module.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import { type Token, tokens } from '../../ledger/system/tokens/token.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Codec, decode } from '../../ledger/types/codec.ts';
import { shapeOf } from '../../ledger/types/shape.ts';
import { printable } from '../html.ts';
import { capitalize } from '../text.ts';
import { element } from './element.ts';
import { createUnits, type Decimals, type Units } from './units.ts';
import { bytesPart, code, factList, list, type Scope, type Shown, valuePart } from './value-facts.ts';

type Claim = VerifiedProof['claim'];

/** Shows the bytes if they were written under rules that this release does not know. */
function decoded(codec: Codec<unknown> | undefined, bytes: Bytes, scope: Scope): Shown {
  const read = codec && decode(codec, bytes);
  // A value without fields, such as the reward pool, has no name but that of its meaning.
  return read?.ok ? valuePart(read.value, scope, shapeOf(codec!).meaning) : bytesPart(bytes);
}

/** Keys are declared like `tokens/balance/<symbol>/<address>`. The longest beginning tells their family. */
function codecOfKey(key: string, rules: readonly LedgerModule[]): Codec<unknown> | undefined {
  if (isOfInstalledModule(key)) return storedValue;
  const families = rules
    .flatMap(({ state }) => Object.entries(state))
    .map(([form, { entry }]) => ({ start: form.split('<')[0]!, codec: entry.codec }))
    .filter(({ start }) => key.startsWith(start));
  return families.sort((a, b) => b.start.length - a.start.length)[0]?.codec;
}

/** The token of amounts that name none: that of a key such as `tokens/balance/QRT/…`, or the staked one. */
function impliedToken(owner: string, { staking }: Genesis): string | null {
  if (/^staking[./]/.test(owner)) return staking?.token ?? null;
  return /^tokens\/(?:token|balance)\/([^/]+)/.exec(owner)?.[1] ?? null;
}

/** A proof of a token, or of its creation, has its decimals. */
function provenDecimals(claim: Claim, genesis: Genesis): Decimals {
  if (claim.type === 'transaction') {
    const created = claim.receipt.events.filter(({ kind }) => kind === 'tokens.created');
    return new Map(created.map(({ attributes }) => [attributes.token!, Number(attributes.decimals)]));
  }
  const symbol = impliedToken(claim.key, genesis);
  if (symbol === null || claim.value === null || claim.key !== tokens.path(symbol)) return new Map();
  const token = decode<Token>(tokens.codec, claim.value);
  return new Map(token.ok ? [[symbol, token.value.decimals]] : []);
}

const titled = (kind: string, content: Shown): HTMLElement =>
  element('div', {}, element('strong', {}, printable(kind)), element('div', {}, content));

function contentOf(
  claim: Claim,
  genesis: Genesis,
  units: Units,
  rules: readonly LedgerModule[],
): Readonly<Record<string, Shown>> {
  const scopeOf = (owner: string): Scope => ({ owner, units, token: impliedToken(owner, genesis), ledger: null });
  if (claim.type === 'state') {
    const { key, value } = claim;
    return { Key: code(key), Value: value === null ? 'none' : decoded(codecOfKey(key, rules), value, scopeOf(key)) };
  }
  const { sender, operations } = claim.transaction.body;
  return {
    Transaction: code(claim.id),
    Sender: code(sender),
    Operations: list(operations, ({ kind, payload }) =>
      titled(kind, decoded(findSchema(rules, kind), payload, scopeOf(kind))),
    ),
    Receipt: list(claim.receipt.events, ({ kind, attributes }) => titled(kind, valuePart(attributes, scopeOf(kind)))),
  };
}

/** `told` are the decimals that the node gives the tokens of this genesis. */
export function claimFacts(
  { claim, assumption }: VerifiedProof,
  genesis: Genesis,
  told: Decimals,
  rules: readonly LedgerModule[],
): HTMLElement[] {
  const units = createUnits(genesis, provenDecimals(claim, genesis), told);
  const facts = Object.entries({ ...contentOf(claim, genesis, units, rules), Assumption: capitalize(assumption) });
  const caveats = units.caveats().map(text => element('p', { className: 'doubt' }, printable(text)));
  return [...caveats, factList(facts, 'facts')];
}
