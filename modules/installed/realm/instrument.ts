/**
 * Rewrites a file of a bundle into the body of a function that counts its own work. Lines stay where they are, for
 * stack traces. Where the probes go, and what they count, is part of the rules.
 */
import type { AnyNode, Function as FunctionNode, Identifier, Literal } from 'acorn';
import { refuseAll, type SourceFile } from '../bundle/format.ts';
import { GLOBALS } from './intrinsics.ts';
import { RESERVED } from './language.ts';
import { FRAME_SIZE, gapSteps, OBJECT_STEPS } from './meter.ts';
import { parseFile, problemLines } from './parse.ts';
import { assignedBy, childrenOf, declaredBy, isFunction, lineOf, type NodeOf, ownNodesOf, restsOf } from './syntax.ts';

interface Import {
  readonly from: string;
  readonly names: readonly string[];
  /** Set for `import * as`. */
  readonly isWhole: boolean;
  readonly line: number;
}

export interface Instrumented {
  /** Takes {@link PARAMETERS}. It returns a function that evaluates the file, and returns its exports. */
  readonly body: string;
  /** That function takes a list of what these export. */
  readonly imports: readonly Import[];
  readonly exports: readonly string[];
}

const PROBES = RESERVED;
const IMPORTS = `${RESERVED}imports`;
const ENTERED = `${RESERVED}entered`;
const DEFAULT = `${RESERVED}default`;
const GIVEN = `${RESERVED}globals`;
export const PARAMETERS: readonly string[] = [PROBES, GIVEN];
/** They outlive a run, so they must be constants. */
const BIND_GLOBALS = `const { ${Object.keys(GLOBALS).join(', ')} } = ${GIVEN};`;

const isLoop = (node: AnyNode): boolean => /^(For|While|DoWhile)/.test(node.type);

function ownStepsOf(node: AnyNode): number {
  if (node.type === 'ArrayPattern') return 1 + node.elements.length;
  if (node.type === 'Property' && node.key.type === 'Literal') return 1 + gapSteps(node.key.value);
  return isFunction(node) || /^(Object|Array)Expression$/.test(node.type) ? OBJECT_STEPS : 1;
}

/** A call, or an iteration, is charged for all its code, whichever branches it takes. */
const stepsOf = (node: AnyNode): number => ownNodesOf(node).reduce((sum, each) => sum + ownStepsOf(each), 1);

const frameOf = (node: AnyNode): number => FRAME_SIZE + ownNodesOf(node).length;

/** The code that charges for those copies, as a list. Empty if there are none. */
function chargeForRests(patterns: readonly AnyNode[]): string {
  const rests = patterns.flatMap(restsOf).map(rest => `${PROBES}.copied(${(rest as Identifier).name})`);
  return rests.length === 0 ? '' : `[${rests.join(', ')}]`;
}

const rightProbeOf = ({ operator }: { readonly operator: string }): string =>
  /<<|>>/.test(operator) ? 'shift' : 'primitive';

const isLongText = ({ value }: Literal): boolean => typeof value === 'string' && value.length > 256;

const nameOf = (node: Identifier | Literal): string => (node.type === 'Identifier' ? node.name : String(node.value));

/** Null for `import * as`. */
function importedName(specifier: NodeOf<'ImportDeclaration'>['specifiers'][number]): string | null {
  if (specifier.type === 'ImportNamespaceSpecifier') return null;
  return specifier.type === 'ImportSpecifier' ? nameOf(specifier.imported) : 'default';
}

class Instrumenter {
  readonly #source: string;
  readonly #assigned = new Set<AnyNode>();
  /** Those of them that are read, and converted to a number. */
  readonly #updated = new Set<AnyNode>();
  readonly #imports: Import[] = [];
  readonly #bindings: string[] = [];
  readonly #exports = new Map<string, string>();
  /** Of the function that is being rewritten. */
  #frame = 0;

  constructor(source: string) {
    this.#source = source;
  }

  run(program: AnyNode, names: readonly string[]): Instrumented {
    this.#frame = frameOf(program);
    const code = this.#splice(program);
    const exported = [...this.#exports].map(([name, value]) => `${JSON.stringify(name)}: ${value}`).join(', ');
    const body = this.#counted(program, `${this.#bindings.join('')}${code}\n;return { ${exported} };`);
    // Never initialised: outside its scope a name fails, and cannot find a global that an option of V8 adds, such as `gc`.
    const unreachable = names.map(name => `let ${name};`).join('');
    return {
      body: `'use strict'; ${BIND_GLOBALS} return ${IMPORTS} => { ${body} }; ${unreachable}`,
      imports: this.#imports,
      exports: [...this.#exports.keys()],
    };
  }

  /** The source of a node, with each child as `rewrite` returns it. */
  #splice(node: AnyNode, rewrite: (child: AnyNode) => string = child => this.#rewrite(child)): string {
    let code = '';
    let at = node.start;
    for (const child of childrenOf(node)) {
      // A probe must not run into a keyword, as in `case'a'`.
      code += this.#source.slice(at, child.start).replace(/\w$/, '$& ') + rewrite(child);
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
    for (const target of assignedBy(node)) this.#assigned.add(target);
    if (isFunction(node)) return this.#function(node);
    if (isLoop(node)) {
      const rests = chargeForRests(node.type === 'ForOfStatement' ? [node.left] : []);
      const begin = `${PROBES}.repeat(${stepsOf(node)}, ${ENTERED}); ${rests};`;
      return this.#around(node, (node as NodeOf<'WhileStatement'>).body, code => `{ ${begin} ${code} }`);
    }
    switch (node.type) {
      case 'ImportDeclaration':
      case 'ExportNamedDeclaration':
      case 'ExportDefaultDeclaration':
        return this.#link(node);
      case 'Literal':
        if (node.regex === undefined) return this.#splice(node);
        return `${PROBES}.patternOf(${JSON.stringify(node.regex.pattern)})`;
      case 'TemplateLiteral': {
        const part = (child: AnyNode) =>
          child.type === 'TemplateElement' ? this.#splice(child) : this.#probed('primitive', child);
        return `${PROBES}.compared(${PROBES}.sized(${this.#splice(node, part)}))`;
      }
      case 'BinaryExpression':
        return this.#binary(node);
      case 'AssignmentExpression':
        if (/^(&&|\|\||\?\?)?=$/.test(node.operator)) return this.#splice(node);
        return this.#update(
          node,
          () => `${PROBES}.primitive(${PROBES}.sized(${this.#operands(node, null, rightProbeOf(node))}))`,
        );
      case 'UpdateExpression':
        return this.#update(node, () => this.#splice(node));
      case 'ObjectPattern':
        if (node.properties.at(-1)?.type !== 'RestElement') return this.#splice(node);
        return `{ [${PROBES}.SCAN]: {} = 0, ${this.#splice(node).slice(1)}`;
      case 'UnaryExpression':
        return /^[-+~]$/.test(node.operator)
          ? this.#splice(node, child => this.#probed('primitive', child))
          : this.#splice(node);
      case 'MemberExpression':
        return this.#member(node);
      case 'Property':
        return node.computed ? this.#around(node, node.key, code => `${PROBES}.field((${code}))`) : this.#splice(node);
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
        const rests = chargeForRests(node.init ? [node.id] : []);
        return this.#splice(node) + (rests && `, {} = ${rests}`);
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
    // Arguments are paid for by the caller.
    const rests = chargeForRests(node.params.filter(({ type }) => type !== 'RestElement'));
    const code = this.#around(node, node.body, body =>
      node.expression
        ? this.#countedExpression(stepsOf(node), rests === '' ? body : `${rests}, (${body})`)
        : `{ ${this.#counted(node, `${rests}; ${body}`)} }`,
    );
    this.#frame = outer;
    return code;
  }

  /** Charges for the former value of what is updated. That of `+=` is part of its result. */
  #update(node: NodeOf<'AssignmentExpression' | 'UpdateExpression'>, rewrite: () => string): string {
    const [target] = assignedBy(node);
    if (node.operator === '+=') return rewrite();
    this.#updated.add(target!);
    if (target!.type !== 'Identifier') return rewrite();
    const held = `${PROBES}.held(${PROBES}.operand(${target!.name}), ${rewrite()}).value`;
    // A line that begins with a bracket does not continue one that ends in `++`, and that has to stay so.
    return node.type === 'UpdateExpression' && !node.prefix ? `${held}++` : held;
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
    const lines = this.#source.slice(left.end, right.start).replace(/[^\n]/g, '');
    if (operator === 'in') return `${PROBES}.has(${this.#probed('key', left)},${lines} (${this.#rewrite(right)}))`;
    if (/^[=!]==?$/.test(operator))
      return this.#operands(node, null, right.type !== 'Literal' ? 'compared' : isLongText(right) ? 'operand' : null);
    if (/^[<>]=?$/.test(operator)) return this.#operands(node, 'left', 'right');
    if (operator === '**') return `${PROBES}.power((${this.#rewrite(left)}),${lines} (${this.#rewrite(right)}))`;
    return `${PROBES}.sized(${this.#operands(node, 'primitive', rightProbeOf(node))})`;
  }

  #member(node: NodeOf<'MemberExpression'>): string {
    const converted = (code: string): string => (this.#updated.has(node) ? `${PROBES}.converting((${code}))` : code);
    if (!node.computed) return this.#around(node, node.object, converted);
    if (this.#assigned.has(node))
      return this.#splice(node, child =>
        child === node.object ? converted(this.#probed('target', child)) : this.#probed('slot', child),
      );
    return this.#around(node, node.property, code => `${PROBES}.key((${code}))`);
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
      line: lineOf(this.#source, source),
    });
    return `${IMPORTS}[${this.#imports.length - 1}]`;
  }

  /** Notes what a statement imports or exports, and returns what is left of it. */
  #link(node: NodeOf<'ImportDeclaration' | 'ExportNamedDeclaration' | 'ExportDefaultDeclaration'>): string {
    const lines = (end: number): string => this.#source.slice(node.start, end).replace(/[^\n]/g, '');
    const field = (file: string, name: string): string => `${file}[${JSON.stringify(name)}]`;
    if (node.type === 'ImportDeclaration') {
      const names = node.specifiers.map(importedName);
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
export function instrument(file: SourceFile): Instrumented {
  const { program, names, refused } = parseFile(file);
  refuseAll(problemLines(file, refused));
  return new Instrumenter(file.source).run(program, names);
}
