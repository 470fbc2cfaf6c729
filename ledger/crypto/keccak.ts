import { createKeccak } from 'hash-wasm';
import type { Bytes } from '../types/bytes.ts';

const hasher = await createKeccak(256);

/** Ethereum's hash. */
export const keccak256 = (bytes: Bytes): Bytes => hasher.init().update(bytes).digest('binary');
