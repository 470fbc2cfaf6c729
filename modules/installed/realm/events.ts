/** The events of a bundle. Each has exactly its declared attributes, so that exports and subscribers can rely on them. */
import { ATTRIBUTE_FORMS } from '../rules/attributes.ts';
import { signedKind } from '../rules/signers.ts';
import { expose, type Untyped } from './context.ts';
import { charge, compared, scanned } from './meter.ts';
import { isPassedOn, running, runningOperation } from './run.ts';

/** For each attribute: it is hashed, stored and indexed. */
const ATTRIBUTE_STEPS = 64;

export const emit: object = expose((kind: unknown, given: Untyped) => {
  const { name, events } = running().declarations;
  const isDeclared = typeof kind === 'string' && Object.hasOwn(events, kind) && kind !== signedKind(name);
  if (!isDeclared) throw new Error(`the module does not declare the event ${typeof kind === 'string' ? kind : ''}`);
  const declared = events[kind]!;
  const attributes: Record<string, string> = {};
  charge(ATTRIBUTE_STEPS);
  for (const attribute in declared) {
    const type = declared[attribute]!;
    const value = compared(given[attribute]);
    charge(ATTRIBUTE_STEPS);
    if (typeof value !== 'string' || (value !== '' && !ATTRIBUTE_FORMS[type]!(value)))
      throw new Error(`the attribute ${attribute} of ${kind} must be a string with a valid ${type}`);
    attributes[attribute] = value;
  }
  const unknown = Object.keys(scanned(given)).find(
    attribute => !Object.hasOwn(declared, attribute) && !isPassedOn(attribute),
  );
  if (unknown !== undefined) throw new Error(`${kind} has no attribute ${unknown}`);
  runningOperation().emit(kind, attributes);
});
