// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { MODULES } from '../../../app/rules.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { isOfInstalledModule } from '../../../ledger/module/installed.ts';
import { toJson } from '../../../ledger/module/json.ts';
import { check } from '../../../ledger/system/kv/check.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import { packFolder } from '../../../modules/installed/bundle/pack.ts';
import { loadBundle } from '../../../modules/installed/realm/load.ts';
import { checkConformance } from '../../../modules/installed/testing/conformance.ts';
import { testLedger } from '../../../modules/installed/testing/index.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { json, load, probe } from './fixtures.ts';
import { copyKv } from './kv-copy.ts';
import { tutorialSteps } from './tutorial.ts';

const COUNTER = readFileSync(
  join(import.meta.dirname, '../../../modules/installed/template/module.ts.txt'),
  'utf8',
).replaceAll('NAME', 'counter');

function folderWith(files) {
  const folder = temporaryDirectory();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

const pack = source => packFolder(folderWith({ 'module.ts': source }));
const coded = code => expect.objectContaining({ code });

describe('a bundle', () => {
  it('is the same in any folder, and however an editor has saved its sources', () => {
    const windows = COUNTER.replaceAll('\n', '\r\n');
    const saved = [COUNTER, `\ufeff${windows}`, Buffer.from(`\ufeff${windows}`, 'utf16le'), `${COUNTER}\n\n`];
    expect(new Set(saved.map(source => pack(source).hash)).size).toBe(1);
  });

  it('has the sources with their comments, and without types or files that are not imported', () => {
    const { bundle, declarations } = packFolder(
      folderWith({
        'module.ts':
          "import * as q from 'quorate/module';\nimport name, { two } from './parts/index.ts';\nq.ledgerModule({ name, text: `${two()}` });",
        'parts/index.ts': "export { one as two } from '../one.ts';\nexport default 'parts' as const;",
        'one.ts': '/** Why. */\nexport function one(): number {\n  return 1;\n}',
        'secret.ts': 'const password = 1;',
      }),
    );
    expect(declarations).toMatchObject({ name: 'parts', text: '1' });
    expect(bundle).toContain('// ==== one.ts ====\n/** Why. */\nexport function one() {');
    expect(bundle).not.toContain('password');
  });

  it.each([
    ['edited', bundle => bundle.replace('128n', '129n')],
    ['extended', bundle => `${bundle}// more\n`],
    ['cut off', bundle => bundle.slice(0, -200)],
  ])('is refused once it is %s', (_, change) => {
    expect(() => loadBundle(change(pack(COUNTER).bundle))).toThrow(coded('MODULE_CHANGED'));
  });

  it('is no source', () => {
    expect(() => loadBundle(COUNTER)).toThrow(coded('NOT_A_BUNDLE'));
  });
});

describe('packing refuses', () => {
  it.each([
    ["import { readFileSync } from 'node:fs';", 'module.ts:1: a module cannot import node:fs'],
    ["import 'quorate';", 'cannot import quorate'],
    ["import '../outside.ts';", 'cannot import ../outside.ts'],
    ["import './module.ts';", 'without a cycle'],
    ["import './missing';", 'there is no file ./missing'],
    ["import { runQuery } from 'quorate/module';", 'has no runQuery that rules can use'],
    ['const a: = 1;', 'module.ts: Unexpected token (1:10)'],
    ['enum A { B }', '`enum`'],
    ['// \u202e', 'U+202e'],
    ['const a = `\n// ==== other.ts ====\n`;', 'begins a file'],
    ['for (;;);', 'outside its functions does too much work'],
  ])('%s', (line, reason) => {
    expect(() => pack(`${line}\n${COUNTER}`)).toThrow(reason);
  });

  it.each([
    ["name: 'counter'", "name: 'tokens'", 'not the name of a built-in module'],
    ["kind: 'counter.add'", "kind: 'tokens.transfer'", 'must be named counter.someWord'],
    ["'counter/total': {", "'kv/revision': {", 'only the keys below its name'],
    [
      "'counter/total': {",
      "'counter/t<id>': { entry: entry(amount, id => id) }, 'counter/total': {",
      'cannot be told apart',
    ],
    ['operations: [add]', 'operations: [add, add]', 'declared twice'],
    ['TOTAL_TOO_LARGE: {', 'OTHER: {', 'does not declare the refusal TOTAL_TOO_LARGE'],
    ['TOTAL_TOO_LARGE: {', 'EXPIRED: {}, TOTAL_TOO_LARGE: {', 'the ledger itself uses the code EXPIRED'],
    ['{ amount: positiveAmount }', '{ kind: amount }', 'a field "kind"'],
    ['{ amount: positiveAmount }', '{ due_date: amount }', 'a field "due_date"'],
    ["member: 'member'", "member: 'string'", 'must be one of text'],
    ["events: ['counter.added']", "key: ['id'], events: ['counter.added']", 'lacks id'],
    ['export default ledgerModule(', 'export default (', 'must call ledgerModule'],
  ])('%s as %s', (from, to, reason) => {
    expect(() => pack(COUNTER.replace(from, to))).toThrow(reason);
  });

  it.each([
    ["throw new Error('unfinished');", 'probe.run fails for {}: module.ts:11: unfinished'],
    ['while (true);', 'endless loop'],
    ["if (note.get(state) !== null) null.x; note.set(state, 'x');", 'Cannot read'],
  ])('an operation that does %s', (body, reason) => {
    expect(() => checkConformance(load(probe(body)))).toThrow(reason);
  });

  it('a query that fails', () => {
    expect(() =>
      checkConformance(pack(COUNTER.replace('total: sum.get(state) ?? 0n', 'total: sum.get(state)'))),
    ).toThrow('counter.total fails');
  });
});

describe('packing finds what the realm lacks, in a branch that never runs', () => {
  const withUnused = (...lines: string[]): string => `function unused(x, y) {\n${lines.join('\n')}\n}\n${COUNTER}`;

  it.each([
    ['x.byteLength > 16;', '`byteLength`: use length'],
    ["x?.['buffer'];", '`buffer`'],
    ['const { byteOffset } = x;', '`byteOffset`'],
    ['x.sort((a, b) => a.localeCompare(b));', '`localeCompare`'],
    ['new Set(x).union(y);', '`union`'],
    ['x.hasOwnProperty(y);', '`hasOwnProperty`'],
    ['const { PI } = Math;', '`PI`'],
    ['const M = Math; M.sqrt(x);', '`sqrt`'],
    ['Math.max.apply(null, x);', '`apply`'],
    ['struct({ match: amount }); x.match(y);', '`match`'],
    ['x.values().map(y);', '`map` of an iterator'],
    ['const keys = x.keys(); keys.length;', '`length` of an iterator'],
    ['x.flat(2);', 'flat with a depth'],
    ["x.replace(/^a$/, '');", 'replace with a regular expression'],
    ['Object(x);', 'Object as a function'],
    ['x instanceof Error;', 'instanceof with'],
    ['(Date => Date)(Date.now());', 'the clock'],
    ['{ const z = 1; } z;', 'z, which is neither declared'],
  ])('%s', (line, reason) => {
    expect(() => pack(withUnused(line))).toThrow(`module.ts:2: a module cannot use ${reason}`);
  });

  it.each([
    "import { entry as e } from 'quorate/module'; const kept = e;",
    "import { entry as e, listedEntry as l } from 'quorate/module'; const f = x => (x ? l : e)(x, id => id);",
    "import { entry as e } from 'quorate/module'; const f = (...all) => e(...all);",
    "import { entry as e } from 'quorate/module'; export { e };",
    "export { listedEntry as kept } from 'quorate/module';",
    "import * as q from 'quorate/module'; const { entry: kept } = q;",
    "import * as q from 'quorate/module'; const kept = q.entry;",
    "import * as q from 'quorate/module'; const f = x => q['entry'](x, id => id);",
  ])('%s', source => {
    const folder = folderWith({ 'module.ts': `${withUnused()}\nimport './other.ts';`, 'other.ts': source });
    expect(() => packFolder(folder)).toThrow('other.ts:1: a module cannot use `entry` or `listedEntry` other than');
  });

  it('all at once, in all files', () => {
    const files = {
      'module.ts': `${withUnused('x.normalize(); Date.now();', 'try {} catch {}')}\nimport './other.ts';`,
      'other.ts': 'const f = x => x.subarray(1);',
    };
    expect(() => packFolder(folderWith(files))).toThrow(
      /^other.ts:1: .*subarray.*\nmodule.ts:2: .*normalize.*\nmodule.ts:2: .*clock.*\nmodule.ts:3: .*try.*$/,
    );
  });

  it("and leaves the module's own fields, methods and variables alone", () => {
    const own = withUnused(
      'struct({ link: amount, name: amount }); x.link; const { name } = x;',
      'const tools = { search(a) { return a; }, keys: () => [] }; tools.search(1); tools.keys().length; x.source = 1; x.source;',
      'q.entry(x, id => id); for (const entry of x) y({ entry }, entry);',
      'add.apply(x, y); Object.keys(x).map(later); q.union({}); function later() { return later; }',
      'switch (x) { case 1: const z = 1; default: z; } for (const [k, { v }] of x) k + v; x.toString();',
    );
    expect(() => pack(`import * as q from 'quorate/module';\n${own}`)).not.toThrow();
  });
});

it('no built-in module has a name that an installed one can have', () => {
  expect(MODULES.filter(({ name }) => isOfInstalledModule(name))).toEqual([]);
});

it('the rules of kv, packed as they are, give the receipts of the built-in module', () => {
  const folder = temporaryDirectory();
  copyKv(folder, 'store');
  checkConformance(packFolder(folder));
  const ledger = testLedger(folder);
  // An administrator may write any key.
  const roles = ['submit'];
  ledger.send('org0', operationOf(updateAccount, { account: ledger.address('org2'), roles, suspended: false }));
  const value = Uint8Array.of(1, 2);
  const steps = [
    ['org1', put, { key: 'a', value, ttlMs: null, condition: { type: 'absent' } }],
    ['org1', put, { key: 'a', value, ttlMs: null, condition: { type: 'absent' } }],
    ['org2', put, { key: 'a', value, ttlMs: null, condition: null }],
    ['org2', put, { key: 'org1/b', value, ttlMs: null, condition: null }],
    ['org0', put, { key: 'a', value, ttlMs: null, condition: { type: 'changed', revision: 1 } }],
    ['org1', check, { key: 'a', condition: { type: 'created', revision: 1 } }],
    ['org0', remove, { key: 'a', condition: null }],
    ['org0', remove, { key: 'a', condition: null }],
  ];
  const shown = ({ code, concerns, events }) => ({
    code,
    concerns,
    events: events.map(({ attributes }) => attributes),
  });
  const codes = steps.map(([member, definition, payload]) => {
    const builtIn = ledger.send(member, operationOf(definition, payload));
    const installed = ledger.send(
      member,
      json(definition.kind.replace('kv', 'store'), toJson(shapeOf(definition.schema), payload)),
    );
    expect(shown(installed)).toEqual(shown(builtIn));
    return builtIn.code;
  });
  expect(new Set(codes)).toEqual(new Set(['', 'CONDITION_FAILED', 'UNKNOWN_KEY', 'KEY_HELD', 'KEY_RESERVED']));
});

it('the two versions of the tutorial conform, and the second can follow the first', () => {
  const sources = tutorialSteps().filter(({ file }) => /^credit\/(letter|module)\.ts$/.test(file));
  const versions = [2, 3].map(count =>
    folderWith(Object.fromEntries(sources.slice(0, count).map(({ file, text }) => [file, text]))),
  );
  const ledger = testLedger(join(versions[0], 'credit')).install(join(versions[1], 'credit'));
  expect(ledger.queryJson('credit.find', {}).value).toEqual({ items: [], next: null });
  for (const folder of versions) checkConformance(packFolder(join(folder, 'credit')));
});
