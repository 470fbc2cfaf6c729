import { ledgerModule } from '../../../ledger/module/module.ts';
import { compact } from './compact.ts';
import { adopt, expire, grant, renew, revoke } from './leases.ts';
import { check } from './locks.ts';
import { multi } from './multi.ts';
import { create, setAccess } from './namespace.ts';
import { lastPages, pages } from './ordered-set.ts';
import { DECLINES } from './request.ts';
import { createdCounts, heads, holders, keepers, keys, leases, log, namespaces } from './state.ts';
import { txn } from './txn.ts';

/** The keys, trees, leases and locks behind the gateways for etcd and ZooKeeper. */
export const coordination = ledgerModule({
  name: 'coordination',
  uses: ['members'],
  operations: [create, setAccess, txn, multi, grant, adopt, renew, revoke, expire, compact, check],
  state: {
    'coordination/namespace/<namespace>': {
      entry: namespaces,
      text: 'A namespace. No list of writers stands for all members. All can read it, whatever `readers` has.',
    },
    'coordination/created/<member>': { entry: createdCounts, text: 'How many namespaces a member has created.' },
    'coordination/head/<namespace>': { entry: heads, text: 'How far its revisions, its log and compaction have come.' },
    'coordination/log/<namespace>/<position>': { entry: log, text: 'A change. The position has 16 digits.' },
    'coordination/key/<namespace>/<key>': { entry: keys, text: 'A key, by its name.' },
    'coordination/lease/<namespace>/<id>': { entry: leases, text: 'A lease.' },
    'coordination/keeper/<namespace>/<member>/<id>': { entry: keepers, text: 'A keeper, while it has leases.' },
    'coordination/holder/<namespace>/<lock>': { entry: holders, text: 'Who holds a lock.' },
    'coordination/page/<set>/<page>': { entry: pages, text: 'A page of an ordered set. Its root is page 0.' },
    'coordination/pages/<set>': { entry: lastPages, text: 'The number of the last page of an ordered set.' },
  },
  events: {
    'coordination.configured': { namespace: 'text', owner: 'member' },
    'coordination.applied': { namespace: 'text', before: 'number', revision: 'number', position: 'number' },
    'coordination.declined': {
      namespace: 'text',
      revision: 'number',
      position: 'number',
      reason: 'text',
      step: 'number',
    },
    'coordination.expired': { namespace: 'text', lease: 'text', member: 'member' },
    'coordination.released': {
      namespace: 'text',
      lock: 'text',
      key: 'text',
      member: 'member',
      sequencer: 'number',
      since: 'time',
    },
  },
  refusals: {
    UNKNOWN_NAMESPACE: { text: 'there is no such namespace', concerns: 'the namespace in the payload' },
    NAMESPACE_EXISTS: { text: 'a namespace has that name', concerns: 'the namespace in the payload' },
    TOO_MANY_NAMESPACES: { text: 'the member has created 64 namespaces', concerns: "the sender's member" },
    READING_IS_PUBLIC: {
      text: 'every member can read a namespace, so its readers cannot be limited',
      concerns: 'nothing',
    },
    NOT_A_WRITER: { text: 'the member may not write to the namespace', concerns: "the sender's member" },
    OTHER_PROTOCOL: { text: 'the namespace is for another protocol', concerns: 'that protocol' },
    LOCK_NOT_HELD: {
      text: 'the member does not hold the lock under that sequencer',
      concerns: 'the sequencer of the holder; empty if there is none, or if the lease of the sender has run out',
    },
  },
  reasons: DECLINES,
});
