import type { Command } from 'commander';
import { sha256Hex } from '#crypto';
import {
  contextOf,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  paragraph,
  readWallet,
  refusalHint,
  selectSynced,
} from '../../../cli/module.ts';
import { applyRule } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { sendTransaction } from '../../../client/transactions/send.ts';
import type { Sender } from '../../../ledger/module/operation.ts';
import { SOURCES_SINCE } from '../../../ledger/rules-version.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { readAddress } from '../../evm/cli/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { ipfsHashOf, metadataHashIn } from '../rules/metadata-hash.ts';
import { mayReplace } from '../rules/publish.ts';
import { type Basis, type Publication, publicationOf } from '../rules/state.ts';
import { type Creation, createdAddress, standingOf } from '../rules/vouching.ts';
import { fetchCode } from './deployed-code.ts';
import { type Choice, prepareFiles } from './prepare.ts';
import { upload } from './upload.ts';

interface Options extends Choice, PassphraseOptions {
  readonly wallet: string;
}

const HELP = paragraph(
  'Nodes check the files against the hash at the end of the code, so anybody can publish them. For code without ' +
    "such a hash, the deployer's member or an administrator vouches for them. Every member can read what is " +
    'published, and it cannot be taken back. If the command is interrupted, run it again.',
);

const CHECKS: Readonly<Record<Basis, string>> = {
  hash: 'the code names these sources by their hash',
  deployer: "the deployer's member vouches for it",
  administrator: 'an administrator vouches for it',
};

export function registerPublish(contract: Command): void {
  contract
    .command('publish <address> <file>')
    .description('make its source and ABI known to all nodes, from a .sol file, an artifact or a build-info')
    .option('--contract <name>', 'which contract of the file, if several have the same code')
    .option('--anyway', 'vouch for a file that lacks the code or the metadata of the contract')
    .requiredOption('--wallet <name>', 'the account that publishes')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', HELP)
    .addHelpText('after', `\nExample:\n  quorate contract publish 0x${'5a'.repeat(20)} Counter.sol --wallet org0`)
    .action(publishContract);
}

async function publishContract(text: string, file: string, options: Options, command: Command): Promise<void> {
  const context = await selectSynced(contextOf(command));
  const { rpc, home, output, modules } = context;
  const refusal = (code: string): FaultError =>
    new FaultError({ code, message: refusalText(code), hint: refusalHint(code, modules) });
  await checkRules(rpc);
  const [contract] = await readAddress(context, text);
  const { address: account } = readWallet(home, options.wallet);
  const code = await fetchCode(rpc, contract);
  const files = await withProxyHint(rpc, contract, () => prepareFiles(file, code, options));
  const isNamedByCode = metadataHashIn(code) === ipfsHashOf(files.metadata);
  const creation = isNamedByCode ? null : await fetchCreation(rpc, contract, account);
  const sender = await fetchSender(rpc, account);
  const basis = isNamedByCode ? 'hash' : await applyRule(rpc, state => standingOf(state, sender, contract, creation));

  const fetchPublication = () => applyRule(rpc, state => publicationOf(state, contract));
  const isThis = (found: Publication | null): found is Publication => found?.build === sha256Hex(files.metadata);
  function report({ name, basis, member, transaction }: Publication, what: string): void {
    const count = files.sources.length;
    const shown = { address: contract, name, basis, member, sources: count, transaction };
    output.answer(
      shown,
      () => `${name} ${what}, with ${count} ${count === 1 ? 'source' : 'sources'}: ${CHECKS[basis]}`,
    );
  }

  const earlier = await fetchPublication();
  const isStronger = earlier !== null && basis !== null && basis !== earlier.basis && mayReplace(earlier, basis);
  if (isThis(earlier) && !isStronger) return report(earlier, 'was published already');
  if (basis === null) throw refusal('MAY_NOT_VOUCH');
  if (earlier !== null && !mayReplace(earlier, basis)) throw refusal('ALREADY_PUBLISHED');
  const wallet = await openSignatory({ home, output }, options.wallet, options);
  let show: ((done: number) => void) | undefined;
  const outcome = await upload(rpc, {
    contract,
    files,
    creation,
    send: operations => sendTransaction(rpc, wallet, operations),
    onProgress(sent, total) {
      show ??= output.progress('parts', total);
      show(sent);
    },
  });
  // An interrupted run of this command may have been recorded meanwhile.
  if (outcome.ok || outcome.error.code !== 'ALREADY_PUBLISHED') unwrap(outcome);
  const published = await fetchPublication();
  if (!isThis(published)) throw refusal('ALREADY_PUBLISHED');
  report(published, 'is published');
}

async function checkRules(rpc: Rpc): Promise<void> {
  const { rulesVersion } = unwrap(await rpc.call('chain_getStatus', {}));
  if (rulesVersion >= SOURCES_SINCE) return;
  throw new FaultError({
    code: 'RULES_TOO_OLD',
    message: `the network follows version ${rulesVersion} of the rules`,
    hint: `validators vote for version ${SOURCES_SINCE} first: quorate validators propose rules ${rulesVersion + 1}`,
  });
}

/** People know the address of the proxy, and have the source of its implementation. */
async function withProxyHint<T>(rpc: Rpc, contract: Hex, prepare: () => T): Promise<T> {
  try {
    return prepare();
  } catch (error) {
    if (!(error instanceof FaultError) || error.code !== 'CODE_MISMATCH') throw error;
    const [known] = unwrap(await rpc.call('sources_getNames', { addresses: [contract] }));
    if (!known?.implementation) throw error;
    const hint = `it is a proxy: publish its implementation, ${known.implementation}`;
    throw new FaultError({ code: error.code, message: error.message, hint });
  }
}

async function fetchSender(rpc: Rpc, address: Address): Promise<Sender> {
  const { member, roles } = unwrap(await rpc.call('account_get', { address, limit: 1 }));
  return { address, member, roles } as Sender;
}

/** If the node no longer has the deployment, `account` may still be the deployer. */
async function fetchCreation(rpc: Rpc, contract: Hex, account: Address): Promise<Creation | null> {
  const { deployment } = unwrap(await rpc.call('evm_getDeployment', { address: contract }));
  const deployer = evmAddressOf(deployment?.sender ?? account);
  const { nonce: next } = unwrap(await rpc.call('evm_getAddress', { address: deployer }));
  for (let nonce = 0; nonce < next; nonce++)
    if (createdAddress({ deployer, nonce }) === contract) return { deployer, nonce };
  return null;
}
