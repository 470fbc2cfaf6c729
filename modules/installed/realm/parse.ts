/** Parses a file of a bundle, and finds what `language.ts` does not allow. */
import { type AnyNode, type Identifier, parse } from 'acorn';
import { invalidModule, type SourceFile } from '../bundle/format.ts';
import { hasOwn } from './absent.ts';
import { CONSTRUCTORS, GLOBALS } from './intrinsics.ts';
import { GLOBAL_VARIABLE, isAllowed, missingGlobal, refusalOf } from './language.ts';
import { assignedBy, childrenOf, declaredBy, lineOf } from './syntax.ts';

/** V8 compiles a function when it is first called, on the stack that is left then. */
const NESTING_MAX = 200;
const CONSTANTS: readonly string[] = ['undefined', 'NaN', 'Infinity'];

export const isGlobal = (name: string): boolean => CONSTANTS.includes(name) || Object.hasOwn(GLOBALS, name);

/** Whether an identifier is a variable, and no name of a field, a label, an import or an export. */
export function isVariable(node: Identifier, parent: AnyNode): boolean {
  if (parent.type === 'MemberExpression') return parent.object === node || parent.computed;
  if (parent.type === 'Property') return parent.value === node || parent.computed;
  return !parent.type.endsWith('Specifier') && !('label' in parent && parent.label === node);
}

function parsed(path: string, source: string): AnyNode {
  try {
    return parse(source, { ecmaVersion: 2025, sourceType: 'module', allowHashBang: false });
  } catch (error) {
    throw invalidModule(`${path}: ${(error as Error).message}`);
  }
}

/** Returns what is refused about a variable that the file does not declare; null if nothing. */
function globalRefusal(node: Identifier, parent: AnyNode): string | null {
  const { name } = node;
  if (!Object.hasOwn(GLOBALS, name)) return missingGlobal(name);
  if (assignedBy(parent).includes(node)) return GLOBAL_VARIABLE;
  if (parent.type !== 'MemberExpression' || parent.computed) return null;
  const field = (parent.property as Identifier).name;
  return hasOwn(GLOBALS[name] as object, field) ? null : missingGlobal(`${name}.${field}`);
}

export interface Refused {
  readonly node: AnyNode;
  /** Completes "a module cannot use …". */
  readonly what: string;
}

export interface Parsed extends SourceFile {
  readonly program: AnyNode;
  /** The variables that it declares in any scope, and that are no globals of the realm. */
  readonly names: readonly string[];
  /** It must not run unless this is empty. */
  readonly refused: readonly Refused[];
}

export function problemLines({ path, source }: SourceFile, refused: readonly Refused[]): string[] {
  const sorted = refused.toSorted((a, b) => a.node.start - b.node.start);
  return [...new Set(sorted.map(({ node, what }) => `${path}:${lineOf(source, node)}: a module cannot use ${what}`))];
}

/** Throws MODULE_INVALID if it is no JavaScript. It does not look at scopes, so a name may be used outside its own. */
export function parseFile(file: SourceFile): Parsed {
  const declared = new Set(CONSTANTS);
  const used: (readonly [node: Identifier, parent: AnyNode])[] = [];
  const refused: Refused[] = [];

  function check(node: AnyNode, what: string | null): void {
    if (what !== null) refused.push({ node, what });
  }

  function visit(node: AnyNode, parent: AnyNode | null, depth: number): void {
    if (depth > NESTING_MAX)
      throw invalidModule(problemLines(file, [{ node, what: 'code that is nested so deeply' }])[0]!);
    check(node, refusalOf(node, parent));
    if (!isAllowed(node)) return;
    for (const name of declaredBy(node)) {
      check(node, Object.hasOwn(CONSTRUCTORS, name) ? `${name} as a name of its own` : null);
      declared.add(name);
    }
    if (node.type === 'Identifier' && isVariable(node, parent!)) used.push([node, parent!]);
    for (const child of childrenOf(node)) visit(child, node, depth + 1);
  }

  const program = parsed(file.path, file.source);
  visit(program, null, 0);
  for (const [node, parent] of used) if (!declared.has(node.name)) check(node, globalRefusal(node, parent));
  return { ...file, program, names: [...declared].filter(name => !isGlobal(name)), refused };
}
