/** The part of module.ts for gateways and agents. Import it only from code that a command loads on demand. */

export { checkSameBlock, checkSameNetwork, Follower } from '../gateways/follower/follower.ts';
export { CONTENT_TOO_LARGE, NotTaken, postWebhook, WEBHOOK_BACKOFF } from '../gateways/webhook/post.ts';
export { challengeOf } from '../server/auth/bearer.ts';
export { type Scope, scopeFault } from '../server/auth/scopes.ts';
export { httpStatus } from '../server/errors.ts';
export {
  createScheduler,
  discardBody,
  isPipelined,
  type Scheduler,
} from '../server/http/plain-server.ts';
export { readBody } from '../server/http/request-body.ts';
export { isResponding } from '../server/http/response.ts';
export { VERSION } from '../server/version.ts';
export { type Listener, listen } from './auth/listener.ts';
export { type Access, admit, checkHost, loadAuthSettings, openAccess } from './gateway/access.ts';
export { receiveBody } from './gateway/body.ts';
export { pinWallet } from './gateway/network.ts';
export { createGatewayApp, listenAt, type RunningGateway } from './gateway/server.ts';
export { ignoreStdoutErrors } from './gateway/stdout.ts';
export { WalletFolder } from './gateway/wallet-folder.ts';
export { createWarningLimit } from './output/warnings.ts';
export { createPool, type Pool } from './postgres/pool.ts';
