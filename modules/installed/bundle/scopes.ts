/** Tells what the names in a file stand for. */
import { isAllowed } from '../realm/language.ts';
import type { Refused } from '../realm/parse.ts';
import { type AnyNode, childrenOf, declaredBy, isFunction } from '../realm/syntax.ts';
import { CONTRACT } from './format.ts';

/** By the name of a variable, its first value, or else what declares it. */
type Scope = ReadonlyMap<string, AnyNode>;

const declarersIn = (node: AnyNode): AnyNode[] =>
  childrenOf(node).flatMap(child =>
    /Declaration$|SwitchCase/.test(child.type) && !isFunction(child) ? declarersIn(child) : child,
  );

function scopeOf(node: AnyNode): Scope {
  const scope = new Map<string, AnyNode>();
  if (isFunction(node)) for (const name of declaredBy(node)) scope.set(name, node.body);
  for (const child of declarersIn(node)) {
    if (child.type === 'FunctionDeclaration' && child.id) scope.set(child.id.name, child);
    const value = child.type === 'VariableDeclarator' && child.id.type === 'Identifier' ? child.init : null;
    if (!isFunction(child)) for (const name of declaredBy(child)) scope.set(name, value ?? child);
  }
  return scope;
}

/** The specifiers with which a file imports from the contract, or exports from it. */
export const contractIn = (program: AnyNode): AnyNode[] =>
  childrenOf(program).flatMap((node): AnyNode[] =>
    'specifiers' in node && node.source?.value === CONTRACT ? node.specifiers : [],
  );

export interface Walk {
  /** For the node that is being visited. */
  declarerOf(name: string): AnyNode | undefined;
  refused(refusalOf: (node: AnyNode, parent: AnyNode) => string | null): Refused[];
}

export function walkOf(program: AnyNode): Walk {
  const scopes: Scope[] = [];
  return {
    declarerOf: name => scopes.findLast(scope => scope.has(name))?.get(name),
    refused(refusalOf) {
      const refused: Refused[] = [];
      function visit(node: AnyNode): void {
        scopes.push(scopeOf(node));
        for (const child of childrenOf(node).filter(isAllowed)) {
          const what = refusalOf(child, node);
          if (what !== null) refused.push({ node: child, what });
          visit(child);
        }
        scopes.pop();
      }
      visit(program);
      return refused;
    },
  };
}
