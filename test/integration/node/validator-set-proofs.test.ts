/** Proofs from the store after the validator set has changed with every block. */

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createNetwork } from '../../../cli/network/create.ts';
import { plannedAddress } from '../../../cli/network/plan.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../../client/transactions/transaction.ts';
import { pos } from '../../../consensus/pos/core.ts';
import { sourceOf } from '../../../ledger/build.ts';
import { publicKeyOf, sign } from '../../../ledger/crypto/native.ts';
import type { SecretKey } from '../../../ledger/crypto/port.ts';
import { ROLES } from '../../../ledger/module/operation.ts';
import { verifyProof } from '../../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import { bond } from '../../../ledger/system/staking/bond.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, votePayload } from '../../../ledger/types/certificate.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { prover } from '../../../node/rpc/prover.ts';
import { stateVersions } from '../../../node/state/state-versions.ts';
import { loadKey } from '../../../server/key-file.ts';
import { testScheduler } from '../../support/scheduler.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { openStoredChain } from '../../unit/node/stored-chain.ts';

const BLOCKS = 300;
const UNIT = 100n;
const owner: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(7) };

test('proofs stay short although every block changes the validator set', async () => {
  const account = { keys: [publicKeyOf(owner)], roles: ROLES };
  const sender = plannedAddress(account);
  const members = Array.from({ length: 4 }, (_, i) => ({
    id: `org${i}`,
    name: `Organisation ${i}`,
    roles: ROLES,
    accounts: [
      i === 0 ? account : { keys: [publicKeyOf({ ...owner, secret: new Uint8Array(32).fill(i) })], roles: ROLES },
    ],
  }));
  const { genesis, nodes } = await createNetwork(
    join(temporaryDirectory(), 'net'),
    {
      chainId: 'staked',
      genesisTime: Date.UTC(2026, 0, 1),
      engine: 'pos',
      members,
      tokens: [
        { symbol: 'QRT', name: 'Token', decimals: 2, admins: [], holders: [{ address: sender, amount: 1_000_000n }] },
      ],
      staking: { token: 'QRT', unit: UNIT, power: 100, rewards: 1n, rewardPpt: 0 },
    },
    { validators: 4, basePort: 0 },
  );
  const { store, chain } = await openStoredChain(genesis, nodes[0]!.home);
  const secrets = new Map(
    nodes.map(({ home }) => loadKey(join(home, 'keys', 'validator.key'))).map(each => [publicKeyOf(each), each]),
  );
  const ids: TransactionId[] = [];
  const { chainId } = genesis;
  for (let height = 1; height <= BLOCKS; height++) {
    const { id: parent, header, validators } = chain.head;
    const time = header.time + 1_000;
    const operation = operationOf(bond, { validator: genesis.validators[height % 4]!.key, amount: UNIT });
    const draft = { chainId, sender, validUntil: time + 60_000, operations: [operation] };
    const transaction = signTransaction(createTransactionBody(draft), [owner]);
    const proposed = { parent, time, proposer: validators[0]!.key, seal: EMPTY };
    const made = chain.build(sourceOf([transaction]), proposed)!;
    expect(made.receipts[0]).toMatchObject({ succeeded: true });
    const payload = votePayload(BYZANTINE_COMMIT.tag, chainId, height, 0, made.block.id);
    // A different validator does not sign each time.
    const signatures = validators
      .map(({ key }, index) => ({ index, signature: sign(secrets.get(key)!, payload) }))
      .filter(({ index }) => index !== height % 5);
    const certificate = { height, block: made.block.id, view: 0, phase: BYZANTINE_COMMIT.phase, signatures };
    for (const each of chain.adopt(made.block.id, height)) await store.commit({ ...each, certificate });
    ids.push(transaction.id);
  }

  const proofs = prover({
    scheduler: testScheduler(),
    genesis,
    spec: pos.spec,
    chain,
    versions: stateVersions(chain, store, testScheduler()),
    store,
  });
  const lengths: number[] = [];
  for (const height of [2, BLOCKS / 2, BLOCKS]) {
    const proof = await proofs.transaction(ids[height - 1]!);
    if (!proof.ok) throw new Error(proof.error.message);
    lengths.push(proof.value.length);
    expect(verifyProof(proof.value, trustedGenesis(genesis))).toMatchObject({
      ok: true,
      value: { height, setChanges: 1 },
    });
  }
  expect(Math.max(...lengths)).toBeLessThan(2 * lengths[0]!);
});
