/** All that modules use of the HTTP gateway. A module's part begins with a {@link ModuleHttp}, in its folder `http/`. */
export { schemaOf } from '../../node/rpc/openrpc/payloads.ts';
export { type Ledger, recencyParams } from './ledger.ts';
export type { Gateway, ModuleHttp, Translate, Translator } from './module-http.ts';
export { INSTALLED_PREFIX } from './openapi/schemas.ts';
export { checked } from './server/input.ts';
export { invalidAt, Problem, refusal, unknownKind } from './server/problem.ts';
export { type Call, type Route, route } from './server/route.ts';
