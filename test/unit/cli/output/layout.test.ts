import { expect, it } from 'vitest';
import { printable, table } from '../../../../cli/output/layout.ts';

const ALICE = `qr1qyq9nllhyg04${'a'.repeat(49)}`;
const BOB = `qr1qyqz8xw2vdtf${'b'.repeat(49)}`;
const ID = 'ab'.repeat(32);
const TIME = '2026-12-20T11:21:51.888Z';
const HEAD = ['time', 'amount', 'what', 'transaction'];
const ROWS = [
  [TIME, '+2.00 QRT', `from ${ALICE}`, ID],
  [TIME, '', `tokens.minted token=QRT to=${BOB} amount=1`, ID],
];
const accountNames = new Map([[ALICE, 'alice']]);

it('fits a table to the width of the terminal, except for cells that cannot be shortened', () => {
  expect(table(HEAD, ROWS, { accountNames, columns: 60 }).split('\n')).toEqual([
    'time                      amount     what        transaction',
    `${TIME}  +2.00 QRT  from alice`,
    `  ${ID}`,
    TIME,
    '  tokens.minted token=QRT to=qr1qyqz8xw2v…bbbbbbbb amount=1',
    `  ${ID}`,
  ]);
  expect(table(HEAD, ROWS, { accountNames, columns: 160 }).split('\n')).toHaveLength(3);
});

it('writes piped tables in full, with one line for each row', () => {
  const [head, ...lines] = table(HEAD, ROWS, { accountNames, columns: 0 }).split('\n');
  expect(head).toMatch(/^time {22}amount {5}what +transaction$/);
  expect(lines.map(line => line.split(/ {2,}/))).toEqual([ROWS[0], [TIME, ...ROWS[1]!.slice(2)]]);
});

it('lays out long tables in linear time, and aligns wide characters', () => {
  // Quadratic work for so many rows would outlast the timeout of the test.
  const rows = Array.from({ length: 30_000 }, (_, i) => ['苹果 🍎', 'e\u0301', String(i)]);
  const lines = table(['what', 'who', 'n'], rows, { columns: 0 }).split('\n');
  expect([lines[0], lines[1], lines.length]).toEqual(['what     who  n', '苹果 🍎  e\u0301    0', 30_001]);
});

it('never shortens an address that fills a cell, so that it can be copied', () => {
  expect(table(['wallet', 'address'], [['alice', ALICE]], { columns: 40 })).toBe(`wallet  address\nalice\n  ${ALICE}`);
  const accounts = [
    [ALICE, '1 of 1', 'submit'],
    ['none', '', 'x'],
  ];
  expect(table(['address', 'needs', 'roles'], accounts, { columns: 40 }).split('\n')).toEqual([
    'address  needs  roles',
    ALICE,
    '  1 of 1  submit',
    'none            x',
  ]);
});

it.each(['\u200b', '\u202e', '\u00ad', '\u3164', '\ufe0f', '\x1b', '\n', '\u2028'])(
  'makes an invisible character in a name visible: %j',
  character => {
    expect(printable(`ali${character}ce`)).toBe('ali�ce');
  },
);

it('a name in wide characters moves below its row if it does not fit the terminal', () => {
  const name = '株式会社'.repeat(5);
  expect(table(['id', 'name'], [['acme', name]], { columns: 42 }).split('\n')).toEqual([
    'id    name',
    'acme',
    `  ${name}`,
  ]);
  expect(table(['id', 'name'], [['acme', name]], { columns: 46 }).split('\n')).toEqual(['id    name', `acme  ${name}`]);
});
