import { CODE_BYTES_LIMIT, PARAMETERS_DEFAULT } from '../../ledger/system/validators/parameters.ts';
import { integer } from '../input/parse.ts';

export const CODE_BYTES_OPTION = [
  '--code-bytes-max <n>',
  `the most code that a contract may have, up to ${CODE_BYTES_LIMIT} bytes ` +
    `(default: ${PARAMETERS_DEFAULT.codeBytesMax}, or what an import needs)`,
  integer(PARAMETERS_DEFAULT.codeBytesMax, CODE_BYTES_LIMIT),
] as const;
