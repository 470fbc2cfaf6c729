/**
 * Whether the next version of a module makes the same keys. No trial can show that, as the state lacks the parts that a
 * key was made of. So the code must stay the same: each key function, and all that it refers to.
 */

import { type Parsed, parseFile, problemLines } from '../realm/parse.ts';
import { type AnyNode, declaredBy, isFunction, lineOf, type NodeOf, nodesOf } from '../realm/syntax.ts';
import { CONTRACT, readBundle } from './format.ts';
import { indirectEntriesIn } from './indirect-entries.ts';

interface Code {
  readonly file: Parsed;
  readonly node: AnyNode;
}

interface Call extends Code {
  readonly node: NodeOf<'CallExpression'>;
  /** The definition that contains it. */
  readonly within: Code;
}

const LAYOUT: readonly string[] = ['start', 'end', 'raw', 'shorthand'];

const declaredIn = (node: AnyNode): string[] => nodesOf(node).flatMap(declaredBy);

const mentions = (node: AnyNode, name: string): boolean =>
  nodesOf(node).some(each => each.type === 'Identifier' && each.name === name);

/** The statements of a file, with each variable by itself. */
const definitionsIn = (file: Parsed): Code[] =>
  (file.program as NodeOf<'Program'>).body
    .map(node => (node.type === 'ExportNamedDeclaration' ? (node.declaration ?? node) : node))
    .flatMap((node): AnyNode[] => (node.type === 'VariableDeclaration' ? node.declarations : [node]))
    .map(node => ({ file, node }));

function defines({ node }: Code, name: string): boolean {
  if (node.type === 'FunctionDeclaration') return node.id?.name === name;
  if (node.type === 'VariableDeclarator') return declaredBy(node).includes(name);
  // Any other statement may change the value.
  return !/^(Import|Export)/.test(node.type) && mentions(node, name) && !declaredIn(node).includes(name);
}

/** A text is the same whether a template or + joins its pieces. Null for other code. */
function piecesOf(node: AnyNode): unknown[] | null {
  if (node.type === 'Literal') return typeof node.value === 'string' ? [node.value] : null;
  if (node.type === 'TemplateLiteral')
    return node.quasis.flatMap(({ value }, i) => [value.cooked || [], node.expressions[i] ?? []].flat());
  if (node.type !== 'BinaryExpression' || node.operator !== '+') return null;
  return piecesOf(node.left)?.concat(piecesOf(node.right) ?? [node.right]) ?? null;
}

/** Returns the key functions of a bundle by their code, without layout and the names of variables. */
function keyFunctionsOf(files: readonly Parsed[]): Map<string, Code> {
  const definitions = files.flatMap(definitionsIn);
  const calls = definitions.flatMap(within =>
    nodesOf(within.node).flatMap((node): Call[] =>
      node.type === 'CallExpression' ? [{ ...within, node, within }] : [],
    ),
  );

  /** What the realm provides is known by its name. */
  function resolve(file: Parsed, name: string): readonly Code[] | string {
    for (const node of (file.program as NodeOf<'Program'>).body) {
      if (node.type !== 'ImportDeclaration') continue;
      const specifier = node.specifiers.find(({ local }) => local.name === name);
      if (specifier === undefined) continue;
      const imported = specifier.type === 'ImportSpecifier' ? (specifier.imported as NodeOf<'Identifier'>).name : '*';
      if (node.source.value === CONTRACT) return imported;
      const named = definitions.filter(each => defines(each, imported));
      return named.length > 0 ? named : definitions.filter(each => each.file !== file);
    }
    const own = definitions.filter(each => each.file === file && defines(each, name));
    return own.length > 0 ? own : name;
  }

  function textOf(roots: readonly Code[]): string {
    const reached = [...roots];
    const placeOf = (code: Code): number => (reached.includes(code) ? reached.indexOf(code) : reached.push(code) - 1);
    let text = '';
    for (const { file, node } of reached) {
      const own = declaredIn(node);
      text += JSON.stringify(node, function (this: { readonly computed?: boolean }, field, value) {
        if (LAYOUT.includes(field)) return undefined;
        if (typeof value === 'bigint') return String(value);
        const pieces = value?.type && piecesOf(value);
        if (pieces) return { pieces };
        if (value?.type !== 'Identifier' || (/^(key|property)$/.test(field) && !this.computed)) return value;
        if (own.includes(value.name)) return own.indexOf(value.name);
        const found = resolve(file, value.name);
        return typeof found === 'string' ? { name: found } : found.map(placeOf);
      });
    }
    return text;
  }

  function calleeOf({ file, node: { callee } }: Call): readonly Code[] | string {
    if (callee.type === 'Identifier') return resolve(file, callee.name);
    return callee.type === 'MemberExpression' ? ((callee.property as NodeOf<'Identifier'>).name ?? '') : '';
  }

  /** In a function that makes entries, the code can use its variables. Then each call of that is a key function. */
  function textsOf(roots: readonly Code[], within: Code): string[] {
    const { node } = roots.at(-1)!;
    const maker = nodesOf(within.node).find(
      each => isFunction(each) && each.start < node.start && node.end <= each.end,
    );
    const isCaptured = (name: string): boolean => mentions(node, name) && !declaredIn(node).includes(name);
    if (maker === undefined || roots.includes(within) || !declaredIn(maker).some(isCaptured)) return [textOf(roots)];
    const users = calls.filter(call => [calleeOf(call)].flat().includes(within));
    if (users.length === 0) return [textOf([...roots, within])];
    return users.flatMap(call => textsOf([...roots, within, call], call.within));
  }

  return new Map(
    calls.flatMap(call => {
      const node = call.node.arguments[1];
      const callee = calleeOf(call);
      if ((callee !== 'entry' && callee !== 'listedEntry') || node === undefined) return [];
      // The examples of a version have the only key of a function without parameters.
      if (isFunction(node) && node.params.length === 0) return [];
      const code = { file: call.file, node };
      return textsOf([code], call.within).map(text => [text, code] as const);
    }),
  );
}

/** Returns null if the next bundle has all key functions of the running one. */
export function keysProblem(running: string, next: string): string | null {
  const before = readBundle(running).map(parseFile);
  const after = readBundle(next).map(parseFile);
  const [hidden] = [...before, ...after].flatMap(file => problemLines(file, indirectEntriesIn(file.program)));
  if (hidden !== undefined) return `the key functions cannot be compared, so stored values could be lost: ${hidden}`;
  const kept = keyFunctionsOf(after);
  const ran = keyFunctionsOf(before);
  const lost = ran.entries().find(([text]) => !kept.has(text))?.[1];
  if (lost === undefined) return null;
  const place = `${lost.file.path}:${lineOf(lost.file.source, lost.node)}`;
  return (
    `the key function at ${place} of the running version, or code that it uses, has changed, so stored values could ` +
    'be lost; leave it as it was, and use a new entry beside it'
  );
}
