/** The state of this module. ../spec/state.md explains the placeholders. */

import type { LedgerModule } from '../../../ledger/module/module.ts';
import { admissions } from './admit.ts';
import { alerts } from './alerts.ts';
import { conflicts, conflictsByParty } from './conflicts/conflict.ts';
import { admitters, claims } from './custody/claims.ts';
import { deliveries } from './custody/deliveries.ts';
import { conditions } from './custody/dispositions.ts';
import { recallStatements } from './custody/recall-statements.ts';
import { ends, recalls } from './custody/recalls.ts';
import { declared } from './error-declarations.ts';
import { eventsById } from './event-ids.ts';
import { containments, containmentsByContainer, openContainments } from './items/containers.ts';
import { contents, links } from './items/contents.ts';
import {
  assignedLotMembers,
  assignedLots,
  items,
  lotMembers,
  lots,
  reportedLots,
  thingsByPlace,
} from './items/item.ts';
import { inputs, makings, outputs, uses } from './items/transformations.ts';
import { journalEntries } from './journal.ts';
import { fullPages, lastPages } from './key-lists.ts';
import { pendingAmounts } from './lots/acceptance.ts';
import { balances, shippers, uncounted, uncountedMoves } from './lots/balances.ts';
import { sums, surpluses } from './lots/surplus.ts';
import { descriptions } from './master-data/describe.ts';
import { aliases, attestations, declarationRecords, eventRecords, histories, witnesses } from './record.ts';

export const state: LedgerModule['state'] = {
  'supply/event/<hash>': {
    entry: eventRecords,
    text:
      'The record of an event. Opening stock has one under the id of its transaction. `void` is the hash of the ' +
      'declaration that made it void.',
  },
  'supply/declaration/<hash>/<declaration>': {
    entry: declarationRecords,
    text: 'The record of an error declaration, with its correctiveEventIDs.',
  },
  'supply/attestation/<hash>/<declaration>/<member>': {
    entry: attestations,
    text: 'Another member has recorded the same declaration, or with `event` in its place the same event.',
  },
  'supply/witnesses/<hash>': {
    entry: witnesses,
    text:
      'The height at which the event was first recorded, and the members to which it passes if its recorder ' +
      'declares it an error. Written when the event is first attested or taken over, and kept.',
  },
  'supply/conflict/<hash>': {
    entry: conflicts,
    text: 'Since version 6: the claims of members to a flagged event, oldest first. Removed when it is confirmed.',
  },
  'supply/conflicts/<member or *>/<height>/<hash>/<claimant>': {
    entry: conflictsByParty,
    text: 'Index of these claims under `*`, their member and each of their parties. The height has 15 digits.',
  },
  'supply/masterData/<id>/<member>': {
    entry: descriptions,
    text: 'Since version 6: what a member says about an id, with the attributes in ascending order of their ids.',
  },
  'supply/alias/<SHA-256 of eventID>/<hash>': { entry: aliases, text: 'Index of events by their eventID.' },
  'supply/eventId/<member>/<SHA-256 of eventID>': {
    entry: eventsById,
    text: 'Since version 7: the event that the member has captured under an eventID other than its hash.',
  },
  'supply/declared/<hash>/<member or *>': {
    entry: declared,
    text: 'The hash of a declaration that preceded its event; `*` if it is by an administrator.',
  },
  'supply/history/<id>/<eventTime>/<hash>': {
    entry: histories,
    text: 'Index of every event that names the id. The time is in ms, with 15 digits.',
  },
  'supply/recalled/<id>/<eventTime>/<hash>': {
    entry: recalls,
    text:
      'Index of every event with the disposition recalled, or that sets it as persistentDisposition. The ids are ' +
      'the instances, lots and classes in its lists; for a transformation those of its outputs; its parentID if ' +
      'it has none of these.',
  },
  'supply/recallEnded/<id>/<member>/<eventTime>/<hash>': {
    entry: ends,
    text: 'Index of every other event that unsets recalled as persistentDisposition, by the member that recorded it.',
  },
  'supply/recallStatements/<id>': {
    entry: recallStatements,
    text: 'Only in version 6: the last 64 events of these two indexes for an id, by member.',
  },
  'supply/list/<family>/<id>': { entry: lastPages, text: 'Since version 7: the last page of a list of keys.' },
  'supply/listPage/<family>/<id>/<number>': { entry: fullPages, text: 'Its earlier pages, from 0.' },
  'supply/deliveries/<SHA-256 of id>': {
    entry: deliveries,
    text: 'Since version 7: the last delivery of an item to each of up to 16 members, the latest first.',
  },
  'supply/item/<id>': { entry: items, text: 'An instance. `changed` is the hash of the last record that changed it.' },
  'supply/alerts/<id>': { entry: alerts, text: 'The latest alerts about an id. `time` is that of the block.' },
  'supply/condition/<id>': {
    entry: conditions,
    text:
      'What was said about an item, lot or class, the newest statement last. For each reason and member it keeps ' +
      'the last two that were not void when the last was added. Beyond 32 the oldest are removed, except those ' +
      "of the owner of the prefix and of the item's custodian.",
  },
  'supply/admitter/<id>': { entry: admitters, text: 'The member that admitted the id.' },
  'supply/admission/<lot>/<member>': {
    entry: admissions,
    text: 'Since version 7: the transaction in which the member admitted the lot. Replaced only if it is void.',
  },
  'supply/lotOf/<id>': {
    entry: reportedLots,
    text: 'The first lot named for a thing whose `supply/item` has no lot or does not exist.',
  },
  'supply/claim/<id>/<member>': {
    entry: claims,
    text:
      'The event that gave the member a claim to a thing that another has, and the event with which the member ' +
      'has changed the thing since.',
  },
  'supply/lot/<lot>/<id>': { entry: lotMembers, text: 'Index of the instances that belonged to a lot from the start.' },
  'supply/lot/<lot>/<id>/<hash>': {
    entry: assignedLotMembers,
    text: 'Index of other instances of a lot, with each event that said so later.',
  },
  'supply/lots/<id>/<lot>/<hash>': { entry: assignedLots, text: 'The same index by instance.' },
  'supply/class/<lot>': {
    entry: lots,
    text:
      'A lot. Its origin is that of the first record that made it known, or commissioned once a record ' +
      'commissioned some of it or an instance (a lot named in a link by a member that may not commission it is ' +
      'at most admitted). When such a record is added, void ones are removed first, and it is added only if ' +
      'there is room. Never reversed.',
  },
  'supply/balance/<lot>/<unit>/<place>': {
    entry: balances,
    text:
      'The amounts at a place, in ascending order of eventTime. `since` is the earliest eventTime that added to ' +
      'it since it was last empty.',
  },
  'supply/added/<lot>/<unit>': {
    entry: sums,
    text:
      'The total ever brought in, including receipts from outside, and the total that receipts added beyond what ' +
      'was shipped. Not both zero.',
  },
  'supply/surplus/<lot>/<unit>/<hash>': { entry: surpluses, text: 'The part of the surplus that the event added.' },
  'supply/held/<member>/<thing>': { entry: thingsByPlace, text: 'Index of what a member holds, outermost only.' },
  'supply/transit/<to or *>/<from>/<thing>': { entry: thingsByPlace, text: 'Index of what is in transit.' },
  'supply/toAccept/<lot>/<unit>/<member>': {
    entry: pendingAmounts,
    text: 'What the member has received and not yet accepted.',
  },
  'supply/uncounted/<lot>/<member>': {
    entry: uncounted,
    text:
      'The member brought in some of the lot without a quantity, or attested its receipt while the prefix was ' +
      'unregistered: the record that last did so, or that has moved any of the lot out of its custody since.',
  },
  'supply/moved/<lot>/<place>/<hash>': {
    entry: uncountedMoves,
    text:
      'Index of every event that names the lot without an amount above zero, by the place whose balance a larger ' +
      'amount would have increased. The same for a sale that a rule prevented. A receipt that the signer only ' +
      'observed has none. An attested receipt of a lot under an unregistered prefix counts for the attesting ' +
      'member. Kept if the event is declared an error.',
  },
  'supply/shippers/<lot>/<unit>/<to or *>': {
    entry: shippers,
    text:
      'The members that shipped some of the lot that was not received. The receiver is a member, or the `<id>` ' +
      'of a party that is not one.',
  },
  'supply/contents/<container>': {
    entry: contents,
    text:
      'How many things a container holds, and the first. `depth` is 0 at first, and at least the depth + 1 of ' +
      'each non-empty container that was inside it since it was last empty.',
  },
  'supply/inside/<container>/<thing>': { entry: links, text: 'The contents as a linked list, newest first.' },
  'supply/stay/<thing>/<container>/<hash>': {
    entry: containments,
    text: 'A stay in a container. The hash in the key is that of the event that put the thing in.',
  },
  'supply/staying/<container>/<thing>': {
    entry: openContainments,
    text:
      'The event that began the current stay of a lot in the container, which lasts until none of the lot is ' +
      'left there.',
  },
  'supply/guest/<container>/<hash>/<thing>': {
    entry: containmentsByContainer,
    text: 'Index of the stays by container.',
  },
  'supply/input/<transformation>/<id>/<hash>': { entry: inputs, text: 'Index of what went into a transformation.' },
  'supply/output/<transformation>/<id>/<hash>': { entry: outputs, text: 'Index of what came out of it.' },
  'supply/use/<id>/<transformation>/<hash>': { entry: uses, text: 'Index of the inputs by id.' },
  'supply/making/<id>/<transformation>/<hash>': { entry: makings, text: 'Index of the outputs by id.' },
  'supply/effects/<hash>': {
    entry: journalEntries,
    text:
      'What a declaration restores: keys in ascending order with their previous values, together at most 4 MiB. ' +
      'These are the entries that the record changed under `item`, `balance`, `toAccept`, `uncounted`, ' +
      '`contents`, `inside`, `staying`, `held`, `transit`, `lot`, `lots` or `lotOf`. Absent if an event changed ' +
      'none.',
  },
};
