/** Explains what the ledger refused, why, and what to do about it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { FinalReceipt } from '../../client/api.ts';
import { idempotencyKeysIn } from '../../client/idempotency/idempotency.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { fetchRefusalText, isOwnRefusal, refusalText } from '../../client/transactions/refusals.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { addressOf, genesisId } from '../../ledger/genesis/genesis.ts';
import type { Address } from '../../ledger/types/address.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import type { Operation, Transaction } from '../../ledger/types/transaction.ts';
import type { Context } from '../context.ts';
import { type ModuleCli, moduleOf } from '../module-cli.ts';
import { displayOf, fieldsOf, toDisplayValue } from '../output/display-values.ts';
import { accountOfKeys } from '../wallet/rotated-key.ts';
import { readWallets } from '../wallet/store.ts';
import { readGenesis } from './chain-info.ts';

/** For refusals that any operation can meet. */
const HINTS: Readonly<Record<string, string>> = {
  TOO_MANY_CHANGES: 'send this operation in a transaction of its own; if it is alone already, split it',
  TOO_MUCH_WORK: 'send fewer operations in a transaction; if this one is alone already, name fewer things in it',
  NOT_AUTHORISED:
    'the account lacks the role for this, or its member does: ' +
    'see quorate members accounts and quorate members list; an administrator gives it to the member with quorate ' +
    'members update, then a manager of it to the account with quorate members update-account',
};

/** Says what to do about a refusal. `kind` is that of the refused operation, if it is known. */
export function refusalHint(
  code: string,
  modules: { readonly clis: readonly Pick<ModuleCli, 'hints'>[] },
  kind = '',
): string {
  const declared = (key: string) => modules.clis.find(({ hints }) => hints?.[key])?.hints?.[key];
  return declared(`${kind} ${code}`) ?? HINTS[code] ?? declared(code) ?? `nothing was changed: ${refusalText(code)}`;
}

/** The kind decides what the code means. Undefined if the node does not tell. */
async function refusedKind(rpc: Rpc, { transaction, operation }: FinalReceipt): Promise<string | undefined> {
  const known = await rpc.call('tx_get', { id: transaction });
  return known.ok ? known.value.transaction.operations[operation]?.kind : undefined;
}

/**
 * Explains why a recorded transaction had no effect. `operations` are those of the transaction, or empty if they are
 * not known.
 */
export async function refusalOf(
  receipt: FinalReceipt,
  operations: readonly Operation[],
  context: Context,
  display = displayOf(context),
): Promise<FaultError> {
  const { rpc, modules } = context;
  const { code, operation, transaction, height } = receipt;
  const refused = operations[operation];
  const known = refused?.kind ?? (await refusedKind(rpc, receipt));
  const isOwn = isOwnRefusal(code, known);
  const kind = refused?.kind ?? (isOwn ? known! : 'operation');
  const token = refused && (await moduleOf(modules, kind)?.tokenOf?.(rpc, refused, operations));
  const fields = {
    ...(refused && fieldsOf(refused, modules)),
    ...(token && { token }),
    code,
    concerns: receipt.concerns,
  };
  const shown = (await toDisplayValue(fields, { ...display, isOwnRefusal: isOwn })) as typeof fields;
  const name = idempotencyKeysIn(operations.slice(0, operation)).at(-1)?.name;
  const explain = isOwn ? undefined : modules.clis.find(({ reasons }) => reasons?.[code])?.reasons?.[code];
  const reason = (await explain?.(shown, rpc)) ?? null;
  const concerns = reason !== null || shown.concerns === '' ? '' : ` (${shown.concerns})`;
  const what = `${kind}${concerns}${name === undefined ? '' : ` for ${name}`}`;
  return new FaultError({
    code,
    message:
      `${reason === null ? '' : `${reason}, so `}the ledger refused ${what} ` +
      `in transaction ${transaction} at height ${height}`,
    hint: isOwn
      ? `nothing was changed: ${await fetchRefusalText(rpc.call, receipt, kind)}`
      : refusalHint(code, modules, kind),
    data: { transaction, receipt },
  });
}

/**
 * Explains why nodes reject the transactions of an account, with this number of signatures. What the ledger knows about
 * the account says more than the refusal itself.
 */
export async function senderRefusal(rpc: Rpc, fault: Fault, sender: Address, signatures = 1): Promise<Fault> {
  const known = await rpc.call('account_get', { address: sender });
  if (!known.ok || known.value.member === null) return fault;
  const { member, suspended, threshold, keys } = known.value;
  if (fault.code === 'WRONG_KEYS' && threshold === 1 && signatures > 1)
    return {
      ...fault,
      message: `${sender} needs a single signature, and the transaction has ${signatures}`,
      hint: 'write it again with --offline, and submit it without running quorate tx sign',
    };
  if (fault.code === 'WRONG_KEYS' && threshold === 1)
    return {
      ...fault,
      message: `${sender} has other keys than the one that signed`,
      hint:
        `quorate members accounts ${member} lists them; ` +
        `quorate wallet import NAME --address ${sender} makes a wallet of one`,
    };
  if (fault.code === 'WRONG_KEYS')
    return {
      ...fault,
      message: `${sender} needs the signatures of ${threshold} of its ${keys.length} keys, and no others`,
      hint:
        `quorate members accounts ${member} lists them; ` +
        'write it with --offline, and add signatures with quorate tx sign',
    };
  const changed = `quorate members update-account ${sender} --roles ROLES --wallet NAME`;
  return suspended
    ? {
        ...fault,
        message: `the account ${sender} is suspended`,
        hint: `an administrator or a manager of ${member} can reactivate it: ${changed}`,
      }
    : {
        ...fault,
        message: `${sender} lacks the role submit, or its member ${member} does`,
        hint:
          `an administrator or a manager of ${member} can give it to the account: ${changed}; ` +
          `only an administrator to the member: quorate members update ${member}`,
      };
}

/**
 * Explains why the network does not know the account of a wallet: either the node belongs to another network than the
 * wallet, whose genesis.json is beside the wallets, or no member has registered the account. Then its key may be the
 * new key of another one.
 */
export async function unknownSenderRefusal(
  { rpc, home }: Pick<Context, 'rpc' | 'home'>,
  fault: Fault,
  { body, signatures }: Transaction,
): Promise<Fault> {
  const genesisPath = join(home, 'genesis.json');
  const own = existsSync(genesisPath) ? readGenesis(genesisPath) : null;
  const status = await rpc.call('chain_getStatus', {});
  if (own && status.ok && status.value.genesisId !== genesisId(own))
    return {
      ...fault,
      message: `the node belongs to another network (${status.value.chainId}) than the wallet (${own.chainId})`,
      hint: 'give the address of a node of the same network with --rpc, or its wallets with --home',
    };
  const message = refusalText(fault.code);
  const keys = signatures.map(signature => signature.key);
  // The account has other keys than those that signed. They are not known here, so no command to register them can be
  // suggested.
  if (addressOf({ keys, threshold: keys.length }) !== body.sender) return { ...fault, message };
  const threshold = keys.length === 1 ? '' : ` --threshold ${keys.length}`;
  // Somebody else may have signed the transaction. To register that account here would take it from its member.
  const isOwn = readWallets(home).wallets.some(wallet => wallet.address === body.sender);
  const { member, name } = (isOwn ? await managerIn(home, rpc) : null) ?? {
    member: 'MEMBER',
    name: 'WALLET-OF-ITS-MANAGER',
  };
  const command = `quorate members add-account ${member} --key ${keys.map(publicKeyText).join(' ')}${threshold}`;
  const registering = `${command} --roles submit --wallet ${name}`;
  const other = await accountOfKeys(rpc, keys);
  const hint =
    other === null ? `to register it: ${registering}` : `${other}; to register this one, too: ${registering}`;
  return { ...fault, message, hint };
}

/** Finds a wallet in `home` that can register accounts, and its member; null if there is none. */
async function managerIn(home: string, rpc: Rpc): Promise<{ readonly member: string; readonly name: string } | null> {
  for (const { name, address } of readWallets(home).wallets) {
    const known = await rpc.call('account_get', { address, limit: 1 });
    if (!known.ok) return null;
    const { member, roles, suspended } = known.value;
    if (member !== null && !suspended && roles.includes('manage')) return { member, name };
  }
  return null;
}
