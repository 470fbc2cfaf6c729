/**
 * Rewrites a file of a bundle into the body of a function that counts its own work. Lines stay where they are, for
 * stack traces. Where the probes go, and what they count, is part of the rules.
 */
import { type AnyNode, type Function as FunctionNode, type Identifier, type Literal, parse } from 'acorn';
import { invalidModule } from '../bundle/format.ts';
import { CONSTRUCTORS, GLOBALS } from './intrinsics.ts';
import { choicesIn, missingGlobal, RESERVED, refusalOf } from './language.ts';
import { FRAME_SIZE, OBJECT_STEPS } from './meter.ts';

interface Import {
  readonly from: string;
  readonly names: readonly string[];
  /** Set for `import * as`. */
  readonly isWhole: boolean;
  readonly line: number;
}

export interface Instrumented {
  /** Takes {@link PARAMETERS}, and returns the file's exports. */
  readonly body: string;
  /** The function expects what these export, in this order. */
  readonly imports: readonly Import[];
  readonly exports: readonly string[];
}

const PROBES = RESERVED;
const PATTERN = `${RESERVED}pattern`;
const IMPORTS = `${RESERVED}imports`;
const ENTERED = `${RESERVED}entered`;
const DEFAULT = `${RESERVED}default`;
export const PARAMETERS: readonly string[] = [PROBES, PATTERN, IMPORTS, ...Object.keys(GLOBALS)];

/** V8 compiles a function when it is first called, on the stack that is left then. */
const NESTING_MAX = 200;

type NodeOf<T extends AnyNode['type']> = Extract<AnyNode, { readonly type: T }>;

const isNode = (value: unknown): value is AnyNode => typeof (value as AnyNode | null)?.type === 'string';

/** The key and the value of `{ a }` are at the same place, and count once. */
const childrenOf = (node: AnyNode): AnyNode[] =>
  node.type === 'Property' && node.shorthand
    ? [node.value]
    : [...new Set(Object.values(node).flat().filter(isNode))].sort((a, b) => a.start - b.start);

const isFunction = (node: AnyNode): node is AnyNode & FunctionNode => node.type.includes('Function');
const isLoop = (node: AnyNode): boolean => /^(For|While|DoWhile)/.test(node.type);
const isCreating = (node: AnyNode): boolean => isFunction(node) || /^(Object|Array)Expression$/.test(node.type);

/** The nodes below one, without those inside the functions there. */
const ownNodesOf = (node: AnyNode): AnyNode[] =>
  childrenOf(node).flatMap(child => (isFunction(child) ? [child] : [child, ...ownNodesOf(child)]));

/** A call, or an iteration, is charged for all its code, whichever branches it takes. */
const stepsOf = (node: AnyNode): number =>
  ownNodesOf(node).reduce((sum, each) => sum + (isCreating(each) ? OBJECT_STEPS : 1), 1);

const frameOf = (node: AnyNode): number => FRAME_SIZE + ownNodesOf(node).length;

/** What a pattern declares or assigns to. */
function targetsOf(pattern: AnyNode): AnyNode[] {
  if (pattern.type === 'Property') return targetsOf(pattern.value);
  if (pattern.type === 'AssignmentPattern') return targetsOf(pattern.left);
  return /Pattern|RestElement/.test(pattern.type) ? childrenOf(pattern).flatMap(targetsOf) : [pattern];
}

const restsOf = (pattern: AnyNode): AnyNode[] => ownNodesOf(pattern).filter(each => each.type === 'RestElement');

function declaredBy(node: AnyNode): string[] {
  const patterns: AnyNode[] = isFunction(node) ? [...node.params, ...(node.id ? [node.id] : [])] : [];
  if (node.type === 'VariableDeclarator') patterns.push(node.id);
  if (node.type.startsWith('Import') && 'local' in node) patterns.push(node.local);
  return patterns.flatMap(targetsOf).map(target => (target as Identifier).name);
}

/** Whether an identifier is a variable, and no name of a field, a label, an import or an export. */
function isVariable(node: Identifier, parent: AnyNode): boolean {
  if (parent.type === 'MemberExpression') return parent.object === node || parent.computed;
  if (parent.type === 'Property') return parent.value === node || parent.computed;
  return !parent.type.endsWith('Specifier') && !('label' in parent && parent.label === node);
}

function assignedBy(node: AnyNode): AnyNode[] {
  if (node.type === 'UpdateExpression') return [node.argument];
  if (node.type === 'AssignmentExpression') return targetsOf(node.left);
  return node.type === 'ForOfStatement' && node.left.type !== 'VariableDeclaration' ? targetsOf(node.left) : [];
}

const nameOf = (node: Identifier | Literal): string => (node.type === 'Identifier' ? node.name : String(node.value));

class Instrumenter {
  readonly #path: string;
  readonly #source: string;
  readonly #declared = new Set(['undefined', 'NaN', 'Infinity']);
  readonly #used: (readonly [node: Identifier, parent: AnyNode])[] = [];
  readonly #assigned = new Set<AnyNode>();
  /** Those whose copy is charged: of parameters, and in the patterns of declarations. */
  readonly #countedRests = new Set<AnyNode>();
  readonly #imports: Import[] = [];
  readonly #bindings: string[] = [];
  readonly #exports = new Map<string, string>();
  /** Of the function that is being rewritten. */
  #frame = 0;

  constructor(path: string, source: string) {
    this.#path = path;
    this.#source = source;
  }

  run(): Instrumented {
    const program = this.#parse();
    this.#check(program, null, 0);
    for (const [node, parent] of this.#used) this.#checkGlobal(node, parent);
    this.#frame = frameOf(program);
    const code = this.#splice(program);
    const exported = [...this.#exports].map(([name, value]) => `${JSON.stringify(name)}: ${value}`).join(', ');
    const body = this.#counted(program, `${this.#bindings.join('')}${code}\n;return { ${exported} };`);
    return { body: `'use strict'; ${body}`, imports: this.#imports, exports: [...this.#exports.keys()] };
  }

  #parse(): AnyNode {
    try {
      return parse(this.#source, { ecmaVersion: 2025, sourceType: 'module', allowHashBang: false });
    } catch (error) {
      throw invalidModule(`${this.#path}: ${(error as Error).message}`);
    }
  }

  #lineOf(node: AnyNode): number {
    return this.#source.slice(0, node.start).split('\n').length;
  }

  #refuse(node: AnyNode, what: string): never {
    throw invalidModule(`${this.#path}:${this.#lineOf(node)}: a module cannot use ${what}`);
  }

  #check(node: AnyNode, parent: AnyNode | null, depth: number): void {
    const refusal = depth > NESTING_MAX ? 'code that is nested so deeply' : refusalOf(node, parent);
    if (refusal !== null) this.#refuse(node, refusal);
    for (const name of declaredBy(node)) {
      if (Object.hasOwn(CONSTRUCTORS, name)) this.#refuse(node, `${name} as a name of its own`);
      this.#declared.add(name);
    }
    if (node.type === 'Identifier' && isVariable(node, parent!)) this.#used.push([node, parent!]);
    for (const target of assignedBy(node)) this.#assigned.add(target);
    if (node.type === 'VariableDeclaration' && parent?.type !== 'ForOfStatement')
      for (const { id } of node.declarations) for (const rest of restsOf(id)) this.#countedRests.add(rest);
    if (node.type === 'RestElement') {
      const isCounted = isFunction(parent!) || this.#countedRests.has(node);
      if (!isCounted || node.argument.type !== 'Identifier') this.#refuse(node, '`...` here: move it to a `const`');
    }
    for (const child of childrenOf(node)) this.#check(child, node, depth + 1);
  }

  /** It does not look at scopes. What it misses fails in the realm, in the same way on every node. */
  #checkGlobal(node: Identifier, parent: AnyNode): void {
    const { name } = node;
    if (this.#declared.has(name)) return;
    if (!Object.hasOwn(GLOBALS, name)) this.#refuse(node, missingGlobal(name));
    if (parent.type !== 'MemberExpression' || parent.computed) return;
    const field = (parent.property as Identifier).name;
    if (!Object.hasOwn(GLOBALS[name] as object, field)) this.#refuse(node, missingGlobal(`${name}.${field}`));
  }

  /** The source of a node, with each child as `rewrite` returns it. */
  #splice(node: AnyNode, rewrite: (child: AnyNode) => string = child => this.#rewrite(child)): string {
    let code = '';
    let at = node.start;
    for (const child of childrenOf(node)) {
      code += this.#source.slice(at, child.start) + rewrite(child);
      at = child.end;
    }
    return code + this.#source.slice(at, node.end);
  }

  /** The same, where `wrap` gets the code of one child. */
  #around(node: AnyNode, wrapped: AnyNode, wrap: (code: string) => string): string {
    return this.#splice(node, child => (child === wrapped ? wrap(this.#rewrite(child)) : this.#rewrite(child)));
  }

  #probed(probe: string, node: AnyNode): string {
    return `${PROBES}.${probe}((${this.#rewrite(node)}))`;
  }

  #rewrite(node: AnyNode): string {
    if (isFunction(node)) return this.#function(node);
    if (isLoop(node)) {
      const begin = `${PROBES}.repeat(${stepsOf(node)}, ${ENTERED});`;
      return this.#around(node, (node as NodeOf<'WhileStatement'>).body, code => `{ ${begin} ${code} }`);
    }
    switch (node.type) {
      case 'ImportDeclaration':
      case 'ExportNamedDeclaration':
      case 'ExportDefaultDeclaration':
        return this.#link(node);
      case 'Literal':
        if (node.regex === undefined) return this.#splice(node);
        return `${PATTERN}(${JSON.stringify(node.regex.pattern)}, ${choicesIn(node.regex)})`;
      case 'TemplateLiteral': {
        const part = (child: AnyNode) =>
          child.type === 'TemplateElement' ? this.#splice(child) : this.#probed('primitive', child);
        return `${PROBES}.compared(${PROBES}.sized(${this.#splice(node, part)}))`;
      }
      case 'BinaryExpression':
        return this.#binary(node);
      case 'AssignmentExpression':
        if (/^(&&|\|\||\?\?)?=$/.test(node.operator)) return this.#splice(node);
        return `${PROBES}.primitive(${PROBES}.sized(${this.#operands(node, null, /<<|>>/.test(node.operator) ? 'shift' : 'primitive')}))`;
      case 'UnaryExpression':
        return /^[-+~]$/.test(node.operator)
          ? this.#splice(node, child => this.#probed('primitive', child))
          : this.#splice(node);
      case 'MemberExpression':
        return this.#member(node);
      case 'Property':
        return node.computed ? this.#around(node, node.key, code => `${PROBES}.key((${code}))`) : this.#splice(node);
      case 'SwitchCase':
        return node.test ? this.#around(node, node.test, code => `${PROBES}.compared((${code}))`) : this.#splice(node);
      case 'ArrayExpression':
        return this.#spreading(node, 'spread');
      case 'ObjectExpression':
        return this.#spreading(node, 'copied');
      case 'CallExpression':
      case 'NewExpression':
        return this.#spreading(node, 'pushed');
      case 'VariableDeclarator': {
        const rests = restsOf(node.id).map(rest => this.#probed('copied', (rest as NodeOf<'RestElement'>).argument));
        return rests.length === 0 ? this.#splice(node) : `${this.#splice(node)}, {} = [${rests.join(', ')}]`;
      }
      case 'AssignmentPattern':
        // The default of a parameter is evaluated before the body of its function.
        return this.#around(node, node.right, code => this.#countedExpression(stepsOf(node), code));
      case 'ThrowStatement':
        return this.#splice(node, child => this.#probed('thrown', child));
      default:
        return this.#splice(node);
    }
  }

  #counted(node: AnyNode, statements: string): string {
    const enter = `const ${ENTERED} = ${PROBES}.enter(${stepsOf(node)}, ${this.#frame});`;
    return `${enter} try { ${statements} } finally { ${PROBES}.leave(${ENTERED}, ${this.#frame}); }`;
  }

  #countedExpression(steps: number, code: string): string {
    return `${PROBES}.leave(${PROBES}.enter(${steps}, ${this.#frame}), ${this.#frame}, (${code}))`;
  }

  #function(node: AnyNode & FunctionNode): string {
    const outer = this.#frame;
    this.#frame = frameOf(node);
    const code = this.#around(node, node.body, body =>
      node.expression ? this.#countedExpression(stepsOf(node), body) : `{ ${this.#counted(node, body)} }`,
    );
    this.#frame = outer;
    return code;
  }

  #operands(
    node: NodeOf<'BinaryExpression' | 'AssignmentExpression'>,
    left: string | null,
    right: string | null,
  ): string {
    return this.#splice(node, child => {
      const probe = child === node.left ? left : right;
      return probe === null ? this.#rewrite(child) : this.#probed(probe, child);
    });
  }

  #binary(node: NodeOf<'BinaryExpression'>): string {
    const { operator, left, right } = node;
    if (operator === 'instanceof') return this.#splice(node);
    if (operator === 'in') return this.#operands(node, 'key', null);
    if (/^[=!]==?$/.test(operator))
      return right.type === 'Literal' ? this.#splice(node) : this.#operands(node, null, 'compared');
    if (operator === '**') {
      const lines = this.#source.slice(left.end, right.start).replace(/[^\n]/g, '');
      return `${PROBES}.power((${this.#rewrite(left)}),${lines} (${this.#rewrite(right)}))`;
    }
    return `${PROBES}.sized(${this.#operands(node, 'primitive', /<<|>>/.test(operator) ? 'shift' : 'primitive')})`;
  }

  #member(node: NodeOf<'MemberExpression'>): string {
    const isAssigned = this.#assigned.has(node);
    if (node.computed && isAssigned)
      return this.#splice(node, child => this.#probed(child === node.object ? 'target' : 'slot', child));
    if (node.computed) return this.#around(node, node.property, code => `${PROBES}.key((${code}))`);
    if (isAssigned && (node.property as Identifier).name === 'length')
      this.#refuse(node, 'an assignment to `length`: use splice');
    return this.#splice(node);
  }

  #spreading(node: AnyNode, probe: string): string {
    return this.#splice(node, child =>
      child.type === 'SpreadElement' ? this.#splice(child, value => this.#probed(probe, value)) : this.#rewrite(child),
    );
  }

  /** Returns the code of what a file exports. A null in `wanted` stands for all of it. */
  #imported(source: Literal, wanted: readonly (string | null)[]): string {
    const names = wanted.filter(name => name !== null);
    this.#imports.push({
      from: String(source.value),
      names,
      isWhole: wanted.includes(null),
      line: this.#lineOf(source),
    });
    return `${IMPORTS}[${this.#imports.length - 1}]`;
  }

  /** Notes what a statement imports or exports, and returns what is left of it. */
  #link(node: NodeOf<'ImportDeclaration' | 'ExportNamedDeclaration' | 'ExportDefaultDeclaration'>): string {
    const lines = (end: number): string => this.#source.slice(node.start, end).replace(/[^\n]/g, '');
    const field = (file: string, name: string): string => `${file}[${JSON.stringify(name)}]`;
    if (node.type === 'ImportDeclaration') {
      const names = node.specifiers.map(each =>
        each.type === 'ImportSpecifier'
          ? nameOf(each.imported)
          : each.type === 'ImportDefaultSpecifier'
            ? 'default'
            : null,
      );
      const file = this.#imported(node.source, names);
      for (const [i, { local }] of node.specifiers.entries())
        this.#bindings.push(`const ${local.name} = ${names[i] === null ? file : field(file, names[i]!)}; `);
      return `;${lines(node.end)}`;
    }
    if (node.type === 'ExportDefaultDeclaration') {
      const { declaration } = node;
      const name = declaration.type === 'FunctionDeclaration' ? declaration.id?.name : undefined;
      this.#exports.set('default', name ?? DEFAULT);
      const code = lines(declaration.start) + this.#rewrite(declaration);
      return name === undefined ? `;const ${DEFAULT} = (${code});` : `;${code}`;
    }
    const { declaration } = node;
    if (declaration) {
      const declared =
        declaration.type === 'VariableDeclaration'
          ? declaration.declarations.flatMap(declaredBy)
          : [declaration.id.name];
      for (const name of declared) this.#exports.set(name, name);
      return `;${lines(declaration.start)}${this.#rewrite(declaration)}`;
    }
    const file =
      node.source &&
      this.#imported(
        node.source,
        node.specifiers.map(({ local }) => nameOf(local)),
      );
    for (const { local, exported } of node.specifiers)
      this.#exports.set(nameOf(exported), file ? field(file, nameOf(local)) : nameOf(local));
    return `;${lines(node.end)}`;
  }
}

/** Throws MODULE_INVALID, with the line, for code that a module cannot use. */
export const instrument = (path: string, source: string): Instrumented => new Instrumenter(path, source).run();
