/**
 * Tells which fields are times or amounts, from what the modules declare. It goes by the name of a field within its
 * module, because what a node returns need not have the shape of any codec.
 */

import { MODULE_CLIENTS } from '../../app/client.ts';
import { MODULES } from '../../app/rules.ts';
import { moduleNameOf } from '../../ledger/module/installed.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { type Meaning, type Shape, shapeOf } from '../../ledger/types/shape.ts';

type NamedMeaning = readonly [field: string, meaning: Meaning];

function meaningsIn(shape: Shape, field = ''): NamedMeaning[] {
  if (shape.meaning !== undefined) return [[field, shape.meaning]];
  if ('item' in shape) return meaningsIn(shape.item, field);
  if (shape.type === 'struct') return Object.entries(shape.fields).flatMap(([name, inner]) => meaningsIn(inner, name));
  return shape.type === 'union' ? Object.values(shape.variants).flatMap(variant => meaningsIn(variant.shape)) : [];
}

function meaningsOf({ operations, state, events }: LedgerModule): ReadonlyMap<string, Meaning> {
  const codecs = [...operations.map(({ schema }) => schema), ...Object.values(state).map(({ entry }) => entry.codec)];
  const all = [
    ...codecs.flatMap(codec => meaningsIn(shapeOf(codec))),
    ...Object.values(events).flatMap(Object.entries),
  ];
  return new Map(all.filter(([, meaning]) => meaning === 'time' || meaning === 'amount'));
}

const DECLARED = new Map(MODULES.map(module => [module.name, meaningsOf(module)]));

const HAND_WRITTEN = new Map(MODULE_CLIENTS.flatMap(({ meanings = {} }) => Object.entries(meanings)));

/** `owner` is the kind of the operation or event, or the state key, that has the field. */
export function meaningOf(field: string, owner: string): Meaning | undefined {
  const module = moduleNameOf(owner);
  return DECLARED.get(module)?.get(field) ?? HAND_WRITTEN.get(`${module}.${field}`);
}
