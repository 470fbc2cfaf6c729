/** Says what a network tolerates under another engine. */

import type { SigningContext } from '../../../cli/module.ts';
import { toleratesLess } from '../../../ledger/system/validators/engine-change.ts';
import { CERTIFICATE_RULES, quorumForEngine } from '../../../ledger/types/certificate.ts';
import { isVotableEngine } from '../../../ledger/types/epoch.ts';
import { unwrap } from '../../../ledger/types/errors.ts';

const isByzantine = (engine: string): boolean => CERTIFICATE_RULES.get(engine)?.faultModel === 'byzantine';

/** The power without which the others are still a quorum. */
const sparePower = (engine: string, total: number): number => total - quorumForEngine(engine)(total);

function toleranceText(engine: string, total: number): string {
  const spare = sparePower(engine, total);
  if (spare === 0) return 'no crashed and no dishonest validator';
  const power = `with a power of ${spare} of ${total}`;
  return isByzantine(engine)
    ? `crashed or dishonest validators ${power}`
    : `crashed validators ${power}, and no dishonest one`;
}

function showTolerance({ output }: SigningContext, from: string, to: string, total: number): void {
  output.note(`now, under ${from}, the network tolerates ${toleranceText(from, total)}`);
  output.note(`afterwards, under ${to}, it tolerates ${toleranceText(to, total)}`);
  if (toleratesLess(from, to))
    output.warn(
      `${to} tolerates less: one dishonest validator could make nodes disagree for good, ` +
        'and proofs of all later blocks stay that weak, so this change needs the vote of every validator',
    );
  if (sparePower(to, total) < sparePower(from, total))
    output.warn(
      sparePower(to, total) === 0
        ? `${to} tolerates fewer crashes: every validator will be needed for every block`
        : `${to} tolerates fewer crashes: a block will need a power of ${quorumForEngine(to)(total)}`,
    );
}

export async function reviewEngineChange(context: SigningContext, engine: string): Promise<void> {
  const { rpc, chainInfo } = context;
  // The ledger refuses these.
  if (!isVotableEngine(chainInfo.engine) || chainInfo.engine === engine) return;
  showTolerance(context, chainInfo.engine, engine, unwrap(await rpc.call('validator_list', {})).totalPower);
}
