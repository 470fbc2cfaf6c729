/** The part of JavaScript that a bundle may use: what gives the same result on every node, and can be counted. */
import type { AnyNode, Identifier, Literal } from 'acorn';
import { CONSTRUCTORS } from './intrinsics.ts';
import { BIGINT_BITS_MAX } from './meter.ts';
import { partsOf } from './patterns.ts';
import { assignedBy, restsOf } from './syntax.ts';

/** The names that the instrumented code adds begin with it. */
export const RESERVED = '$$';

const ASYNC = 'async code: rules are synchronous, and have no I/O';
export const GLOBAL_VARIABLE =
  'a global variable: a module keeps nothing between transactions, so store the value in an entry';
const CLASSES = 'classes and `this`: use functions and plain objects';

/** Anything else is refused, also what a later version of JavaScript adds. */
export const ALLOWED: ReadonlySet<string> = new Set(
  `Program ImportDeclaration ImportSpecifier ImportDefaultSpecifier ImportNamespaceSpecifier ExportNamedDeclaration
   ExportDefaultDeclaration ExportSpecifier VariableDeclaration VariableDeclarator FunctionDeclaration BlockStatement
   ExpressionStatement EmptyStatement IfStatement SwitchStatement SwitchCase ReturnStatement ThrowStatement ForStatement
   ForOfStatement WhileStatement DoWhileStatement BreakStatement ContinueStatement LabeledStatement Identifier Literal
   TemplateLiteral TemplateElement ArrayExpression ObjectExpression Property SpreadElement FunctionExpression
   ArrowFunctionExpression CallExpression NewExpression MemberExpression ChainExpression UnaryExpression
   UpdateExpression BinaryExpression LogicalExpression AssignmentExpression ConditionalExpression SequenceExpression
   ObjectPattern ArrayPattern AssignmentPattern RestElement`.split(/\s+/),
);

export const isAllowed = (node: AnyNode): boolean => ALLOWED.has(node.type);

const REASONS: Readonly<Record<string, string>> = {
  AwaitExpression: ASYNC,
  ImportExpression: ASYNC,
  ClassDeclaration: CLASSES,
  ClassExpression: CLASSES,
  ThisExpression: CLASSES,
  TryStatement: '`try`: an exception always fails the transaction, so return refuse(…) instead',
  ForInStatement: '`for … in`: use `for … of` with Object.keys',
  ExportAllDeclaration: '`export *`: name what is exported',
};

const isNull = (node: AnyNode): boolean => node.type === 'Literal' && node.raw === 'null';

const isLength = (node: AnyNode): boolean =>
  node.type === 'MemberExpression' && !node.computed && (node.property as Identifier).name === 'length';

const isRefusal = (node: AnyNode): boolean =>
  node.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.name === 'refuse';

function literalReason({ regex, value }: Literal): string | null {
  if (typeof value === 'bigint' && value >> BigInt(BIGINT_BITS_MAX) > 0n)
    return `an integer of more than ${BIGINT_BITS_MAX} bits`;
  if (regex === undefined || (regex.flags === '' && partsOf(regex.pattern) !== null)) return null;
  return 'this regular expression: it must be like /^[A-Z]{2}-\\d+$/, from ^ to $, without groups, | or flags';
}

/** Returns what is refused about a node, to complete "a module cannot use …"; null if nothing. */
export function refusalOf(node: AnyNode, parent: AnyNode | null): string | null {
  if (!isAllowed(node)) return REASONS[node.type] ?? `this syntax (${node.type})`;
  if (('async' in node && node.async) || ('await' in node && node.await)) return ASYNC;
  if ('generator' in node && node.generator) return 'generators: return a list';
  if (assignedBy(node).some(isLength)) return 'an assignment to `length`: use splice';
  if ('left' in node && assignedBy(node).length > 0 && restsOf(node.left).length > 0)
    return '`...` in the pattern of an assignment: declare it with `const`';
  switch (node.type) {
    case 'ExpressionStatement':
      return isRefusal(node.expression) ? 'refuse(…) without `return`: the operation would go on' : null;
    case 'RestElement':
      return node.argument.type === 'Identifier' ? null : '`...` before a pattern';
    case 'Identifier':
      return node.name.startsWith(RESERVED) || ['constructor', '__proto__', 'arguments', 'eval'].includes(node.name)
        ? `the name ${node.name}`
        : null;
    case 'Literal':
      return literalReason(node);
    case 'VariableDeclaration':
      if (node.kind !== 'const' && node.kind !== 'let') return `\`${node.kind}\` or \`enum\`: use const, let or oneOf`;
      return node.kind === 'let' && (parent?.type === 'Program' || parent?.type === 'ExportNamedDeclaration')
        ? GLOBAL_VARIABLE
        : null;
    case 'Property':
      if (node.kind !== 'init') return 'getters and setters: use functions';
      if (node.key.type === 'Literal' && ['constructor', '__proto__'].includes(String(node.key.value)))
        return `the name ${node.key.value}`;
      return node.computed && parent?.type === 'ObjectPattern' ? 'a computed key in a pattern' : null;
    case 'ArrayExpression':
      return node.elements.includes(null) ? 'a list with holes' : null;
    case 'NewExpression':
      return node.callee.type === 'Identifier' && Object.hasOwn(CONSTRUCTORS, node.callee.name)
        ? null
        : `\`new\` with anything but ${Object.keys(CONSTRUCTORS).join(', ')}; the block's time is \`time\` of the context`;
    case 'BinaryExpression':
      return /^[=!]=$/.test(node.operator) && !isNull(node.right) ? `${node.operator}: use ${node.operator}=` : null;
    case 'AssignmentExpression':
      return node.operator === '**=' ? '**=: write x = x ** y' : null;
    default:
      return null;
  }
}

/** Says what to use instead of a global that the realm does not have. */
export function missingGlobal(name: string): string {
  if (/^(Date|Temporal|performance)$/.test(name))
    return `the clock (${name}): the block's time is \`time\` of the context`;
  if (/^(crypto|Math\.random)$/.test(name)) return `randomness (${name}): every node must get the same result`;
  if (/^(Promise|set(Timeout|Interval|Immediate)|queueMicrotask)$/.test(name)) return `${name} or other ${ASYNC}`;
  if (/^(fetch|process|require|console|WebSocket)$/.test(name)) return `I/O (${name}): it only has the state`;
  return `${name}, which is neither declared nor one of its globals`;
}
