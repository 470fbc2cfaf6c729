/** The part of module.ts for gateways and agents. Import it only from code that a command loads on demand. */

export { checkSameBlock, checkSameNetwork, Follower } from '../gateways/follower/follower.ts';
export { CONTENT_TOO_LARGE, NotTaken, postWebhook, WEBHOOK_BACKOFF } from '../gateways/webhook/post.ts';
export { httpStatus } from '../node/errors.ts';
export { challengeOf } from '../node/rpc/auth/bearer.ts';
export { type Scope, scopeFault } from '../node/rpc/auth/scopes.ts';
export {
  createScheduler,
  discardBody,
  isPipelined,
  type Scheduler,
} from '../node/rpc/http/plain-server.ts';
export { readBody } from '../node/rpc/http/request-body.ts';
export { isResponding } from '../node/rpc/http/response.ts';
export { VERSION } from '../node/version.ts';
export { type Listener, listen } from './auth/listener.ts';
export { type Access, admit, checkHost, loadAuthSettings, openAccess } from './gateway/access.ts';
export { receiveBody } from './gateway/body.ts';
export { pinWallet } from './gateway/network.ts';
export { createGatewayApp, listenAt, type RunningGateway } from './gateway/server.ts';
export { ignoreStdoutErrors } from './gateway/stdout.ts';
export { WalletFolder } from './gateway/wallet-folder.ts';
export { createWarningLimit } from './output/warnings.ts';
export { createPool, type Pool } from './postgres/pool.ts';
