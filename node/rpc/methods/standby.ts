import * as v from 'valibot';
import { err, ok } from '../../../ledger/types/errors.ts';
import { fault } from '../../../server/errors.ts';
import { note } from '../../../server/schemas.ts';
import { type Method, method } from '../method.ts';
import type { ChainReader, NodeReader } from '../ports.ts';

export const promote = (node: Pick<NodeReader, 'standby'>, chain: Pick<ChainReader, 'syncStatus'>): Method =>
  method({
    name: 'node_promote',
    summary: 'Makes this node of a standby pair the primary, and returns when it is.',
    scope: 'admin',
    params: {},
    result: v.object({ changed: note('False if it was the primary already.', v.boolean()) }),
    errors: ['NO_STANDBY', 'SYNCING', 'NOT_PROMOTED'],
    async handler() {
      const { standby } = node;
      if (!standby) return err(fault('NO_STANDBY', 'this node is not one of a standby pair'));
      if (standby.role === 'primary') return ok({ changed: false });
      if (chain.syncStatus().syncing) return err(fault('SYNCING', 'this standby is still catching up'));
      if (await standby.promote()) return ok({ changed: true });
      return err(
        fault(
          'NOT_PROMOTED',
          `the signer has not given the lease: ${standby.fault ?? 'the primary has blocks or a quorum that this node lacks'}`,
        ),
      );
    },
  });
