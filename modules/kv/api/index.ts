import { eventIdempotencyName, isCoveredByIdempotencyName } from '../../../ledger/system/kv/idempotency.ts';
import type { ModuleApi } from '../../../node/module.ts';
import { isKeyChange } from '../client/changes.ts';
import { kvHistoryId, kvMethods } from './methods.ts';
import { keysTopic } from './topic.ts';

export const kvApi: ModuleApi = {
  name: 'kv',
  methods: kvMethods,
  topics: [keysTopic],
  indexes: [
    { type: 'history', idOf: ({ kind, attributes }) => (isKeyChange(kind) ? kvHistoryId(attributes.key!) : null) },
  ],
  purpose: { isStatedBy: event => eventIdempotencyName(event) !== null, appliesTo: isCoveredByIdempotencyName },
};
