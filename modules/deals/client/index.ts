/** What applications import as `quorate/deals`. */
export { callOff } from '../rules/call-off.ts';
export { checkpoint } from '../rules/checkpoint.ts';
export { open } from '../rules/open.ts';
export { report } from '../rules/report.ts';
export { setAside } from '../rules/set-aside.ts';
export { settle } from '../rules/settle.ts';
export { trust } from '../rules/trust.ts';
export { settleDeal } from './deal.ts';
export { checkCanSign } from './party.ts';
export { dealStatus } from './status.ts';
export { type AgreedPayment, checkMutualTrust, readDeal } from './terms.ts';
