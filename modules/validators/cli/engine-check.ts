/** Says what a network tolerates under another engine, and refuses a move after which it would stand still. */

import { isChecked, type SigningContext } from '../../../cli/module.ts';
import type { NodeInfo, ValidatorState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { toleratesLess } from '../../../ledger/system/validators/engine-change.ts';
import { CERTIFICATE_RULES, quorumForEngine } from '../../../ledger/types/certificate.ts';
import { isVotableEngine } from '../../../ledger/types/epoch.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { powerOf } from './quorum-check.ts';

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

function checkNoStandby({ standbyRole }: NodeInfo, engine: string): void {
  if (standbyRole === undefined || isByzantine(engine)) return;
  throw new FaultError({
    code: 'STANDBY_PAIR',
    message: `this node is the ${standbyRole} of a standby pair, which gets no signatures under ${engine}`,
    hint:
      'stop the standby, remove validator.standby from the configuration of the primary and restart it; ' +
      'every other member with a pair has to do the same before it votes',
  });
}

function checkQuorumVoting(silent: readonly string[], validators: readonly ValidatorState[], engine: string): void {
  const isVoting = ({ key }: ValidatorState) => !silent.includes(key);
  const needed = quorumForEngine(engine)(powerOf(validators));
  const present = powerOf(validators.filter(isVoting));
  if (present >= needed) return;
  const away = validators.filter(validator => !isVoting(validator)).map(({ name, member }) => `${name} of ${member}`);
  throw new FaultError({
    code: 'QUORUM_AWAY',
    message:
      `this change could stop the network: under ${engine} a block needs a voting power of ${needed}, and the ` +
      `validators that are connected to this node and vote have ${present}, itself included; the others: ` +
      away.join(', '),
    hint:
      'start those first, and wait until their nodes are ready; ' +
      'if they vote and are connected to the others, give --anyway',
  });
}

/** Throws STANDBY_PAIR and QUORUM_AWAY, unless --anyway is given. */
export async function reviewEngineChange(context: SigningContext, engine: string): Promise<void> {
  const { rpc, chainInfo, options } = context;
  // The ledger refuses these.
  if (!isVotableEngine(chainInfo.engine) || chainInfo.engine === engine) return;
  const validators = unwrap(await everyItem(rpc, 'validator_list', {}));
  showTolerance(context, chainInfo.engine, engine, powerOf(validators));
  if (!isChecked(options)) return;
  const self = unwrap(await rpc.call('node_getInfo', {}));
  checkNoStandby(self, engine);
  checkQuorumVoting(unwrap(await rpc.call('node_pollValidators', {})).silent, validators, engine);
}
