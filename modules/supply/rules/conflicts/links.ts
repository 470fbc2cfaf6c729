/**
 * The links by which traces and recalls follow a flagged event. Each has the hash of the event in its key, and no rule
 * reads it.
 */
import type { ModuleState } from '../../../../ledger/module/operation.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { dispositionSubjects, recallStatementIn, recalls } from '../custody/recalls.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { containments, containmentsByContainer, isLocation } from '../items/containers.ts';
import { assignedLotMembers, assignedLots } from '../items/item.ts';
import { statedLot, withStatedLot } from '../items/registration.ts';
import { inputs, makings, outputs, transformationPath, uses } from '../items/transformations.ts';
import { segment, type Thing } from '../state-keys.ts';

/** Adds or removes the links of a member's claim. Claims of several members share some links. */
export function setLinks(state: ModuleState, member: MemberId, event: EpcisEvent, isPresent: boolean): void {
  const { hash, time } = event;
  const value = isPresent ? true : null;
  const path = transformationPath(member, event);
  for (const { uri } of [...event.inputs, ...event.inputQuantities.map(quantity => quantity.class)]) {
    inputs.set(state, value, path, segment(uri), hash);
    uses.set(state, value, segment(uri), path, hash);
  }
  for (const { uri } of [...event.outputs, ...event.outputQuantities.map(made => withStatedLot(made, event).class)]) {
    outputs.set(state, value, path, segment(uri), hash);
    makings.set(state, value, segment(uri), path, hash);
  }
  const stated = [...event.epcs, ...event.outputs].map(id => [id.uri, statedLot(id, event)] as const);
  for (const [uri, lot] of [...stated, ...event.inputs.map(id => [id.uri, id.lot] as const)]) {
    if (lot === null) continue;
    assignedLotMembers.set(state, value, lot, uri, hash);
    assignedLots.set(state, value, uri, lot, hash);
  }
  // Not the end of a recall: a claim must never make goods look safe.
  if (recallStatementIn(event) === 'recall')
    for (const uri of dispositionSubjects(event)) recalls.set(state, value, uri, time, hash);
  setContainments(state, event, isPresent);
}

/** Nodes rely on containments never being deleted, so one that is removed ends when it begins. */
function setContainments(state: ModuleState, event: EpcisEvent, isPresent: boolean): void {
  const { type, action, parent, hash, time } = event;
  if (parent === null || isLocation(parent) || action !== 'ADD' || type === 'TransactionEvent') return;
  const things: Thing[] = [
    ...event.epcs.filter(({ uri }) => uri !== parent.uri).map(({ uri }) => ({ type: 'item', uri }) as const),
    ...event.quantities
      .filter(quantity => quantity.class.level === 'lot')
      .map(({ class: { uri }, unit }) => ({ type: 'lot', uri, unit }) as const),
  ];
  const period = { from: time, until: isPresent ? null : { at: time, record: hash } };
  for (const thing of things) {
    containments.set(state, period, thing, parent.uri, hash);
    containmentsByContainer.set(state, true, parent.uri, thing, hash);
  }
}
