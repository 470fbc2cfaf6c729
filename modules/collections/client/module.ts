import type { ModuleClient } from '../../../client/module.ts';
import { boolean, list, nullable, number, object, text, time } from '../../../client/rpc/checks.ts';
import { isChainId } from '../../../ledger/types/ids.ts';

const versions = list(object({ signed: text, member: text, isErased: boolean, body: nullable(text) }));

export const collectionsClient: ModuleClient = {
  // Their quorums say how recent an answer is.
  methodFamily: { names: /^private_/, subjectOf: () => 'nothing', arePrivate: true },
  resultChecks: {
    collection_get: object({
      members: list(text),
      writeQuorum: text,
      memberFolders: boolean,
      node: object({ isReplica: boolean, key: text, chainId: value => isChainId(String(value)), now: time }),
    }),
    private_put: object({ members: list(text) }),
    private_get: object({ versions, erasedUntil: number, members: list(text) }),
    private_getBody: text,
    private_listKeys: object({ keys: list(object({ key: text, versions })), next: nullable(text) }),
    private_getHistory: object({ versions, next: nullable(text) }),
    private_waitForVersions: object({ versions, next: text, hasMissed: boolean }),
    private_getEvidence: list(list(text)),
  },
};
