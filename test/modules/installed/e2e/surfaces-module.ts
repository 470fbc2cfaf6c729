/** The source of a module with awkward names, in three versions. Its name collides with a table and a type of the API. */

/** Version 2 replaces an operation and adds an event. Version 3 adds to a table an event that version 1 has emitted. */
export const sourceOf = (version: 1 | 2 | 3): string => `
import { address, amount, done, entry, ledgerModule, listedEntry, memberId, moduleAccount, operation, option, pay, query,
  refuse, struct, text, timestamp, uint } from 'quorate/module';

export const orders = listedEntry(struct({ due: timestamp, amount }), (id: string) => \`contract/order/\${id}\`);

export const open = operation({
  kind: 'contract.open',
  text: 'Opens <b>an order</b>.',
  schema: struct({ id: text(200), due: timestamp, amount, buyer: option(memberId)${version > 1 ? ', rank: uint()' : ''} }),
  refusals: ['CONFLICT'],
  apply(context, { id, due, amount, buyer }) {
    if (id.length < 100 && orders.get(context.state, id) !== null) return refuse('CONFLICT', '5');
    if (id.length < 100) orders.set(context.state, { due, amount }, id);
    context.emit('contract.opened', { id, dueAt: String(due), amount: String(amount), amountExact: buyer ?? '', xmin: '7' });
    return pay(context, { from: context.sender.address, to: moduleAccount('contract'), token: 'QRT', amount });
  },
});

const settle = operation({
  kind: 'contract.settle',
  schema: struct({ id: text(64), to: address }),
  refusals: ['UNKNOWN_KEY', 'USAGE'],
  apply(context, { id, to }) {
    if (id === '') return refuse('USAGE');
    const order = orders.get(context.state, id);
    if (order === null) return refuse('UNKNOWN_KEY', id);
    orders.set(context.state, null, id);
    context.emit('contract.settled', { id, proposal: 'none' });
    return pay(context, { from: moduleAccount('contract'), to, token: 'QRT', amount: order.amount });
  },
});

const mark = operation({
  kind: 'contract.${version === 1 ? 'ping' : 'mark'}',
  schema: struct({ id: text(64) }),
  apply({ emit }, { id }) {
    emit('contract.${version === 1 ? 'pinged' : 'marked'}', { id${version === 1 ? '' : ", mark: 'm'"} });
    return done;
  },
});

export default ledgerModule({
  name: 'contract',
  text: 'Orders <script>alert(1)</script> with a deposit.',
  operations: [open, settle, mark],
  queries: [query({
    name: 'contract.order',
    params: struct({ id: text(64) }),
    result: option(struct({ due: timestamp, amount })),
    answer: ({ state }, { id }) => orders.get(state, id),
  })],
  state: { 'contract/order/<id>': { entry: orders, text: 'An open order.' } },
  events: {
    'contract.opened': { id: 'text', dueAt: 'time', amount: 'amount', amountExact: 'member', xmin: 'number' },
    'contract.settled': { id: 'text', proposal: 'text' },
    ${version === 1 ? "'contract.pinged': { id: 'text' }" : "'contract.marked': { id: 'text', mark: 'text' }"},
  },
  refusals: {
    CONFLICT: { text: 'that order is open already' },
    UNKNOWN_KEY: { text: 'there is no such order' },
    USAGE: { text: 'an order has a name' },
  },
  tables: {
    orders: { key: ['id'], events: ['contract.opened'${version > 1 ? ", 'contract.marked'" : ''}], deletedBy: ['contract.settled'] },
    calls: { events: ['contract.opened'${version > 2 ? ", 'contract.settled'" : ''}] },
  },
});
`;
