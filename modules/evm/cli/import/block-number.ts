/** Decides the number from which the new chain counts on. Contracts that have stored block numbers depend on that. */
import { usageError } from '../../../../cli/module.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { PREDEPLOYS } from '../../rules/predeploys.ts';
import type { DumpedAccount } from './account.ts';
import type { Dump } from './dump.ts';
import type { ImportOptions } from './options.ts';

const NUMBER = 0x43;
const JUMPDEST = 0x5b;
const PUSH0 = 0x5f;
const PUSH32 = 0x7f;
/** STOP, JUMP, RETURN, REVERT, INVALID and SELFDESTRUCT. */
const ENDS: readonly number[] = [0x00, 0x56, 0xf3, 0xfd, 0xfe, 0xff];

/** Data in the code can look like that instruction, so the answer errs towards true. */
function readsBlockNumber(code: Bytes): boolean {
  let isReachable = true;
  for (let at = 0; at < code.length; at++) {
    const opcode = code[at]!;
    if (opcode === NUMBER && isReachable) return true;
    isReachable = opcode === JUMPDEST || (isReachable && !ENDS.includes(opcode));
    if (opcode > PUSH0 && opcode <= PUSH32) at += opcode - PUSH0;
  }
  return false;
}

/** Throws LAST_BLOCK_NEEDED if the file does not say which block it is of, and a contract may have stored a number. */
export function lastBlockOf(dump: Dump, accounts: readonly DumpedAccount[], { lastBlock }: ImportOptions): number {
  if (lastBlock !== undefined && lastBlock < (dump.lastBlock ?? 0))
    throw usageError(`the dump is of block ${dump.lastBlock}, after block ${lastBlock}`, 'leave out --last-block');
  const given = lastBlock ?? dump.lastBlock;
  if (given !== null) return given;
  const reading = new Set(dump.codes.keys().filter(hash => readsBlockNumber(dump.codes.get(hash)!)));
  const reader = accounts.find(
    ({ address, codeHash, slots }) =>
      // Code alone is usual in a genesis. In a dump, it may have the number of its deployment as a constant.
      codeHash && reading.has(codeHash) && !PREDEPLOYS.has(address) && (dump.root !== null || slots.length > 0),
  );
  if (reader === undefined) return 0;
  throw new FaultError({
    code: 'LAST_BLOCK_NEEDED',
    message: `the contract at ${reader.address} may read block numbers, and the dump does not say which block it is of`,
    hint: 'give the number of that block with --last-block, so that the new network counts on from it; 0 for a genesis',
  });
}
