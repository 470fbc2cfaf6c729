import * as v from 'valibot';
import type { LedgerModule } from '../../../ledger/module/module.ts';
import { ok } from '../../../ledger/types/errors.ts';
import { type Method, method } from '../method.ts';
import { openRpcDocument } from '../openrpc/document.ts';

export function discover(methods: readonly Method[], modules: readonly LedgerModule[]): Method {
  // Generated on the first request, since most nodes never get one.
  let document: Readonly<Record<string, unknown>> | null = null;
  return method({
    name: 'rpc.discover',
    summary: 'Returns this API as an OpenRPC document, from which tools can generate clients and documentation.',
    notes: [
      'It has named types in `components.schemas`, the payload of each operation under `OperationJson`, and an ' +
        'example of each method.',
    ],
    params: {},
    result: v.record(v.string(), v.unknown()),
    handler() {
      document ??= openRpcDocument(methods, modules);
      return ok(document);
    },
  });
}
