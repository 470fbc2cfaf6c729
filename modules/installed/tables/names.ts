/** The names in SQL of what modules declare. Each depends on that name alone, so no upgrade renames anything. */
import { sha256Hex } from '#crypto';
import { utf8 } from '../../../ledger/types/bytes.ts';

/** PostgreSQL cuts longer names off without an error. */
const NAME_LENGTH_MAX = 63;
const HASH_DIGITS = 12;

/** SQLite keeps its prefix to itself, and PostgreSQL gives that ending to the index of each table. */
const OF_DATABASES = /^sqlite_|_pkey\d*$/;
/** The columns that every table of PostgreSQL has, and those with the digits of amounts in SQLite. */
const TAKEN_COLUMNS = /^(tableoid|xmin|xmax|cmin|cmax|ctid)$|_exact$/;

/** No module is named `installed`, and none has an underscore in its name. So no two tables get the same. */
export function tableName(module: string, table: string, taken: ReadonlySet<string>): string {
  const name = `${module}_${table}`;
  return taken.has(name) || OF_DATABASES.test(name) ? `installed_${name}` : name;
}

/** Attributes have no underscores, so no two get the same. */
export function columnName(attribute: string): string {
  const plain = attribute.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`);
  const name = TAKEN_COLUMNS.test(plain) ? `${plain}_` : plain;
  if (name.length <= NAME_LENGTH_MAX) return name;
  const ending = `__${sha256Hex(utf8(attribute)).slice(0, HASH_DIGITS)}`;
  return name.slice(0, NAME_LENGTH_MAX - ending.length) + ending;
}
