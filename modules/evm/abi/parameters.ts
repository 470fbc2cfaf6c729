/** The parameters of an ABI from somebody who is not trusted, in a form whose decoding is bounded. */

export interface Parameter {
  /** An identifier, or empty. No two in a list have the same. */
  readonly name: string;
  /** As in a signature, such as `(address,uint256)[]`. */
  readonly type: string;
  /** Of an array. Its length is null if the data has it. */
  readonly list?: { readonly item: Parameter; readonly length: number | null };
  readonly components?: readonly Parameter[];
}

/** Each word of data can take a step for each level. */
const DEPTH_MAX = 8;
/** In one list, with all that are nested. */
const PARAMETERS_MAX = 200;
const NAME = /^[A-Za-z_$][\w$]{0,63}$/;
const ELEMENTARY = /^(address|bool|string|function|bytes([1-9]|[12]\d|3[0-2])?|u?int[1-9]\d{0,2})$/;
/** An array without items, like a struct without fields, would have values that take no data. */
const ARRAY = /^(.{1,90})\[([1-9]\d{0,5})?\]$/;

interface Budget {
  left: number;
}

function parameterOf(name: string, type: unknown, given: unknown, depth: number, budget: Budget): Parameter | null {
  if (typeof type !== 'string' || depth > DEPTH_MAX || --budget.left < 0) return null;
  const [, itemType, length] = ARRAY.exec(type) ?? [];
  if (itemType !== undefined) {
    const item = parameterOf(name, itemType, given, depth + 1, budget);
    return (
      item && { name, type: `${item.type}[${length ?? ''}]`, list: { item, length: length ? Number(length) : null } }
    );
  }
  if (type !== 'tuple') return ELEMENTARY.test(type) ? { name, type } : null;
  const components = listOf(given, depth + 1, budget);
  return components?.length ? { name, type: typesOf(components), components } : null;
}

function listOf(given: unknown, depth: number, budget: Budget): Parameter[] | null {
  if (!Array.isArray(given)) return null;
  const parameters: Parameter[] = [];
  for (const each of given) {
    const { name, type, components } = Object(each);
    const isUsable = typeof name === 'string' && NAME.test(name) && parameters.every(other => other.name !== name);
    const parameter = parameterOf(isUsable ? name : '', type, components, depth, budget);
    if (parameter === null) return null;
    parameters.push(parameter);
  }
  return parameters;
}

/** Reads `inputs` or `outputs` of an item. Null if they are malformed, or too many. */
export const parametersIn = (given: unknown): readonly Parameter[] | null => listOf(given, 0, { left: PARAMETERS_MAX });

export const typesOf = (parameters: readonly Parameter[]): string => `(${parameters.map(({ type }) => type)})`;

export function isDynamic({ type, list, components }: Parameter): boolean {
  if (list) return list.length === null || isDynamic(list.item);
  return components ? components.some(isDynamic) : type === 'bytes' || type === 'string';
}

/** How many bytes come before the contents of the dynamic parameters. */
export function headBytesOf(parameters: readonly Parameter[]): number {
  function bytesOf(parameter: Parameter): number {
    const { list, components } = parameter;
    if (isDynamic(parameter)) return 32;
    if (list) return list.length! * bytesOf(list.item);
    return components ? headBytesOf(components) : 32;
  }
  return parameters.reduce((sum, parameter) => sum + bytesOf(parameter), 0);
}

/** The parameter as in the JSON of an ABI, without names. `elementary` can replace the innermost types. */
export function jsonOf(
  { type, list, components }: Parameter,
  elementary: (type: string) => string = same => same,
): { readonly type: string; readonly components?: readonly { readonly type: string }[] } {
  if (components) return { type: 'tuple', components: components.map(each => jsonOf(each, elementary)) };
  if (!list) return { type: elementary(type) };
  const item = jsonOf(list.item, elementary);
  return { ...item, type: `${item.type}[${list.length ?? ''}]` };
}
