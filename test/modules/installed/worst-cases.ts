// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
/**
 * For each function and operator of the realm, statements that are repeated until the weight is used up. A word in
 * capitals stands for each of the values that {@link VALUES} has under it. `n` grows with the weight, `i` counts the
 * rounds, and `seed` varies the contents.
 */

const filled = (item: string, count = 'n'): string => `Array.from({ length: ${count} }, (_, j) => ${item})`;
const changed = (value: string, statements: string): string => `(v => { ${statements}; return v; })(${value})`;
const scattered = '(j * 2654435761 + seed) % 1000003';
const HUGE = '(2n ** 1023n - BigInt(seed))';

/** Inverts the hash that V8 gives a small integer, so that the lowest 16 bits of all hashes are equal. */
export function collidingIntegers(count: number): number[] {
  const inverse = (odd: number): number => [1, 2, 3, 4].reduce(x => Math.imul(x, 2 - Math.imul(odd, x)), odd);
  const unshift = (hash: number, bits: number): number =>
    Array.from({ length: 8 }).reduce<number>(x => hash ^ (x >>> bits), hash);
  return Array.from({ length: count }, (_, j) => {
    const mixed = unshift(Math.imul(unshift(j << 16, 16), inverse(2057)), 4);
    return Math.imul(unshift(Math.imul(mixed, inverse(5)), 12) + 1, inverse(32767));
  });
}

const LONG_TEXTS = [
  "'a'.repeat(n)",
  "'\\u0100'.repeat(n)",
  "'9'.repeat(n)",
  "' '.repeat(n)",
  changed("''", "for (let j = 0; j < 300; j++) v = (j % 2 ? 'a' : '\\u0100') + v + 'a'"),
];
const LONG_KEYS = changed(
  '[]',
  "const a = 'a'.repeat(16384); for (let j = 0; j < n / 250; j++) v.push(a + (10000 + j))",
);
const NUMBERS = ['1.7976931348623157e308', '5e-324', '2.2250738585072011e-308', '2 ** 53 - seed'];

export const VALUES: Readonly<Record<string, readonly string[]>> = {
  LIST: [
    filled(scattered),
    filled('j + 0.5'),
    filled(`${HUGE} - BigInt(j)`, 'n / 64'),
    filled("'a'.repeat(62) + j % 10", 'n / 16'),
    'Array(n)',
    changed('Array(4 * n)', 'v[0] = 1; for (let j = 1; j < n / 8; j++) { v[j] = j; delete v[j]; }'),
    changed(filled('j', 'n / 4'), 'for (let j = 0; j < v.length; j++) if (j % 32) delete v[j]'),
    changed('Array(n)', 'v.fill(1); v.name = 1'),
  ],
  FROZEN: [`Object.freeze(${filled('j', 'n / 4')})`, 'Object.freeze(Array(n))'],
  BYTES: [`new Uint8Array(${filled(scattered, 'n / 2')})`, 'new Uint8Array(1)'],
  TEXT: [...LONG_TEXTS, "'a'"],
  NEEDLE: ["'a'.repeat(300) + 'b'", "'b' + 'a'.repeat(300)", "'aaab'", "'\\u0101'", "'\\u0001'", "'a'", "''", HUGE],
  INDEX: ['1', "'0'.repeat(n) + '1'"],
  ITEM: ['-1', "'a'.repeat(63)", `${HUGE} + 1n`, 'undefined'],
  HALF: ['2n ** 511n - 1n'],
  NUMBER: NUMBERS,
  INTEGER: [HUGE, '2n ** 512n - 1n', '1n'],
  OPERAND: [
    "'9'.repeat(n)",
    "'2.22507385850720113605740979670913197593481954635164564e-308'",
    NUMBERS[0]!,
    '1e-300',
    HUGE,
  ],
  KEYS: [
    filled('(BigInt(j) << 64n) | 7n', 'n / 4'),
    filled(`${HUGE} - (BigInt(j) << 64n)`, 'n / 64'),
    'colliding(n)',
    filled('j * 1e300', 'n / 4'),
    filled('String(j * 65536)', 'n / 4'),
    filled('`k${seed}${j}`', 'n / 4'),
    LONG_KEYS,
    filled('[]', 'n / 4'),
  ],
  OBJECT: [
    `Object.fromEntries(${filled('[`k${j}`, j]', 'n / 16')})`,
    `Object.fromEntries(${filled('[`k${j}`, j]', '127')})`,
    `Object.fromEntries(${filled('[j * 1000, j]', 'n / 400')})`,
    changed(`Object.fromEntries(${filled('[`k${j}`, j]', 'n / 16')})`, 'for (const k of Object.keys(v)) delete v[k]'),
    'Array(n)',
    changed(filled('j', 'n / 4'), 'for (let j = 0; j < v.length; j++) delete v[j]'),
    'new Uint8Array(n / 4)',
    "'a'.repeat(n / 4)",
  ],
  NAMES: [
    'colliding(n / 128).map(j => Math.abs(j))',
    filled('String(j * 65536)', 'n / 64'),
    filled('j * 1e300', 'n / 4'),
    LONG_KEYS,
  ],
  LONG: ["'a'.repeat(100000)"],
  CHOICE: ["'a'.repeat(7) + 1511"],
  MAP: [`new Map(${filled('[j, j]', 'n / 4')})`],
  SET: [`new Set(${filled('j', 'n / 4')})`],
  PATTERN: [
    '/^a*a*a*a*b$/',
    '/^[\\w.+-]+@[\\w-]+\\.?[\\w-]*\\.[a-z]{2,}$/',
    '/^.*a{2000}b$/',
    `/^.*${'.b?'.repeat(200)}b$/`,
    `/^${'a?'.repeat(200)}b$/`,
  ],
};

const each = (owner: string, names: string): string => names.replace(/\S+/g, `${owner}.$&`);
const key = 'KEYS[i % KEYS.length]';

/** By the names that they cover. `@` stands for each of them in turn, without its owner. */
export const WORST_CASES: Readonly<Record<string, readonly string[]>> = {
  [each('list', 'at slice')]: ['LIST.@(INDEX)', 'FROZEN.@(1)'],
  [each('list', 'entries keys values')]: ['for (const x of LIST.@());', '[...LIST.@()]'],
  [each('list', 'filter find findIndex findLast findLastIndex forEach map some flatMap reduce reduceRight')]: [
    'LIST.@(() => false, 0)',
    'FROZEN.@(Array.isArray, 0)',
  ],
  'list.every': ['LIST.every(() => true)'],
  [each('list', 'includes indexOf lastIndexOf')]: ['LIST.@(ITEM)', 'FROZEN.@(ITEM)', '[1].@(2, INDEX)'],
  [each('list', 'concat flat join reverse toReversed toString')]: ['LIST.@()'],
  'list.concat': ['[0.5].concat(LIST, [null])', '[].concat(FROZEN)'],
  [each('list', 'push pop')]: ['LIST.push(LIST.pop())', 'LIST.push(i); delete LIST[LIST.length - 1]'],
  [each('list', 'shift unshift')]: ['LIST.unshift(LIST.shift())'],
  [each('list', 'splice toSpliced')]: ['LIST.@(1, 0, 1); LIST.@(1, 1)', '[1, 2].@(INDEX, INDEX)'],
  'list.fill': ['LIST.fill(i % 2 ? 0.5 : null)', '[1, 2].fill(0, INDEX, INDEX)'],
  'list.with': ['LIST.with(0, null)', '[1, 2].with(INDEX, 0)'],
  [each('list', 'sort toSorted')]: [
    'LIST.slice(0, n / 64).@()',
    'LIST.slice(0, n / 64).@(() => i % 2)',
    '[1, 2].@(() => OPERAND)',
    '[NUMBER, 0.1].@()',
  ],

  [each('bytes', 'at slice includes indexOf lastIndexOf fill')]: ['BYTES.@(INDEX)', 'BYTES.@(-1)'],
  [each('bytes', 'entries keys values')]: ['for (const x of BYTES.@());'],
  [each('bytes', 'filter find findIndex findLast findLastIndex forEach some reduce reduceRight')]: [
    'BYTES.@(() => false, 0)',
  ],
  [each('bytes', 'every map')]: ['BYTES.@(() => INDEX)'],
  [each('bytes', 'join reverse toReversed toString')]: ['BYTES.@()'],
  [each('bytes', 'sort toSorted')]: ['BYTES.slice(0, n / 64).@()'],
  'bytes.with': ['BYTES.with(0, INDEX)'],
  'bytes.set': ['BYTES.set(BYTES)', 'BYTES.set([INDEX])'],
  [each('bytes', 'length byteLength')]: ['BYTES.@'],
  'list.length text.length': ['FROZEN.length + TEXT.length'],

  [each('text', 'at charAt charCodeAt codePointAt slice substring')]: ['TEXT.@(INDEX)', "(TEXT + 'a').@(1)"],
  [each('text', 'concat endsWith startsWith')]: ['TEXT.@(TEXT)', "'a'.@(INTEGER)"],
  [each('text', 'includes indexOf lastIndexOf split')]: ['TEXT.@(NEEDLE)'],
  [each('text', 'replace replaceAll')]: [
    "TEXT.@(NEEDLE, '')",
    "TEXT.@(NEEDLE, 'b').at(0)",
    "'a'.repeat(99).@('a', '$`$&').at(0)",
    "'a'.@('a', '$$'.repeat(999))",
  ],
  [each('text', 'isWellFormed trim trimEnd trimStart toString')]: ['TEXT.@()'],
  [each('text', 'padEnd padStart')]: ["''.@(n, NEEDLE).at(0)"],
  'text.repeat': ["'a'.repeat(n).at(0)", "''.repeat(n)"],
  [each('text', 'toLowerCase toUpperCase')]: ["'aA'.repeat(n).@()"],
  'pattern.test': ['PATTERN.test(TEXT)', "PATTERN.test('ab'.repeat(n / 8))"],

  [each('map', 'set get has delete')]: [`map.set(${key}, i); map.@(${key}, i)`, 'MAP.delete(7); MAP.set(7, 7)'],
  [each('set', 'add has delete')]: [`set.add(${key}); set.@(${key})`, 'SET.delete(7); SET.add(7)'],
  [`${each('map', 'entries keys values')} iterator.next`]: [
    'MAP.delete(MAP.keys().next().value); MAP.set(-i, 1)',
    '[...MAP.entries()]',
    'for (const x of MAP.values());',
  ],
  [each('set', 'entries keys values')]: ['SET.delete(i); SET.@().next()'],
  [each('map', 'forEach clear size')]: ['MAP.forEach(Boolean)', 'MAP.clear(); MAP.set(i, MAP.size)'],
  [each('set', 'forEach clear size')]: ['SET.forEach(Boolean)', 'SET.clear(); SET.add(SET.size)'],
  'Map Set': ['new @()', 'new Set(KEYS)', 'new Map(MAP)', 'new Set(TEXT)'],

  [each('number', 'toFixed toString')]: ['(NUMBER).@()', '(NUMBER).toFixed(100)', '(2 ** 53 - 1).toString(3)'],
  'bigint.toString': ['INTEGER.toString()', 'INTEGER.toString(3)'],
  'boolean.toString Boolean': ['Boolean(TEXT).toString()'],
  BigInt: ["BigInt('9'.repeat(300))", 'BigInt(1.7e308)'],
  'Number String': ['@(OPERAND)'],
  [each('Number', 'isFinite isInteger isNaN isSafeInteger')]: ['Number.@(OPERAND)'],
  [each('Math', 'abs ceil floor max min round sign trunc')]: ['Math.@(INDEX, NUMBER)'],
  'Array Array.from Array.isArray': [
    'Array(n)',
    'Array.from({ length: n })',
    'Array.from(LIST)',
    'Array.from(TEXT)',
    'Array.isArray(FROZEN)',
  ],
  Uint8Array: [
    'new Uint8Array(n)',
    'new Uint8Array(65)',
    'new Uint8Array(BYTES)',
    'new Uint8Array([INDEX])',
    'new Uint8Array({ length: n })',
  ],
  'Error RangeError TypeError': ['new @(TEXT)'],
  [each('Object', 'entries keys values')]: ['Object.@(OBJECT)'],
  'Object.freeze': ['Object.freeze(LIST.slice())', 'Object.freeze(record)', 'Object.freeze({ [`k${i}`]: 1 })'],
  'Object.fromEntries': [
    'Object.fromEntries(Object.entries(OBJECT))',
    'Object.fromEntries(Array.from({ length: 999 }, (_, j) => [`k${i}_${j}`, j]))',
  ],
  'Object.hasOwn in': ['Object.hasOwn(record, OPERAND)', 'OPERAND in record', "'a' in FROZEN"],

  '+ - / % & | ^ < <= > >= === !==': ['OPERAND @ OPERAND', 'NUMBER @ 3e-300', 'INTEGER @ 3n', 'INTEGER @ HALF'],
  '*': ['HALF * HALF', 'TEXT * NUMBER'],
  '+ < <= > >= === !==': ['INTEGER @ TEXT', 'TEXT @ INTEGER', `LONG @ '${'a'.repeat(100_000)}'`],
  '== !=': ['TEXT @ null'],
  '<< >> >>>': ['INDEX @ INDEX', 'INTEGER >> 500n << 500n'],
  '**': ['3n ** 640n', '1n ** INTEGER', '3 ** 33', '1e308 ** 1'],
  '+= -= *= /= %= &= |= ^= <<= >>= >>>=': [
    'let x = TEXT; x @ 1',
    'record.x = TEXT; record.x @ 1',
    'const a = [TEXT]; a[0] @ 1',
    'let x = NUMBER; x @ 3e-300',
  ],
  '++ --': ['let x = OPERAND; x@', 'record.x = TEXT; @record.x', 'const a = [TEXT]; a[0]@'],
  '= &&= ||= ??=': [
    'BYTES[0] @ INDEX',
    '[BYTES[0]] = [INDEX]',
    'LIST[0] @ 0.5',
    'record[`k${i}`] @ i',
    '({})[`k${i}`] @ i',
  ],
  '! ~ typeof void delete instanceof && || ??': [
    '!TEXT && ~TEXT, -TEXT || typeof TEXT, void (FROZEN instanceof Map ?? 1)',
    'delete LIST[i % LIST.length]; LIST[i % LIST.length] = 1',
    'record.a = 1; record.b = 1; delete record.a; delete record.b',
  ],
  'MemberExpression ChainExpression': [
    'record[OPERAND]',
    'FROZEN?.[INDEX]',
    'BYTES[OPERAND]',
    'TEXT[i]',
    'record[NAMES[i % NAMES.length]] = i',
  ],
  'TemplateLiteral TemplateElement': ['`${OPERAND}`', '`${TEXT}${i}`.at(0)'],
  'SpreadElement ArrayExpression ObjectExpression Property': [
    '[...LIST]',
    '[...TEXT]',
    '[...BYTES]',
    '({ ...OBJECT })',
    '({ [`k${i}`]: 1, a: 1, b: 2 })',
  ],
  'RestElement ObjectPattern ArrayPattern AssignmentPattern': [
    'const { a = 1, ...r } = OBJECT',
    'const [a, ...r] = LIST',
    'const [a] = TEXT',
    '(({ ...r }) => r)(OBJECT)',
  ],
  'SwitchStatement SwitchCase': ['switch (TEXT) { case `${TEXT}`: }'],
  'CallExpression NewExpression FunctionDeclaration FunctionExpression ArrowFunctionExpression': [
    'function f(k) { return k && f(k - 1); } f(200)',
    '((...a) => a)(...Array(1000))',
    'record.f = [record.f, function () { return i; }]',
  ],
  'ForStatement ForOfStatement WhileStatement DoWhileStatement': [
    'for (const x of LIST);',
    'for (const x of TEXT);',
    'do ; while (0)',
    ';',
  ],

  'utf8 isAddress fromHex': ['@(TEXT)', '@(sender.address)'],
  'fromUtf8 toHex sha256Hex': ['@(BYTES)'],
  'memberExists accountOf holderOf': ['@(state, TEXT)', "@(state, 'urn:epc:id:sgtin:9521001.000201.1')"],
  'balanceOf anchorOf isRecalled': ['@(state, TEXT, TEXT)'],
  amountHeld: ["amountHeld(state, `urn:epc:class:lgtin:9521001.000201.${TEXT}`, 'KGM', 'org0')"],
  wasDelivered: ["wasDelivered(state, `https://id.gs1.org/01/09521001002015/21/${TEXT}`, 'org0', 0)"],
  disclosed: ['disclosed(context, BYTES, BYTES)'],
  'pay moduleAccount': [
    "moduleAccount('probe')",
    "pay(context, { from: sender.address, to: sender.address, token: 'QRT', amount: BigInt(i % 2) })",
    "pay(context, { from: sender.address, to: sender.address, token: 'QRT', amount: 0n, more: OBJECT })",
  ],
  emit: ["say('a'.repeat(999))", "emit('probe.said', Object.freeze({ text: '' }))"],
  'entry.get entry.set entry.path': [
    'books.set(state, [], i); books.get(state, i)',
    'books.path(TEXT)',
    "books.get(state, 'a'.repeat(400), 'a'.repeat(200) + 'b')",
    "books.set(state, [], `a/${i}`, 'a')",
    "books.get(state, '\\u0100'.repeat(80))",
    'books.set(state, Array(99).fill(CHOICE), 1)',
  ],
  'entry.list': ['books.list(state, { prefix: TEXT, cursor: TEXT })', 'books.set(state, [], i); books.list(state)'],
  'bigUint bytes text uint uninternedText': ['@(1)'],
  'list option entry listedEntry': ['@(bool, 1)'],
  'oneOf struct union': ['oneOf(LIST)', 'struct(Array(n))', 'union({ a: [0, struct({})] })'],
  'ledgerModule operation query migration refuse': ['void @(TEXT, TEXT)'],
};
