/** The texts of the realm. */
import { REALM_TIME_BOUNDED } from '../../../ledger/rules-version.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { type Cost, metered, primitives, real, restrict } from './context.ts';
import { bounded, charge, chargeText, compared, follows, OBJECT_STEPS } from './meter.ts';

const MATCH_STEPS = 2;

function checkedText(self: unknown, args: unknown[]): string {
  assert(typeof self === 'string', 'a method of texts is called on something else');
  primitives(self, args);
  return self;
}

const lengthOfText = (self: unknown, args: unknown[]): number => compared(checkedText(self, args)).length;

/** In the worst case, a search compares at every place. */
const search: Cost = (self, args) => chargeText((lengthOfText(self, args) * String(args[0]).length) / OBJECT_STEPS);

/**
 * Charges for the length that the result can have. In a replacement, `$` can stand for the match or the text around it.
 */
function chargeReplacement(text: string, wanted: string, replacement: string, countMax: number): void {
  if (!follows(REALM_TIME_BOUNDED)) {
    chargeText((text.length + 1) * replacement.length * (replacement.includes('$') ? text.length + 1 : 1));
    return;
  }
  const signs = replacement.split('$').length - 1;
  const length = replacement.length + signs * (/\$[`']/.test(replacement) ? text.length : wanted.length);
  charge(signs);
  let at = text.indexOf(wanted);
  for (let count = 0; count < countMax && at !== -1; count++) {
    charge(MATCH_STEPS + signs);
    chargeText(length);
    const next = at + Math.max(wanted.length, 1);
    at = next > text.length ? -1 : text.indexOf(wanted, next);
  }
}

const methods = metered(real.String.prototype, {
  'at charAt charCodeAt codePointAt': (self, args) => void checkedText(self, args),
  'concat endsWith isWellFormed slice startsWith substring trim trimEnd trimStart': lengthOfText,
  'includes indexOf lastIndexOf': search,
  split: (self, args) => {
    search(self, args);
    charge(self.length);
  },
  replace: (self, args) => {
    search(self, args);
    chargeReplacement(self, String(args[0]), String(args[1]), 1);
  },
  replaceAll: (self, args) => {
    search(self, args);
    chargeReplacement(self, String(args[0]), String(args[1]), Infinity);
  },
  'padEnd padStart': (self, args) => chargeText(lengthOfText(self, args) + bounded(args[0])),
  repeat: (self, args) => chargeText(bounded(lengthOfText(self, args) * bounded(args[0]))),
  'toLowerCase toUpperCase': (self, args) => {
    lengthOfText(self, args);
    assert(!/[\u0080-\uffff]/.test(self), 'only ASCII text can change its case: Unicode differs between nodes');
  },
});

export function restrictTexts(): void {
  const later = metered(real.String.prototype, { toString: checkedText });
  restrict(real.String.prototype, 'a text', { methods, later, kept: ['length'] });
}
