/**
 * The tests with processes and sockets that `npm test` runs. They need only Node and npm. All others run in `.ci/run`,
 * so a file belongs here only if it is the one path through a new feature.
 */

const FEATURES = [
  'e2e/single-validator',
  'e2e/cli',
  'e2e/send',
  'e2e/monitoring',
  'e2e/stored-network',
  'e2e/pow',
  'gateways/http/e2e/gateway',
  'gateways/sql/e2e/export',
  'gateways/webhook/e2e/export',
  'modules/collections/e2e/cli',
  'modules/coordination/gateway/e2e/etcd',
  'modules/coordination/gateway/e2e/zookeeper',
  'modules/deals/e2e/readme',
  'modules/evm/e2e/cli',
  'modules/installed/e2e/surfaces',
  'modules/kv/e2e/readme',
  'modules/sources/e2e/publish',
  'modules/supply/e2e/supply',
  'modules/supply/gateway/e2e/rest',
];

/** With several nodes. */
const SCENARIOS = [
  'e2e/kill',
  'e2e/failover',
  'e2e/wipe',
  'e2e/snapshot',
  'e2e/reconnection',
  'e2e/engine-change',
  'e2e/staking',
  'e2e/signer',
  'e2e/subscription',
  'byzantine/garbage',
];

export const PATHS: readonly string[] = [...SCENARIOS, ...FEATURES].map(name => `test/${name}.test.ts`);
