import { NODE_MODULES } from '../../../app/node.ts';
import type { FoundEvent, KeyChange, MethodName, Methods } from '../../../client/api.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { inProcessClient } from '../../../node/rpc/http/in-process-client.ts';
import { methods } from '../../../node/rpc/methods/methods.ts';
import type { OrderedReader } from '../../../node/rpc/ports.ts';
import { PALLET, SERIAL } from '../../modules/supply/rules/ids.ts';
import { callSlices } from '../../support/scheduler.ts';
import { unlimited } from '../node/rpc/context.ts';
import { addressOf, memoryLedger, transferOf } from '../node/rpc/ledger.ts';

const SHIPPING = {
  hash: '11'.repeat(32),
  eventID: null,
  clientEventID: null,
  voidedBy: null,
  correctedBy: [],
  attestedBy: ['shop'],
  type: 'ObjectEvent',
  action: 'OBSERVE',
  bizStep: 'https://ref.gs1.org/cbv/BizStep-shipping',
  eventTime: '2026-01-02T03:04:05.000Z',
  recordTime: '2026-01-02T03:05:00.000Z',
  member: 'org',
  height: 1,
  transaction: '22'.repeat(32),
  disposition: 'https://ref.gs1.org/cbv/Disp-in_transit',
  readPoint: 'https://id.gs1.org/414/9521321000001',
  bizLocation: null,
  orders: [{ type: 'https://ref.gs1.org/cbv/BTT-po', id: 'https://orders.example/po/P-700' }],
  sources: ['417/9521321000001', '414/9521321000001'].map(key => ({ type: 'party', id: `https://id.gs1.org/${key}` })),
  destinations: [],
  things: [PALLET(1), SERIAL(1)].map(id => ({ id, role: 'object', quantity: null, unit: null })),
  thingsCount: 12,
} as unknown as FoundEvent;

/** The test ledger has no index of events. Searches with these filters find one event, and all others find none. */
const isShipping = ({ order, lot, place, bizStep }: Methods['supply_findEvents']['params']): boolean =>
  bizStep === 'commissioning' ||
  ['4500017', 'P-700', SHIPPING.orders[0]!.id].includes(order!) ||
  ['A-0901', '260901'].includes(lot!) ||
  place === '4012345000009';

const CHANGE = {
  revision: 3,
  createRevision: 1,
  value: 'Ny4yMA==',
  until: null,
  transaction: '33'.repeat(32),
  sender: addressOf('alice'),
  height: 2,
  index: 0,
  time: '2026-01-02T03:04:07.006Z',
} as unknown as KeyChange;

/** The test ledger has no index of keys either. These are the changes that it returns; `old` was deleted. */
const CHANGES: ReadonlyMap<string, readonly KeyChange[]> = new Map([
  ['org/price', [CHANGE, { ...CHANGE, revision: 1, value: 'Nw==', time: '2026-01-02T03:04:06.006Z' }]],
  ['old', [{ ...CHANGE, value: null }]],
  [`${addressOf('alice')}/once/invoice-4711`, [{ ...CHANGE, transaction: transferOf('alice', 'bob', 5n).id }]],
]);

/** Makes calls with `call`, and replaces those parts of the results of one method that `change` returns. */
export const changing =
  <M extends MethodName>(
    call: RpcCall,
    changed: M,
    change: (result: Methods[M]['result'], params: Methods[M]['params']) => object,
  ): RpcCall =>
  async (method, params) => {
    const answer = await call(method, params);
    if (!answer.ok || (method as MethodName) !== changed) return answer;
    const result = answer.value as Methods[M]['result'];
    return ok(Object.assign({}, result, change(result, params as Methods[M]['params']))) as never;
  };

/** Makes calls with `call`, except for those of one method, which fail. */
export const failing =
  (call: RpcCall, failed: MethodName, code = 'BUSY', data = {}): RpcCall =>
  async (method, params) =>
    method === failed ? err({ code, message: code, hint: '', data }) : call(method, params);

/** The ledger of the API's tests, called in the same way as the pages of a node call it. */
export function createTestLedger({ supply }: { readonly supply?: OrderedReader } = {}) {
  const known = memoryLedger();
  const ledger = supply ? { ...known, state: { ...known.state, index: () => supply } } : known;
  const list = methods(ledger, NODE_MODULES);
  const protocol = {
    methods: new Map(list.map(each => [each.name, each])),
    slices: callSlices(),
    recordCall() {},
    recordError(_what: string, error: unknown) {
      throw error;
    },
  };
  const call: RpcCall = inProcessClient(protocol, unlimited);
  const callWithIndexes: RpcCall = async (method, params) => {
    const changes = method === 'kv_getHistory' && CHANGES.get((params as { key: string }).key);
    if (changes)
      return ok({ items: changes, next: 'MQ', oldestHeight: 1 } as unknown as Methods[typeof method]['result']);
    if (method !== 'supply_findEvents' || !isShipping(params as Methods['supply_findEvents']['params']))
      return call(method, params);
    return ok({ items: [SHIPPING], next: 'MQ', oldestHeight: 5 } as unknown as Methods[typeof method]['result']);
  };
  return { ledger, call: callWithIndexes };
}
