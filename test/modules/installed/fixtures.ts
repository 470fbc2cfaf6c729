import { installedPayload } from '../../../ledger/module/installed.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { writeBundle } from '../../../modules/installed/bundle/format.ts';
import { CONTRACT_EXPORTS } from '../../../modules/installed/realm/contract.ts';
import { loadBundle } from '../../../modules/installed/realm/load.ts';
import { MemoryLedger } from '../../../modules/installed/testing/ledger.ts';

const IMPORTS = `import { ${Object.keys(CONTRACT_EXPORTS).join(', ')} } from 'quorate/module';`;

/** Loads a module of one file, which has the whole contract imported in its first line. */
export const load = source => loadBundle(writeBundle([{ path: 'module.ts', source: `${IMPORTS} ${source}` }]));

export function ledgerWith(source, rulesVersion?: number) {
  const ledger = new MemoryLedger(rulesVersion);
  ledger.activate(load(source));
  return ledger;
}

export const json = (kind, payload = {}) => ({ kind, payload: encode(installedPayload, payload) });

/** A module whose operation `probe.run` has this body. It reports with `say`, and can store a text in `note`. */
export const probe = (body, before = '') => `${before}
const note = entry(text(100), () => 'probe/note');
ledgerModule({
  name: 'probe',
  state: { 'probe/note': { entry: note } },
  events: { 'probe.said': { text: 'text' } },
  refusals: { NO: { text: 'no' } },
  operations: [operation({ kind: 'probe.run', schema: struct({}), apply(context) {
    const { state, sender, emit } = context;
    const say = value => emit('probe.said', { text: String(value) });
    ${body}
    return done;
  } })],
});`;

export const run = (body, before = '', rulesVersion?: number) =>
  ledgerWith(probe(body, before), rulesVersion).send('org0', json('probe.run'));

export const said = receipt => receipt.events.map(({ attributes }) => attributes.text);
