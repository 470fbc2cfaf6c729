/** What the tests of a module import as `quorate/module/testing`. Unlike `quorate/module`, it needs Node. */
import { fileURLToPath } from 'node:url';
import { packFolder } from '../bundle/pack.ts';
import { MemoryLedger } from './ledger.ts';

export type { TestMember, TestReceipt } from './ledger.ts';

export class TestLedger extends MemoryLedger {
  /** Packs the module in a folder, and votes for it or for this version of it. Throws MODULE_INVALID and UPGRADE_UNSAFE. */
  install(folder: string | URL): this {
    this.activate(packFolder(typeof folder === 'string' ? folder : fileURLToPath(folder)));
    return this;
  }
}

/** Returns a ledger in memory that runs the module in a folder, in the realm and under the limits of a node. */
export const testLedger = (folder: string | URL): TestLedger => new TestLedger().install(folder);
