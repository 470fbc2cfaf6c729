import { publicKeyText } from '../crypto/keys.ts';
import { BONDS_MAX } from '../system/staking/stake.ts';
import type { PublicKey } from '../types/ids.ts';
import type { Genesis, GenesisStaking } from './genesis.ts';
import { fault } from './reader.ts';

const PATH = 'modules.staking';

/**
 * Checks the staking section against the rest of the genesis. Throws the first fault, in this order:
 * `GENESIS_STAKING_ENGINE`, `GENESIS_UNKNOWN_TOKEN`, `GENESIS_STAKED_TOKEN_ADMINS`, `GENESIS_UNKNOWN_VALIDATOR`,
 * `GENESIS_UNKNOWN_ACCOUNT`, `GENESIS_BOND_TOO_SMALL`, `GENESIS_TOO_MANY_BONDS`, `GENESIS_POWER_NOT_BONDED`.
 */
export function checkStaking(genesis: Genesis, accounts: ReadonlySet<string>): void {
  const { staking, consensus, tokens } = genesis;
  if (staking === null) return;
  if (consensus.engine !== 'pos')
    throw fault(
      'GENESIS_STAKING_ENGINE',
      PATH,
      `is given for the engine ${consensus.engine}`,
      'Leave it out, or set consensus.engine to pos.',
    );
  const token = tokens.find(listed => listed.symbol === staking.token);
  if (token === undefined)
    throw fault(
      'GENESIS_UNKNOWN_TOKEN',
      PATH,
      `stakes the unknown token ${staking.token}`,
      'Name a token that modules.tokens lists.',
    );
  // An admin could mint enough of the token to outvote everyone, or freeze other accounts' stakes.
  if (token.admins.length > 0)
    throw fault(
      'GENESIS_STAKED_TOKEN_ADMINS',
      'modules.tokens',
      `gives admins to ${staking.token}, which is staked: they could take control of the network`,
      'Set its admins to [].',
    );
  checkBonds(genesis, staking, accounts);
  checkPowers(genesis, staking);
}

function checkBonds({ validators }: Genesis, { bonds, unit }: GenesisStaking, accounts: ReadonlySet<string>): void {
  const counts = new Map<PublicKey, number>(validators.map(validator => [validator.key, 0]));
  for (const { validator, account, amount } of bonds) {
    const count = counts.get(validator);
    if (count === undefined)
      throw fault(
        'GENESIS_UNKNOWN_VALIDATOR',
        PATH,
        `has a bond to the unknown validator ${publicKeyText(validator)}`,
        'Name a key that validators lists.',
      );
    if (!accounts.has(account))
      throw fault(
        'GENESIS_UNKNOWN_ACCOUNT',
        PATH,
        `has a bond of ${account}, which is not the account of any member`,
        'Give the address of an account that a member lists.',
      );
    if (amount < unit)
      throw fault(
        'GENESIS_BOND_TOO_SMALL',
        PATH,
        `has a bond of ${amount}, less than one unit`,
        `Bond at least ${unit}.`,
      );
    if (count >= BONDS_MAX)
      throw fault(
        'GENESIS_TOO_MANY_BONDS',
        PATH,
        `has too many bonds to ${publicKeyText(validator)}`,
        `Bond from at most ${BONDS_MAX} accounts to one validator.`,
      );
    counts.set(validator, count + 1);
  }
}

function checkPowers({ validators }: Genesis, { bonds, unit }: GenesisStaking): void {
  for (const { key, name, power } of validators) {
    const bonded = bonds.reduce((sum, bond) => (bond.validator === key ? sum + bond.amount : sum), 0n) / unit;
    if (bonded !== BigInt(power))
      throw fault(
        'GENESIS_POWER_NOT_BONDED',
        'validators',
        `give ${name} a power of ${power}, but ${bonded} whole units are bonded to it`,
        'Change the power or the bonds so that they match.',
      );
  }
}
