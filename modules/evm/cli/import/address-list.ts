import { badCsv, readLossyText, readTable } from '../../../../cli/module.ts';
import type { Hex } from '../../rules/port.ts';
import { hasRightChecksum } from '../abi.ts';
import { isEthereumAddress } from './options.ts';

/** Reads a file with an address on each line, or a table with the column `address`. Throws BAD_CSV. */
export function readAddressList(path: string): Hex[] {
  const { rows } = readTable(readLossyText(path), {
    columns: ['address'],
    isEntry: ({ address }) => /^0x|[\da-f]{30}/i.test(address),
    isHeaderOptional: true,
  });
  // An export that has failed leaves such a file, and its holders could not send.
  if (rows.length === 0) throw badCsv(`${path} has no addresses`, 'write one on each line, or leave out --addresses');
  return rows.map(({ address, line }) => {
    if (isEthereumAddress(address) && hasRightChecksum(address)) return address.toLowerCase() as Hex;
    throw badCsv(`${path}: line ${line} has no address with a right checksum`, 'write 0x and 40 hex digits');
  });
}
