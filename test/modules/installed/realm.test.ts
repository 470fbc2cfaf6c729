// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as published from '../../../modules/installed/client/index.ts';
import { context, listOf } from '../../../modules/installed/realm/context.ts';
import { CONTRACT_EXPORTS } from '../../../modules/installed/realm/contract.ts';
import { GLOBALS } from '../../../modules/installed/realm/intrinsics.ts';
import { patternOf } from '../../../modules/installed/realm/patterns.ts';
import { STATE } from '../../../modules/installed/realm/run.ts';
import { json, ledgerWith, load, probe, run, said } from './fixtures.ts';
import { RUNAWAYS } from './runaways.ts';

describe('the language', () => {
  it.each([
    '1 + 2 * 3 - 4 / 8 % 3',
    '(1, 2) + (3, 4)',
    '2 ** 10 + (-2) ** 3 + 0 ** 0',
    '(2n ** 200n + 5n) >> 190n << 2n',
    "-'3' + +'4' + ~5 + typeof 1n",
    '`a${1}b${`c${null}`}${undefined}`',
    "'b' > 'a' && 'x' in { x: 1 } && !(null != null)",
    '(() => { let a = 1; a += 2; a *= 3; a <<= 1; a ||= 0; return a++ + ++a; })()',
    '(() => { const a = [1, 2]; a[2] = 3; [a[0], a[1]] = [a[1], a[0]]; a[a[1] = 0] += 5; return a.join(); })()',
    "(() => { const o = {}; o['k' + 1] = 1; o[7] = 2; o.z ??= 3; delete o.k1; return Object.entries(o).flat().join(); })()",
    "(() => { const { a, b = 2, ...rest } = { a: 1, c: 3, d: 4 }; const [x, , ...ys] = 'wxyz'; return [a, b, Object.keys(rest).join(), x, ...ys].join(); })()",
    '(({ a = 1, b: [c] } = { b: [5] }, ...more) => a + c + more.length)(undefined, 1, 2)',
    '(() => { for (const [a, ...b] of [[1, 2, 3]]) return (({ x, ...y }) => a + b.length + x + y.z)({ x: 1, z: 2 }); })()',
    "(()=>{switch('a'){case'a':return`b`+1}})()",
    '(function fib(n) { return n < 2 ? n : fib(n - 1) + fib(n - 2); })(15)',
    '(function depth(n) { return n === 0 ? 0 : 1 + depth(n - 1); })(200)',
    '(() => { let n = 0; outer: for (let i = 0; i < 5; i++) for (const j of [1, 2, 3]) { if (j === 2) continue outer; if (i === 3) break outer; n++; } do n += 10; while (n < 30); return n; })()',
    "(() => { switch ('b') { case 'a': return 1; case 'b': case 'c': return 2; default: return 3; } })()",
    "({ a: null }).a?.b['c'](...[1]).d ?? ({ f() { return 4; } })['f']?.()",
    '(() => { return later(); function later() { return 1; } })()',
    '(() => { const out = []; for (let i = 0; i < 300; i++) out.push(...Array(100).fill(i)); return out.length; })()',
    '[10, 9, undefined, 1].sort().join() + [3n, 1n, 2n].toSorted((a, b) => (a < b ? -1 : 1)).join()',
    "[['a', 2], ['b', 1], ['c', 2], ['d', 1]].sort((a, b) => a[1] - b[1]).map(([name]) => name).join('')",
    '[1, 2, 3].flatMap(x => [x, x * 2]).filter(x => x > 1).reduce((a, b) => a + b) + [1].concat([2], 3).at(-1)',
    "Array.from({ length: 3 }, (_, i) => i).join() + Array.from(new Set('abca')).join() + new Array(1, 2).join()",
    "[...new Map([['a', 1]]).set('b', 2)].flat().join() + new Map().size + (new Set() instanceof Set)",
    "' Ab-c '.trim().toUpperCase().replaceAll('-', '$&$&').split('-').join('|').padStart(9, '*').repeat(2)",
    "(255).toString(16) + (1.005).toFixed(2) + 10n.toString(2) + Number('12') + BigInt('34') + Math.max(...[1, 5])",
    '[...new Uint8Array([1, 256, 3]).slice(1)].join() + new Uint8Array(3).length',
    "[/^[A-Z]{2}-\\d+$/.test('DE-12'), /^a?\\.b{2,}$/.test('.b')].join()",
    '(() => { let a = 1; let b = 2\n a++\n [a, b] = [b, a]\n --b\n const o = { n: 5n }; o.n--; o["n"] *= 2n; return [a, b, o.n, a--, a].join(); })()',
    '(() => { const b = new Uint8Array(3); b[0] = 257; b[1]--; [b[2]] = [7]; b[2] ^= 1; return b.join(); })()',
    "(b => [b.map(x => x * 2), b.filter(x => x > 9), b.toSorted(), b.with(0, 1).reverse(), [...b.entries()].flat(), b.indexOf(3), b.reduce((x, y) => x + y), (b.set([5], 1), b.sort((x, y) => y - x))].map(x => x.toString()).join('|'))(new Uint8Array([200, 3, 10]))",
    "Array.from({ length: 2, 0: 'a' }).join() + true.toString() + 'a'.toString()",
    "'a$b'.repeat(5000).replace('a', '$').replaceAll('b', '$$$&').length",
    "(o => o['value' + 'Of'] === 1 && 'a'.other === undefined)({ valueOf: 1 })",
    "Object.fromEntries([['a', 1]]).a + { ...{ a: 1 }, ['b']: 2 }.b",
  ])('gives what JavaScript gives for %s', expression => {
    const receipt = run(`say(${expression});`);
    expect(receipt.failure).toBeNull();
    expect(said(receipt)).toEqual([String(new Function(`return ${expression}`)())]);
  });

  it.each([
    ['Date.now();', 'the clock'],
    ['new Date();', "the block's time"],
    ['performance.now();', 'the clock'],
    ['Math.random();', 'randomness'],
    ['crypto.randomUUID();', 'randomness'],
    ['Math.sin(1);', 'Math.sin'],
    ["if (true) refuse('NO');", 'without `return`'],
    ["fetch('x');", 'I/O'],
    ["console.log('x');", 'I/O'],
    ['process.exit(1);', 'I/O'],
    ['globalThis.n = 1;', 'globalThis'],
    ['setTimeout(say, 1);', 'async'],
    ['(async () => {})();', 'async'],
    ["import('node:fs');", 'async'],
    ['try { say(1); } catch {}', 'try'],
    ['class A {}', 'classes'],
    ['function* g() {}', 'generators'],
    ['var a;', 'var'],
    ["eval('1');", 'eval'],
    ['[].constructor(1e8);', 'constructor'],
    ['({ __proto__: null });', '__proto__'],
    ['({ get a() { return 1; } });', 'getters'],
    ['[].length = 3e7;', 'length'],
    ["/(a+)+$/.test('a');", 'regular expression'],
    ['for (const k in {});', 'for … in'],
    ['1 == true;', '==='],
    ['$$.leave(0, 0);', 'the name $$'],
    ['\\u0024$.leave(0, 0);', 'the name $$'],
    ['{ let a; [...a] = []; }', '`...`'],
    [`${'['.repeat(300)}${']'.repeat(300)};`, 'nested'],
  ])('refuses %s with its line', (statement, reason) => {
    expect(() => load(`\n\n${statement}`)).toThrow(/^module\.ts:3: a module cannot use /);
    expect(() => load(statement)).toThrow(reason);
  });

  it.each(['let n = 0;', 'export let n = 0;', 'Boolean = 1;', 'const f = () => Math++;'])(
    'refuses the global variable of %s',
    statement => {
      expect(() => load(statement)).toThrow('a module keeps nothing between transactions');
    },
  );
});

describe.each([7, 8])('under version %i of the rules', version => {
  const resultOf = (code: string): string[] => said(run(`say(${code});`, '', version));

  it("a Map and a Set do what JavaScript's do, also while they are iterated", async () => {
    const key = fc.constantFrom(
      '0',
      '-0',
      '1',
      '1n',
      "'1'",
      "'#b1'",
      'NaN',
      '0.5',
      'null',
      'undefined',
      'o',
      'long + 1',
      'long + 2',
    );
    const step = fc.oneof(
      key.map(k => `out.push(c.has(${k}), c.get?.(${k}), c.size)`),
      { weight: 4, arbitrary: key.map(k => `(c.set ? c.set(${k}, out.length) : c.add(${k}))`) },
      { weight: 2, arbitrary: key.map(k => `out.push(c.delete(${k}))`) },
      key.map(k => `c.forEach((v, k) => { out.push(v, k); c.delete(${k}); })`),
      fc.constantFrom(
        'c.clear()',
        'it = c.keys()',
        'it = c.values()',
        'out.push(...[...c].flat(), ...[...c.entries()].flat())',
      ),
      { weight: 3, arbitrary: fc.constant('out.push(it.next().value)') },
    );
    await fc.assert(
      fc.asyncProperty(
        fc.constantFrom('Map', 'Set'),
        fc.array(step, { minLength: 20, maxLength: 40 }),
        async (type, steps) => {
          const code = `(() => { const o = {}; const long = 'a'.repeat(17000); const out = []; const c = new ${type}();
          let it = c.keys(); ${steps.join('; ')};
          return out.map(x => (x === o ? 'o' : x === 0 ? 1 / x : (typeof x)[0] + String(x).slice(-3))).join().slice(-999); })()`;
          expect(resultOf(code)).toEqual([new Function(`return ${code}`)()]);
        },
      ),
      { numRuns: 30, seed: version },
    );
  });

  it("a regular expression matches what JavaScript's does", async () => {
    const part = fc.tuple(
      fc.constantFrom('a', 'b', '.', '[ab]', '[^a]', '\\w', '\\.'),
      fc.constantFrom('', '', '?', '*', '+', '{2}', '{0}', '{1,}', '{1,3}'),
    );
    const texts = await fc.sample(fc.string({ unit: fc.constantFrom('a', 'a', 'b', '.', '\n'), maxLength: 7 }), {
      seed: 1,
      numRuns: 60,
    });
    const rows = await fc.sample(fc.array(part, { maxLength: 4 }), { seed: version, numRuns: 200 });
    const patterns = rows.map(parts => `/^${parts.flat().join('')}$/`);
    const code = `[${patterns}].map(p => ${JSON.stringify(texts)}.reduce((sum, t, i) => (sum + (p.test(t) ? i * i + 1 : 0)) % 997, 0)).join()`;
    expect(resultOf(code)).toEqual([new Function(`return ${code}`)()]);
  });
});

it('an ordinary regular expression weighs little from version 8 on', () => {
  const body = "say(/^[\\w.+-]+@[\\w-]+\\.?[\\w-]*\\.[a-z]{2,}$/.test('accounts.payable@north-orchard.example'));";
  expect(said(run(body))).toEqual(['true']);
  expect(run(body).weight).toBeLessThan(run("say('true');").weight + 10);
  expect(run(body, '', 7).code).toBe('TOO_MUCH_WORK');
});

describe('what JavaScript has and the realm lacks', () => {
  const VALUES = [
    '[]',
    "''",
    'new Uint8Array(1)',
    '1',
    '1n',
    'true',
    'new Map()',
    'new Set()',
    '[].values()',
    'new Map().keys()',
    '/^a$/',
    'new Error("a")',
    'Math.abs',
  ];
  const namesOf = (value: unknown): string[] =>
    value === null ? [] : [...Object.getOwnPropertyNames(value), ...namesOf(Object.getPrototypeOf(value))];

  it.each([...VALUES, 'Array', 'BigInt', 'Error', 'Map', 'Math', 'Number', 'Object', 'Set', 'String', 'Uint8Array'])(
    'is never undefined for %s',
    code => {
      // `Math` and `Object` are plain objects, which inherit nothing.
      const value = new Function(`return ${code}`)();
      const all = /^(Math|Object)$/.test(code) ? Object.getOwnPropertyNames(value) : namesOf(value);
      const names = [...new Set(all)].filter(name => !/^(constructor|__proto__)$/.test(name));
      const source = probe(`const value = ${code}; say(value[name] === undefined);`).replace(
        'struct({}), apply(context)',
        'struct({ name: text(99) }), apply(context, { name })',
      );
      const ledger = ledgerWith(source);
      const isSilent = (name: string): boolean => {
        const receipt = ledger.send('org0', json('probe.run', { name }));
        return receipt.succeeded
          ? said(receipt)[0] === 'true'
          : !/^module\.ts:11: a module cannot use /.test(receipt.failure);
      };
      expect(names.filter(isSilent)).toEqual([]);
    },
  );

  it('is told by the length of bytes, so that a check in a bundle of version 7 begins to work', () => {
    expect([7, 8].flatMap(version => said(run("say(utf8('abc').byteLength);", '', version)))).toEqual([
      'undefined',
      '3',
    ]);
  });

  it('fails instanceof with an error, which would be false', () => {
    expect(said(run('say(1 instanceof Error);'))).toEqual(['false']);
    expect(run("new Error('a') instanceof Error;").failure).toContain('instanceof with an error');
  });

  it('leaves no trace under version 7', () => {
    const body = `const a = []; const b = new Uint8Array(1); const m = Math; a.toString = 1; b.map = 2;
      say([typeof 'a'.match, typeof b.join, 'union' in new Set(), 'PI' in m, Object.hasOwn(m, 'PI'), 'toString' in a, 'at' in a,
        Object.keys(a).join(), b.map, new Error('a') instanceof Error, Array.from({ length: 1, 0: 1 })[0]].join());`;
    expect(said(run(body, '', 7))).toEqual(['undefined,undefined,false,false,false,true,true,toString,2,false,']);
  });
});

describe('a run', () => {
  it.each(Object.entries(RUNAWAYS))('ends %s as TOO_MUCH_WORK', (_, body) => {
    expect(run(body)).toMatchObject({ code: 'TOO_MUCH_WORK', failure: null });
  });

  it('finds nothing that an earlier one has left in objects, maps or closures', () => {
    const before =
      'const box = { n: 0 }; const seen = new Map(); const next = (() => { let n = 0; return () => ++n; })();';
    const ledger = ledgerWith(probe('say(++box.n); say(seen.set(context.height, 1).size); say(next());', before));
    for (let i = 0; i < 3; i++)
      expect(said(ledger.send('org0', json('probe.run'), json('probe.run')))).toEqual(Array(6).fill('1'));
  });

  it.each([
    ["throw new Error('too bad');", 'too bad'],
    ["throw 'too bad';", 'too bad'],
    ["throw new RangeError('Maximum call stack size exceeded');", 'Maximum call stack'],
    ['null.x;', 'Cannot read'],
    ['Math.abs.count = 1;', 'not extensible'],
    ['[].map.count = 1;', 'not extensible'],
    ['[Boolean] = [1];', 'constant'],
    ['(String => String)(); String = 1;', 'constant'],
    ["moduleAccount('escrow');", "the module's own name"],
    ['(gc => gc)(); say(typeof gc);', 'before initialization'],
    ['done.count = 1;', 'not extensible'],
    ['amount.count = 1;', 'not extensible'],
    ["[]['constr' + 'uctor'](1e8);", 'constructor'],
    ["[]['len' + 'gth'] = 3e7;", 'index'],
    ['[][1000] = 1;', 'index'],
    ["'a'.localeCompare('b');", 'cannot use localeCompare of a text'],
    ["'ß'.toUpperCase();", 'ASCII'],
    ['2 ** 0.5;', 'not an integer'],
    ["'a' + { a: 1 };", 'used as a number or a text'],
    ["state.set('kv/value/x', utf8('x'));", 'only through the entries'],
    ["entry(uint(), () => 'tokens/balance/QRT/x').set(state, 1);", 'not in the `state`'],
    ['note.set(state, 5);', 'must be a text'],
    ["note.set(state, '\\ud800');", 'surrogate'],
    ["emit('tokens.transferred', {});", 'does not declare the event'],
    ["emit('probe.said', { text: '\\ud800' });", 'must be a string'],
    ["emit('probe.said', { text: 'a', more: 'b' });", 'has no attribute more'],
  ])('fails at %s, names the line, and changes nothing', (statement, reason) => {
    const receipt = run(`note.set(state, 'x'); say(1);\n${statement}`);
    expect(receipt).toMatchObject({ code: 'MODULE_FAILED', concerns: 'probe.run', events: [] });
    expect(receipt.failure).toMatch(/^module\.ts:12: /);
    expect(receipt.failure).toContain(reason);
  });

  it.each(['return;', "return refuse('OTHER');", "return refuse('NO', 5);"])('fails at %s', statement => {
    expect(run(statement).code).toBe('MODULE_FAILED');
  });

  it('cannot give a declared entry the key of another module', () => {
    const source = probe("note.set(state, 'x');").replace("() => 'probe/note'", "() => 'kv/revision'");
    expect(ledgerWith(source).send('org0', json('probe.run')).failure).toContain('is not of the form probe/note');
  });

  it('makes what a refusal concerns fit into a receipt', () => {
    const { concerns } = run("return refuse('NO', '\\ud800'.repeat(5000));");
    expect(concerns).toBe('\ufffd'.repeat(341));
  });
});

describe('the realm', () => {
  it('has no globals', () => {
    // V8 adds it to each context of a process in which another test has set --expose-gc.
    const names = Object.getOwnPropertyNames(context).filter(name => name !== 'gc');
    expect(names.sort()).toEqual(['Infinity', 'NaN', 'undefined']);
  });

  it('leads to nothing that can change, and to nothing of the host', () => {
    const ofHost = [Object.prototype, Function.prototype, Array.prototype];
    const seen = new Set();
    function visit(value, path) {
      if (Object(value) !== value || seen.has(value)) return;
      seen.add(value);
      expect(ofHost.includes(value), path).toBe(false);
      expect(Object.isFrozen(value), path).toBe(true);
      visit(Object.getPrototypeOf(value), `${path} proto`);
      // No code can name `constructor`, a symbol, or the function behind a getter.
      for (const [name, { value: inner }] of Object.entries(Object.getOwnPropertyDescriptors(value)))
        if (name !== 'constructor') visit(inner, `${path}.${name}`);
    }
    const iterator = Object.getPrototypeOf(listOf([])[Symbol.iterator]());
    for (const [name, root] of Object.entries({ ...GLOBALS, CONTRACT_EXPORTS, STATE, iterator })) visit(root, name);
    visit(patternOf('^a$'), 'pattern');
    expect(seen.size).toBeGreaterThan(100);
  });

  it('has each function that the published contract has for rules', () => {
    const forClients = Object.keys(published).filter(name => !(name in CONTRACT_EXPORTS));
    expect(forClients.sort()).toEqual(['entryKey', 'runQuery', 'verifyEntry']);
    expect(Object.keys(CONTRACT_EXPORTS).filter(name => !(name in published))).toEqual([]);
  });
});
