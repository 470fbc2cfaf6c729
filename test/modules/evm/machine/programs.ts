/** Generates a few contracts that compute, store, log, call and create, and a message to one of them. */
import { randomOf } from '../../../support/random.ts';
import { PRECOMPILE_NUMBERS, precompileInput, randomHex } from './precompile-inputs.ts';
import { messageTo, number, SENDER } from './world.ts';

const addressOf = value => `0x${number(value, 20)}` as const;
const CONTRACTS = [0xc000, 0xc001, 0xc002, 0xc003];
const DELEGATING = 0xd000;
const OTHERS = [DELEGATING, 0xe000, BigInt(SENDER), 0, 4];
/** The results of instructions go to the memory below this, which a contract returns. */
const RESULTS_BYTES = 0x400;

const EDGES = [0n, 1n, 2n, 7n, 30n, 31n, 32n, 255n, 256n, 2n ** 32n, 2n ** 64n - 1n, 2n ** 64n, 2n ** 128n, 2n ** 255n];
const OPERATORS = [
  '30 32 33 34 36 38 3a 3d 41 42 43 44 45 46 47 48 4a 58 59 5a',
  '15 19 1e 35 49',
  '01 02 03 04 05 06 07 0a 0b 10 11 12 13 14 16 17 18 1a 1b 1c 1d',
  '08 09',
].map(row => row.split(' '));

function push(value) {
  const bytes = BigInt(value) === 0n ? 0 : Math.ceil(value.toString(16).length / 2);
  return number(0x5f + bytes, 1) + number(value, bytes);
}

/** The first operand ends on top. */
const apply = (opcode, ...operands) => operands.reverse().join('') + opcode;
const lengthOf = code => code.length / 2;
/** Jumps are relative, so that pieces can be joined. */
const skipIf = (condition, code) => `${condition}61${number(lengthOf(code) + 3, 2)}580157${code}5b`;
const stored = hex =>
  (hex.match(/.{1,64}/g) ?? [])
    .map((word, at) => apply('52', push(RESULTS_BYTES + 32 * at), `7f${word.padEnd(64, '0')}`))
    .join('');

function generator(random) {
  const edge = () => BigInt.asUintN(256, random.pick(EDGES) * random.pick([1n, 1n, -1n]));
  const size = () => push(random.oneIn(150) ? edge() : random.pick([0, 0, 1, 32, 33, 100, random.below(1_500)]));
  const slot = () => push(random.below(4));
  const small = () => push(random.pick([0, 0, 0, 1, 2]));
  const account = () => push(random.pick(random.oneIn(3) ? OTHERS : CONTRACTS));
  const keep = result => apply('52', push(32 * random.below(RESULTS_BYTES / 32)), result);

  function value(depth = 2) {
    if (depth === 0 || random.oneIn(4))
      return push(random.oneIn(2) ? edge() : BigInt(`0x${randomHex(random, 1 + random.below(32))}`));
    const count = random.pick([0, 1, 2, 2, 2, 2, 3]);
    return apply(random.pick(OPERATORS[count]), ...Array.from({ length: count }, () => value(depth - 1)));
  }

  function call(to, inputAt, inputSize) {
    const opcode = random.pick(['f1', 'f1', 'f2', 'f4', 'fa']);
    const gas = random.pick(['5a', push(random.below(3_000)), push(30_000), push(300_000)]);
    const sent = ['f1', 'f2'].includes(opcode) ? [push(random.pick([0, 0, 1, 2_000]))] : [];
    const called = apply(opcode, gas, to, ...sent, inputAt, inputSize, size(), size());
    return keep(called) + keep('3d') + apply('3e', push(0x200), '5f', '3d');
  }

  function callPrecompile() {
    const precompile = random.pick([1, 2, 3, 4, 5, 6, 9]);
    const input = precompileInput(random, precompile);
    return stored(input) + call(push(precompile), push(RESULTS_BYTES), push(lengthOf(input)));
  }

  function create(depth) {
    const code = random.pick(['', 'ef', program(depth - 1), program(depth - 1)]);
    const ending = stored(code) + apply('f3', push(RESULTS_BYTES), push(random.oneIn(20) ? 24_577 : lengthOf(code)));
    const init = random.oneIn(4) ? program(depth - 1) : statements(depth - 1) + ending;
    const operands = [small(), push(RESULTS_BYTES), push(random.oneIn(50) ? 49_153 : lengthOf(init))];
    const creation = () => (random.oneIn(2) ? apply('f0', ...operands) : apply('f5', ...operands, '5f'));
    const created = apply('51', '5f');
    const again = random.oneIn(4) ? keep(creation()) : '';
    return stored(init) + apply('52', '5f', creation()) + again + call(created, '5f', size());
  }

  function loop(body) {
    const tail = `${body}60019003`;
    return `${push(1 + random.below(4))}5b${tail}8061${number(lengthOf(tail) + 5, 2)}58035750`;
  }

  const shuffle = () => {
    const moves = random.list(6, () => number(random.pick([0x80, 0x90]) + random.below(16), 1));
    const items = Array.from({ length: 17 }, (_, at) => push(at)).join('');
    const added = moves.filter(move => move < '90').length;
    return items + moves.join('') + keep('') + keep('') + '50'.repeat(15 + added);
  };

  const STATEMENTS = [
    () => keep(value()),
    () => keep(value()),
    () => keep(value(3)),
    () => keep(apply('51', size())),
    () => apply('53', size(), value(1)),
    () => keep(apply('20', size(), size())),
    () => apply(random.pick(['37', '39', '5e']), size(), size(), size()),
    () => keep(apply(random.pick(['31', '3b', '3f']), account())),
    () => apply('3c', account(), size(), size(), size()),
    () => keep(apply(random.pick(['54', '5c']), slot())),
    () => apply('55', slot(), small()),
    () => apply(random.pick(['55', '5d']), slot(), small()),
    () => {
      const topics = random.list(4, () => value(1));
      return apply(number(0xa0 + topics.length, 1), size(), size(), ...topics);
    },
    () => call(account(), size(), size()),
    callPrecompile,
    shuffle,
  ];
  const NESTED = [
    depth => skipIf(small(), statements(depth - 1)),
    depth => loop(statements(depth - 1)),
    depth => skipIf(apply('15', '36'), program(depth - 1)),
    create,
  ];
  const MISTAKES = ['fe', '0c', '50', '5a56', '600456605b', '5b5f6003580356', '60ff5f5f3e', '7f00'];

  function statement(depth) {
    if (random.oneIn(150)) return random.pick(MISTAKES);
    return depth > 0 && random.oneIn(5) ? random.pick(NESTED)(depth) : random.pick(STATEMENTS)();
  }
  const statements = depth => random.list(2 + 6 * depth, () => statement(depth)).join('');

  function program(depth) {
    const results = ['5f', push(RESULTS_BYTES)];
    const endings = ['', '00', apply('fd', ...results), apply('ff', account()), apply('ff', '30')];
    return statements(depth) + (random.oneIn(3) ? random.pick(endings) : apply('f3', ...results));
  }
  return program;
}

export function programCase(seed) {
  const random = randomOf(seed);
  const program = generator(random);
  const contract = () => ({ code: `0x${program(2)}`, balance: 1_000, storage: { '0x1': '0x1', '0x2': '0x2' } });
  const accounts = {
    ...Object.fromEntries(CONTRACTS.map(at => [addressOf(at), contract()])),
    [addressOf(DELEGATING)]: { code: `0xef0100${number(random.pick([...CONTRACTS, DELEGATING, 4]), 20)}` },
  };
  const gasLimit = random.pick([150_000, 1_000_000, 3_000_000]);
  const message = random.oneIn(10)
    ? messageTo(null, `0x${program(1)}`, 3_000_000)
    : messageTo(
        addressOf(random.oneIn(20) ? DELEGATING : CONTRACTS[0]),
        `0x${randomHex(random, random.below(70))}`,
        gasLimit,
      );
  const accessList = random.list(2, () => ({
    address: addressOf(random.pick(CONTRACTS)),
    storageKeys: random.list(2, () => `0x${number(random.below(4))}`),
  }));
  return { accounts, message: { ...message, accessList } };
}

export function precompileCase(seed) {
  const precompile = PRECOMPILE_NUMBERS[seed % PRECOMPILE_NUMBERS.length];
  return {
    accounts: {},
    message: messageTo(addressOf(precompile), `0x${precompileInput(randomOf(seed), precompile)}`),
  };
}
