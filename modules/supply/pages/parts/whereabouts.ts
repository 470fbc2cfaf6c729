/** Describes where something is and who is responsible for it. */

import type { LotState, Whereabouts } from '../../../../client/api.ts';
import { type Html, html, memberLink, type Names, type Part } from '../../../../explorer/module.ts';
import { itemsText } from '../../client/units.ts';
import { itemLabelHtml, quantityText } from './labels.ts';

/** A part of a lot in one place. */
export interface Share {
  readonly where: Whereabouts;
  readonly amount: string;
}

export const sharesOf = ({ stock, items = [] }: LotState): readonly Share[] => [
  ...stock.map(where => ({ where, amount: quantityText(where.quantity, where.unit) })),
  ...items.map(where => ({ where, amount: itemsText(where.count) })),
];

/** The receiver of a shipment: a member, or a party outside the network. */
export const receiver = (names: Names, to: string): Part =>
  names.members.has(to) ? memberLink(names, to) : itemLabelHtml(to);

const PLACE_WORDS: Readonly<Record<Whereabouts['status'], string>> = {
  held: 'held',
  transit: 'in transit',
  leftNetwork: 'left the network',
  consumed: 'used up',
  decommissioned: 'taken out of use',
  inside: 'in a container',
  unknown: 'outside the network',
};

/** The place in the same words as {@link whereWords}, without the parties. */
export const placeText = ({ status, to }: Whereabouts): string =>
  status === 'leftNetwork' && to === null ? 'sold' : PLACE_WORDS[status];

/** The place of a thing. For a thing in a container, this is the place of the outermost container. */
export function whereWords(names: Names, { status, member, to }: Whereabouts): Html {
  const responsible = member === null ? 'nobody' : memberLink(names, member);
  switch (status) {
    case 'held':
      return html`Held by ${responsible}`;
    case 'transit':
      return html`In transit from ${responsible} to ${to === null ? 'any member' : receiver(names, to)}`;
    case 'leftNetwork':
      return to === null
        ? html`Sold by ${responsible}`
        : html`Left the network from ${responsible} to ${receiver(names, to)}`;
    case 'consumed':
      return html`Used up by ${responsible}`;
    case 'decommissioned':
      return html`Taken out of use by ${responsible}`;
    case 'inside':
      return html`In a container`;
    case 'unknown':
      return html`Outside the network, as far as is known`;
  }
}
