import { NO_GAS_LEFT, NO_WORK_LEFT } from '../../rules/port.ts';

/** Ends a frame: its changes are undone, and its gas is used up. The message reaches receipts, so it is a rule. */
export class Halt extends Error {}

/** A halt that Ethereum does not have. In a run with a `weightMax` it ends every frame, so that no caller sees it. */
export class LedgerHalt extends Halt {}

// They are created once, because a stack trace takes longer than the gas of a call pays for.
export const OUT_OF_GAS = new Halt(NO_GAS_LEFT);
export const OUT_OF_GAS_BY_WEIGHT = new LedgerHalt(
  `${NO_GAS_LEFT}: beyond its free weight, heavy work costs extra gas`,
);
export const INVALID_OPCODE = new Halt('invalid opcode');
export const INVALID_JUMP = new Halt('invalid jump destination');
export const STACK_UNDERFLOW = new Halt('stack underflow');
export const STACK_OVERFLOW = new Halt('stack limit reached');
export const WRITE_PROTECTED = new Halt('write protection');
export const BEYOND_RETURN_DATA = new Halt('return data out of bounds');
export const INIT_CODE_TOO_LARGE = new Halt('max initcode size exceeded');
export const CODE_TOO_LARGE = new Halt('max code size exceeded');
export const RESERVED_CODE = new Halt('invalid code: must not begin with 0xef');
export const ADDRESS_COLLISION = new Halt('contract address collision');
export const INVALID_INPUT = new Halt('invalid input for a precompile');
export const INDIRECT_NATIVE_CALL = new LedgerHalt('a native contract takes no delegated call');
export const PAYMENT_REFUSED = new LedgerHalt('the ether of a destroyed contract cannot be paid');
export const MAY_NOT_DEPLOY = new LedgerHalt('the sender may not deploy contracts');
export const TOO_MUCH_WORK = new LedgerHalt(NO_WORK_LEFT);
export const NO_POINT_EVALUATION = new LedgerHalt('the precompile for KZG proofs is not available');
