import type { Command } from 'commander';
import { ageFault, refusalIn } from '../../client/proofs/proof.ts';
import { outcomeReader } from '../../client/transactions/outcome.ts';
import { isOwnRefusal } from '../../client/transactions/refusals.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { isOfInstalledModule } from '../../ledger/module/installed.ts';
import { WORK_HEADERS_MAX } from '../../ledger/proof/bundle.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, Height } from '../../ledger/types/ids.ts';
import { contextOf, modulesOf } from '../context.ts';
import { integer, parseDuration, parseHash } from '../input/parse.ts';
import { memberAtGenesis, readGenesis } from '../ledger/chain-info.ts';
import { escapeNonAscii, stateEntry, verifyProofFile } from '../ledger/proof.ts';
import type { Fields, Modules } from '../module-cli.ts';
import { fieldsOf, toDisplayValue, unitsOfGenesis } from '../output/display-values.ts';
import { paragraph } from '../output/help.ts';
import { indentedText } from '../output/indented-text.ts';

export function registerVerify(program: Command): void {
  const modules = modulesOf(program);
  const extensions = modules.clis.flatMap(({ verify }) => verify ?? []);
  const verify = program
    .command('verify <file>')
    .description('verify a proof against a genesis, offline')
    .requiredOption('--genesis <file>', 'the genesis.json of the network, from a source that you trust')
    .option('--max-age <time>', 'the maximum age of its block, such as 10m, 24h, 7d (default: any)', parseDuration)
    .option('--key <key>', 'require a proof of exactly this key of the state')
    .option('--refused', 'require a proof that the ledger refused a transaction')
    .option(
      '--succession <ids>',
      'ids of the blocks by which the network was recovered after losing its quorum, ' +
        'as confirmed by several members, comma-separated',
      ids => ids.split(',').map(id => parseHash(id.trim())),
      [],
    )
    .option(
      '--depth <n>',
      'with proof of work: the required depth in blocks (default: as in genesis)',
      integer(0, WORK_HEADERS_MAX),
    );
  for (const option of extensions.flatMap(({ options }) => options())) verify.addOption(option);
  verify
    .addHelpText('after', paragraph('The file may also contain the proof as base64.'))
    .addHelpText(
      'after',
      '\nExample:\n  quorate verify payment.proof --genesis genesis.json\n\n' +
        'What a proof shows, and what it does not: docs/auditing.md',
    )
    .action(async (file: string, options: VerifyOptions, command: Command) => {
      const genesis = readGenesis(options.genesis);
      const { depth, succession: confirmed, refused = false, maxAge = Number.POSITIVE_INFINITY } = options;
      const verified = verifyProofFile(file, genesis, modules, depth === undefined ? {} : { leastDepth: depth });
      const succession = successionOf(verified, genesis);
      checkSuccession(file, succession, confirmed);
      checkKey(file, verified, options.key);
      checkOutcome(file, verified, refused, modules);
      const tooOld = ageFault(file, verified, maxAge);
      if (tooOld !== null) throw new FaultError(tooOld);
      const added: Fields = Object.assign(
        {},
        ...(await Promise.all(extensions.map(({ run }) => run(verified, options, file)))),
      );
      const shown = {
        ...added,
        ...describe(file, verified, genesis, modules, options.key !== undefined),
        ...(added.proved !== undefined && { proved: added.proved }),
        ...(verified.finality === 'instant' && { succession }),
      };
      const { claim } = verified;
      const owner = claim.type === 'state' ? claim.key : '';
      const isOwn =
        claim.type === 'transaction' &&
        isOwnRefusal(claim.receipt.code, claim.transaction.body.operations[claim.receipt.operation]?.kind);
      const display = { modules, unitOf: unitsOfGenesis(genesis), isOwnRefusal: isOwn };
      const text = indentedText(await toDisplayValue(shown, display, owner));
      contextOf(command).output.answer({ valid: true, ...shown }, () => `valid\n\n${text}`);
    });
}

interface VerifyOptions {
  readonly genesis: string;
  readonly key?: string;
  readonly refused?: true;
  readonly succession: readonly BlockId[];
  readonly depth?: number;
  readonly maxAge?: number;
}

interface ShownSuccession {
  readonly height: Height;
  readonly block: BlockId;
  readonly validators: readonly {
    readonly name: string | null;
    readonly member: string | null;
    readonly key: string;
  }[];
}

/**
 * Returns the succession that the proof depends on, or null. The names of the validators come from genesis, because the
 * genesis id covers them; a succession could give its validators any names.
 */
function successionOf(verified: VerifiedProof, { validators }: Genesis): ShownSuccession | null {
  if (verified.finality === 'probabilistic' || verified.succession === null) return null;
  const { height, block, validators: remaining } = verified.succession;
  const named = remaining.map(({ key }) => {
    const { name = null, member = null } = validators.find(validator => validator.key === key) ?? {};
    return { name, member, key: publicKeyText(key) };
  });
  return { height, block, validators: named };
}

/**
 * Throws SUCCESSION_NOT_COMPARED unless the user has confirmed the succession. The genesis id does not cover
 * successions, so a genesis.json with the right id can name blocks that never existed.
 */
function checkSuccession(file: string, succession: ShownSuccession | null, confirmed: readonly BlockId[]): void {
  if (succession === null || confirmed.includes(succession.block)) return;
  const { height, block, validators } = succession;
  const names = validators.map(({ name, key }) => name ?? key);
  throw new FaultError({
    code: 'SUCCESSION_NOT_COMPARED',
    message:
      `${file} depends on what this genesis.json claims and no quorum has signed: ` +
      `since height ${height} the network is left to ${names.join(', ')} alone, by block ${block}. ` +
      'Anybody can write that into a copy without changing its genesis id',
    hint:
      'ask several members, and not only who gave you these files, which block they have at that height (quorate ' +
      `block get ${height}); if it is this one, add --succession ${block}`,
    data: { succession },
  });
}

/**
 * Throws if the proof shows a refusal but none is expected, or the other way round. A script that only checks the exit
 * code must not take a refusal for a success.
 */
function checkOutcome(file: string, verified: VerifiedProof, isRefusalWanted: boolean, modules: Modules): void {
  const refusal = refusalIn(file, verified, modules.clients);
  if ((refusal !== null) === isRefusalWanted) return;
  throw new FaultError(
    refusal === null
      ? {
          code: 'NOT_REFUSED',
          message: `${file} proves no refusal`,
          hint: 'run the command without --refused to see what it proves',
        }
      : { ...refusal, hint: 'if you expect a refusal, add --refused' },
  );
}

function checkKey(file: string, { claim }: VerifiedProof, wanted: string | undefined): void {
  if (wanted === undefined || (claim.type === 'state' && claim.key === wanted)) return;
  const about = claim.type === 'state' ? `the key "${escapeNonAscii(claim.key)}"` : 'a transaction';
  throw new FaultError({
    code: 'PROOF_OF_OTHER',
    message: `${file} is about ${about}, not "${escapeNonAscii(wanted)}"`,
    hint: 'ask for a proof of that key; installed modules write spaces, % and what is not ASCII as in a URL',
  });
}

function describe(
  file: string,
  verified: VerifiedProof,
  genesis: Genesis,
  modules: Modules,
  isKeyDemanded: boolean,
): Fields {
  const { claim, time: blockTime, assumption, faultModel, ...rest } = verified;
  const time = new Date(blockTime).toISOString();
  const work = verified.finality === 'probabilistic' ? { work: verified.work.toString() } : {};
  const under = { ...rest, ...work, time, faultModel, assumption };
  const included = verified.finality === 'probabilistic' ? `included, ${verified.depth} blocks deep` : null;
  if (claim.type === 'state') {
    // Without the bundle, only the user can know that an installed module has such a key.
    const absent = isKeyDemanded && isOfInstalledModule(claim.key) ? { key: claim.key, present: false } : null;
    const state: Fields | null = stateEntry(claim.key, claim.value, blockTime, modules) ?? absent;
    if (state === null) throw unknownKey(file, claim.key);
    const what = state.present
      ? `the value of this key at ${time}`
      : `that exactly this key had no value at ${time}; this says nothing about longer keys`;
    return { proved: `${what}; it may have changed since${included === null ? '' : `; ${included}`}`, state, ...under };
  }
  const { id, transaction, receipt } = claim;
  const { succeeded, code, concerns, reason } = outcomeReader(modules.clients)(receipt);
  const { sender } = transaction.body;
  // The proof does not contain the member.
  const member = memberAtGenesis(genesis, sender);
  const recorded = {
    id,
    sender,
    memberAtGenesis: member ? { id: member.id, name: member.name } : null,
    succeeded,
    ...(succeeded ? {} : { code, concerns, ...(reason && { reason }) }),
    operations: transaction.body.operations.map(operation => fieldsOf(operation, modules)),
    // Only its events show what an operation of an installed module has done, or that it waits for more signers.
    ...(transaction.body.operations.some(({ kind }) => isOfInstalledModule(kind)) && { events: receipt.events }),
  };
  const what = succeeded
    ? 'that a transaction is'
    : `that a transaction was REFUSED (${code}) and had no effect: it is`;
  return { proved: `${what} ${included ?? 'final'}, and its receipt`, transaction: recorded, ...under };
}

const unknownKey = (file: string, key: string): FaultError =>
  new FaultError({
    code: 'PROOF_OF_UNKNOWN_KEY',
    message:
      `${file} proves that exactly the key "${escapeNonAscii(key)}" has no value, but such a key may never have one: ` +
      'this program knows no item, lot, balance, account, member or value with such a key',
    hint:
      'do not rely on it: compare the key with docs/protocol/state.md, "State keys", or ask several nodes' +
      (isOfInstalledModule(key)
        ? '; for an installed module, give --key the key that its source has for what you mean'
        : ''),
    data: { key },
  });
