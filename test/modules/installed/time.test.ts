/** The weight of a bundle bounds its time. time.long.test.ts runs the worst cases, and this file sees that none is missing. */
import { expect, it } from 'vitest';
import { ABSENT } from '../../../modules/installed/realm/absent.ts';
import { MAP, SET } from '../../../modules/installed/realm/collections.ts';
import { real } from '../../../modules/installed/realm/context.ts';
import { CONTRACT_EXPORTS } from '../../../modules/installed/realm/contract.ts';
import { GLOBALS } from '../../../modules/installed/realm/intrinsics.ts';
import { ALLOWED } from '../../../modules/installed/realm/language.ts';
import { patternOf } from '../../../modules/installed/realm/patterns.ts';
import { run } from './fixtures.ts';
import { WORST_CASES } from './worst-cases.ts';

/** They do nothing by themselves, or run once. Operators are listed one by one. */
const INERT =
  /^(Program|Import.*|Export.*|Variable.*|Identifier|Literal|(Block|Expression|Empty|If|Return|Throw|Break|Continue|Labeled)Statement|(Unary|Update|Binary|Logical|Assignment|Conditional|Sequence)Expression)$/;
const OPERATORS = `+ - * / % ** & | ^ << >> >>> < <= > >= == != === !== in instanceof && || ?? ! ~ typeof void delete ++ --
  = += -= *= /= %= &= |= ^= <<= >>= >>>= &&= ||= ??=`;

function functionsOf(holder: object, prefix: string): string[] {
  const isFunction = (name: string): boolean => {
    try {
      return typeof holder[name] === 'function';
    } catch {
      // A property of instances, or one that the realm lacks.
      return !ABSENT.has(name);
    }
  };
  const names = Object.getOwnPropertyNames(holder).filter(name => name !== 'constructor' && isFunction(name));
  return names.map(name => prefix + name);
}

it('has a worst case for each function, operator and kind of syntax of the realm', () => {
  // What a prototype shows depends on the rules of the last run.
  run('');
  const holders = {
    list: real.Array.prototype,
    bytes: Object.getPrototypeOf(real.Uint8Array.prototype),
    text: real.String.prototype,
    number: real.Number.prototype,
    bigint: real.BigInt.prototype,
    boolean: real.Boolean.prototype,
    function: real.Function.prototype,
    object: real.Object.prototype,
    map: MAP.prototype,
    set: SET.prototype,
    iterator: real.Iterator.prototype,
    pattern: patternOf('^a$'),
    entry: Object.getPrototypeOf(CONTRACT_EXPORTS.entry(CONTRACT_EXPORTS.bool)),
    ...GLOBALS,
  };
  const wanted = [
    ...Object.entries(holders).flatMap(([owner, holder]) => functionsOf(holder, `${owner}.`)),
    ...[GLOBALS, CONTRACT_EXPORTS].flatMap(holder => functionsOf(holder, '')),
    ...[...ALLOWED].filter(type => !INERT.test(type)),
    ...OPERATORS.split(/\s+/),
  ];
  const covered = Object.keys(WORST_CASES).join(' ').split(' ');
  expect(wanted.length).toBeGreaterThan(250);
  expect(wanted.filter(name => !covered.includes(name))).toEqual([]);
});
