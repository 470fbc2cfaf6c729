/** An address with the checksum of EIP-55. */
export { getAddress as checksummed } from 'viem';
