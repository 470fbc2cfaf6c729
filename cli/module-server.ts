/** The part of module.ts for gateways and agents. Import it only from code that a command loads on demand. */

export { checkSameNetwork, Follower } from '../gateways/follower/follower.ts';
export { CONTENT_TOO_LARGE, NotTaken, postWebhook, WEBHOOK_BACKOFF } from '../gateways/webhook/post.ts';
export { type Listener, listen } from './auth/listener.ts';
export { checkHost, loadAuthSettings, openAccess } from './gateway/access.ts';
export { pinWallet } from './gateway/network.ts';
export { ignoreStdoutErrors } from './gateway/stdout.ts';
export { WalletFolder } from './gateway/wallet-folder.ts';
export { createWarningLimit } from './output/warnings.ts';
export { createPool, type Pool } from './postgres/pool.ts';
