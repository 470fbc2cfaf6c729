/**
 * Finds all that the files of a module use and the realm lacks, in every branch. Unlike the checks of loading, this is
 * no part of the rules. It has no types, so it goes by names: one that is absent somewhere, and that no file defines.
 */
import { ABSENT } from '../realm/absent.ts';
import { missingGlobal } from '../realm/language.ts';
import { isGlobal, isVariable, type Parsed, parseFile, problemLines, type Refused } from '../realm/parse.ts';
import { type AnyNode, assignedBy, declaredBy, isFunction, type NodeOf, nodesOf } from '../realm/syntax.ts';
import { readBundle } from './format.ts';
import { indirectEntriesIn } from './indirect-entries.ts';
import { contractIn, walkOf } from './scopes.ts';

/** Some values lack these, and others have them. */
const AMBIGUOUS = /^(every|filter|find|flatMap|forEach|from|length|map|prototype|reduce|some|toString)$/;

const INSTEAD: Readonly<Record<string, string>> = {
  apply: 'call the function with `...`',
  byteLength: 'use length',
  hasOwnProperty: 'use Object.hasOwn',
  localeCompare: 'use <',
  match: 'use `test` of a regular expression',
  subarray: 'use slice',
  substr: 'use slice',
};

/** The name of a field that is read or written, if the source shows it. */
function nameOf(node: AnyNode | undefined): string | null {
  if (node?.type !== 'MemberExpression' && node?.type !== 'Property') return null;
  const key = node.type === 'Property' ? node.key : node.property;
  if (key.type === 'Literal') return String(key.value);
  return key.type === 'Identifier' && !node.computed ? key.name : null;
}

interface Defined {
  readonly fields: Set<string | null>;
  /** Those of them that can be functions. */
  readonly methods: Set<string | null>;
}

function addDefinitions({ fields, methods }: Defined, program: AnyNode): void {
  const nodes = nodesOf(program);
  const imported = contractIn(program).flatMap(declaredBy);
  function isData(value: AnyNode): boolean {
    const named = value.type === 'CallExpression' ? value.callee : value;
    return named.type === 'Identifier' ? imported.includes(named.name) : /Literal|Array|Object|Binary/.test(value.type);
  }
  for (const node of nodes) {
    if (node.type === 'Literal') fields.add(String(node.value));
    for (const target of assignedBy(node)) methods.add(nameOf(target));
    if (node.type !== 'ObjectExpression') continue;
    for (const property of node.properties)
      if (property.type === 'Property') (isData(property.value) ? fields : methods).add(nameOf(property));
  }
}

const isPattern = (node: AnyNode | undefined): boolean => node?.type === 'Literal' && node.regex !== undefined;

/** For methods that the realm has, with arguments that it does not take. */
function callRefusal(name: string, [first, second]: readonly AnyNode[]): string | null {
  if (name === 'flat' && first !== undefined) return 'flat with a depth';
  if (!/^(replace|replaceAll|split)$/.test(name)) return null;
  return isPattern(first) || (second && isFunction(second)) ? `${name} with a regular expression or a function` : null;
}

function refusedIn(program: AnyNode, { fields, methods }: Defined): Refused[] {
  const { declarerOf, refused } = walkOf(program);
  const resolved = (node: AnyNode): AnyNode => (node.type === 'Identifier' && declarerOf(node.name)) || node;

  function isIterator(node: AnyNode): boolean {
    const name = node.type === 'CallExpression' && node.arguments.length === 0 ? nameOf(node.callee) : null;
    return /^(entries|keys|values)$/.test(name ?? '') && !methods.has(name);
  }

  function nameRefusal(name: string, isOwn: boolean): string | null {
    if (isOwn || !ABSENT.has(name) || AMBIGUOUS.test(name)) return null;
    return `\`${name}\`${Object.hasOwn(INSTEAD, name) ? `: ${INSTEAD[name]}` : ', which only other JavaScript has'}`;
  }

  function memberRefusal(node: NodeOf<'MemberExpression'>, parent: AnyNode): string | null {
    const name = nameOf(node);
    const object = resolved(node.object);
    if (name === null || object.type === 'ImportNamespaceSpecifier') return null;
    if (isIterator(object) && name !== 'next') return `\`${name}\` of an iterator: make a list of it with [...]`;
    // The parser has checked those.
    if (node.object === object && object.type === 'Identifier' && !node.computed) return null;
    if (parent.type !== 'CallExpression' || parent.callee !== node)
      return nameRefusal(name, methods.has(name) || (fields.has(name) && !node.computed));
    // Each operation has an `apply` of its own.
    const isOfFunction = name === 'apply' && (isFunction(object) || isBuiltIn(object));
    return methods.has(name) && !isOfFunction
      ? null
      : (callRefusal(name, parent.arguments) ?? nameRefusal(name, false));
  }

  const isBuiltIn = (node: AnyNode): boolean =>
    /^(concat|max|min|push|splice|unshift)$/.test(nameOf(node) ?? '') && !methods.has(nameOf(node));

  function refusalOf(node: AnyNode, parent: AnyNode): string | null {
    if (node.type === 'MemberExpression') return memberRefusal(node, parent);
    if (node.type === 'Identifier' && isVariable(node, parent))
      return declarerOf(node.name) || isGlobal(node.name) ? null : missingGlobal(node.name);
    if (node.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.name === 'Object')
      return 'Object as a function';
    if (node.type === 'BinaryExpression' && node.operator === 'instanceof')
      return node.right.type === 'Identifier' && /^(Array|Map|Set|Uint8Array)$/.test(node.right.name)
        ? null
        : 'instanceof with anything but Array, Map, Set, Uint8Array';
    const name = parent.type === 'ObjectPattern' ? nameOf(node) : null;
    return name === null ? null : nameRefusal(name, methods.has(name) || fields.has(name));
  }

  return refused(refusalOf);
}

/** Returns a line for each problem, with those that keep a bundle from being loaded. */
export function problemsOf(files: readonly Parsed[]): string[] {
  const defined: Defined = { fields: new Set(), methods: new Set() };
  for (const { program } of files) addDefinitions(defined, program);
  return files.flatMap(file =>
    problemLines(file, [...file.refused, ...refusedIn(file.program, defined), ...indirectEntriesIn(file.program)]),
  );
}

/** For a bundle that can be loaded. An earlier release may have packed it without these checks. */
export const problemsOfBundle = (bundle: string): string[] => problemsOf(readBundle(bundle).map(parseFile));
