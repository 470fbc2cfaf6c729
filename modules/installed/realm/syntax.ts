/** Questions about the syntax tree of a file. */
import type { AnyNode, Function as FunctionNode, Identifier } from 'acorn';

export type { AnyNode };
export type NodeOf<T extends AnyNode['type']> = Extract<AnyNode, { readonly type: T }>;

const isNode = (value: unknown): value is AnyNode => typeof (value as AnyNode | null)?.type === 'string';

/** The key and the value of `{ a }` are at the same place, and count once. */
export const childrenOf = (node: AnyNode): AnyNode[] =>
  node.type === 'Property' && node.shorthand
    ? [node.value]
    : [...new Set(Object.values(node).flat().filter(isNode))].sort((a, b) => a.start - b.start);

export const isFunction = (node: AnyNode): node is AnyNode & FunctionNode => node.type.includes('Function');

export const nodesOf = (node: AnyNode): AnyNode[] => [node, ...childrenOf(node).flatMap(nodesOf)];

/** The nodes below one, without those inside the functions there. */
export const ownNodesOf = (node: AnyNode): AnyNode[] =>
  childrenOf(node).flatMap(child => (isFunction(child) ? [child] : [child, ...ownNodesOf(child)]));

/** What a pattern declares or assigns to. */
function targetsOf(pattern: AnyNode): AnyNode[] {
  if (pattern.type === 'Property') return targetsOf(pattern.value);
  if (pattern.type === 'AssignmentPattern') return targetsOf(pattern.left);
  return /Pattern|RestElement/.test(pattern.type) ? childrenOf(pattern).flatMap(targetsOf) : [pattern];
}

/** The variables that get a copy of the rest of a value. */
export function restsOf(pattern: AnyNode): AnyNode[] {
  if (pattern.type === 'RestElement') return [pattern.argument];
  if (pattern.type === 'AssignmentPattern') return restsOf(pattern.left);
  return /Pattern|Property|Variable/.test(pattern.type) ? childrenOf(pattern).flatMap(restsOf) : [];
}

export function declaredBy(node: AnyNode): string[] {
  const patterns: AnyNode[] = isFunction(node) ? [...node.params, ...(node.id ? [node.id] : [])] : [];
  if (node.type === 'VariableDeclarator') patterns.push(node.id);
  if (node.type.startsWith('Import') && 'local' in node) patterns.push(node.local);
  return patterns.flatMap(targetsOf).map(target => (target as Identifier).name);
}

export function assignedBy(node: AnyNode): AnyNode[] {
  if (node.type === 'UpdateExpression') return [node.argument];
  if (node.type === 'AssignmentExpression') return targetsOf(node.left);
  return node.type === 'ForOfStatement' && node.left.type !== 'VariableDeclaration' ? targetsOf(node.left) : [];
}

export const lineOf = (source: string, node: AnyNode): number => source.slice(0, node.start).split('\n').length;
