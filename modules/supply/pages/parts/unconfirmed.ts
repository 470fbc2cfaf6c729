/** Marks what rests on a flagged event: the claim of a member, which contradicts the ledger and has moved nothing. */

import type { Receipt } from '../../../../client/api.ts';
import { refusalText } from '../../../../client/transactions/refusals.ts';
import { folded, html, type Part, shortId, warning } from '../../../../explorer/module.ts';
import { isHash } from '../../../../ledger/types/ids.ts';
import { parseId } from '../../rules/epcis/epc-id.ts';
import { itemLabelHtml } from './labels.ts';

export const UNCONFIRMED = html`<strong class="doubt">unconfirmed</strong>`;
export const BY_UNCONFIRMED = html`by an ${UNCONFIRMED} event`;

export const unconfirmedMark = (of: { readonly unconfirmed?: boolean | undefined }): Part =>
  of.unconfirmed ? [', ', UNCONFIRMED] : null;

/** Why an event was flagged. What it concerns is no link, because the ledger may know nothing of it. */
export function conflictWords({ code, concerns }: { readonly code: string; readonly concerns: string }): Part {
  const what = isHash(concerns) ? shortId(concerns) : parseId(concerns).ok ? itemLabelHtml(concerns) : concerns;
  return [refusalText(code), concerns === '' ? null : html` (${what})`, html` <small>${code}</small>`];
}

const flagsIn = (receipt: Receipt | null): Receipt['events'] =>
  receipt?.events.filter(({ kind }) => kind === 'supply.flagged' || kind === 'supply.stillFlagged') ?? [];

export const isFlagged = (receipt: Receipt): boolean => flagsIn(receipt).length > 0;

/** A receipt does not say whether its events were confirmed later. */
export function flagWarnings(receipt: Receipt | null): Part {
  const flags = flagsIn(receipt);
  if (flags.length === 0) return null;
  return [
    folded(flags, some =>
      some.map(({ attributes: { code = '', concerns = '' } }) =>
        warning('Flagged', [': ', conflictWords({ code, concerns })]),
      ),
    ),
    html`<p class="note">A flagged event is only the claim of its sender, and \
moves no custody and no quantity. It is among the <a href="/conflicts">conflicts</a> until it is confirmed or withdrawn.</p>`,
  ];
}
