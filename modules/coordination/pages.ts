import { described, html, type ModulePages } from '../../explorer/module.ts';

const inNamespace = (what: string) =>
  described<{ namespace: string }>(({ namespace }) => html`${what} in the namespace ${namespace}`);

export const coordinationPages: ModulePages = {
  operations: {
    'coordination.create': described<{ namespace: string; protocol: string }>(
      ({ namespace, protocol }) => html`Namespace ${namespace} for clients of ${protocol}`,
    ),
    'coordination.setAccess': inNamespace('Change of the members'),
    'coordination.txn': inNamespace('Write of an etcd client'),
    'coordination.multi': inNamespace('Write of a ZooKeeper client'),
    'coordination.grant': inNamespace('New lease'),
    'coordination.adopt': inNamespace('Move of a lease to another gateway'),
    'coordination.renew': inNamespace("Renewal of a gateway's leases"),
    'coordination.revoke': inNamespace('End of a lease'),
    'coordination.expire': inNamespace('Expiry of a lease'),
    'coordination.compact': inNamespace('Compaction'),
    'coordination.check': inNamespace('Check that a lock is held'),
  },
};
