/** Finds the uses of `entry` and `listedEntry` that would hide a key function from the check of an upgrade. */
import { isVariable, type Refused } from '../realm/parse.ts';
import type { AnyNode } from '../realm/syntax.ts';
import { contractIn, walkOf } from './scopes.ts';

const INDIRECT = '`entry` or `listedEntry` other than in a direct call: an upgrade has to find the key functions';

const namesEntry = (node: AnyNode): boolean => node.type === 'Identifier' && /^(entry|listedEntry)$/.test(node.name);

export function indirectEntriesIn(program: AnyNode): Refused[] {
  const contract = contractIn(program);
  const { declarerOf, refused } = walkOf(program);

  /** Whether its value may be one of the two, or the whole contract with those in it. */
  function reachesEntry(node: AnyNode, parent: AnyNode): boolean {
    const named = node.type === 'MemberExpression' ? node.object : node;
    const specifier = named.type === 'Identifier' && declarerOf(named.name);
    if (!specifier || !contract.includes(specifier)) return false;
    if (specifier.type === 'ImportSpecifier') return namesEntry(specifier.imported);
    if (node.type === 'MemberExpression') return node.computed || namesEntry(node.property);
    return parent.type !== 'MemberExpression';
  }

  function isIndirect(node: AnyNode, parent: AnyNode): boolean {
    if (node.type === 'ExportSpecifier')
      return contract.includes(node) ? namesEntry(node.local) : reachesEntry(node.local, node);
    if ((node.type === 'Identifier' && !isVariable(node, parent)) || !reachesEntry(node, parent)) return false;
    if (parent.type !== 'CallExpression' || parent.callee !== node) return true;
    return ('computed' in node && node.computed) || parent.arguments.some(({ type }) => type === 'SpreadElement');
  }

  return refused((node, parent) => (isIndirect(node, parent) ? INDIRECT : null));
}
