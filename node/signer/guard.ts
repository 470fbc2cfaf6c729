/** What a signer signs and refuses, and its durable record of what it has signed. */

import type { ExternalKey } from '../../client/wallet/signing-key.ts';
import type { Records, Write } from '../../consensus/core.ts';
import { recordOf } from '../../consensus/record.ts';
import { isDeclarationOf } from '../../ledger/system/validators/declare-ready.ts';
import { type Bytes, equalBytes } from '../../ledger/types/bytes.ts';
import { bytes, list, struct } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type ChainId, type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import type { KeyUse } from '../home/key-use.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { isBindingPayload } from '../network/hello.ts';
import type { Store } from '../storage/store.ts';
import { isOfCrashVoter, judgeAnyEngine, PROMISES_MAX } from './judgement.ts';
import {
  doneFrame,
  FRAME_BYTES_MAX,
  keyUseFrame,
  keyUseQuestion,
  readDeclarationRequest,
  refusalFrame,
  signedBytesOf,
} from './wire.ts';

/** The promises that bind `key`. */
const { recordIn, writeOf } = recordOf(
  'signed',
  struct({ key: publicKey, promises: list(bytes(FRAME_BYTES_MAX), PROMISES_MAX) }),
);

/** Returns what the record says that `key` has promised; null if it is missing, or of another key. */
export function promisesOf(key: PublicKey, records: Records): readonly Bytes[] | null {
  const record = recordIn(records);
  return record?.key === key ? record.promises : null;
}

/** Begins the record of a key whose earlier signatures are unknown. */
export const emptyRecord = (key: PublicKey): Write => writeOf({ key, promises: [] });

interface GuardPorts {
  readonly chainId: ChainId;
  readonly key: ExternalKey;
  readonly store: Pick<Store, 'persist' | 'keyUse'> & { readonly recovered: Pick<Store['recovered'], 'records'> };
  readonly log: Pick<Log, 'error'>;
}

/**
 * Returns the function that answers a payload with its signature or a refusal. What a signature promises is durable
 * before the key is asked, and what `writes` returns with it: a vault may have signed although its answer is lost. It
 * must not run twice at a time, as the second call could sign what contradicts the first.
 *
 * If the key cannot sign, it rejects, and the connection is to be closed: a node takes a refused vote for one that it
 * has forgotten. The node's authorisation is refused instead, which tells the node the reason.
 */
export function createGuard(ports: GuardPorts): (payload: Bytes, writes?: () => readonly Write[]) => Promise<Bytes> {
  const { chainId, key, store, log } = ports;
  const self = key.publicKey;
  /** Only what is durable: it is signed again without another write. */
  let promises = promisesOf(self, store.recovered.records) ?? [];
  /** A hacked node could fill the disk with refusals, and the signer would have to stop. */
  const shouldLog = createLogThrottle();
  const isUnused = (): boolean => store.keyUse(self) === 'unused';
  /** A record without promises says nothing: it may have been begun for a key that was moved here. */
  const keyUse = (): KeyUse => (promises.length > 0 ? 'voted' : isUnused() ? 'unused' : 'unknown');
  return async (payload, writes = () => []) => {
    if (equalBytes(payload, keyUseQuestion(chainId))) return keyUseFrame(keyUse());
    if (isBindingPayload(chainId, payload)) return key.sign(payload).then(doneFrame, unavailableFrame);
    const body = readDeclarationRequest(chainId, payload);
    if (body !== null && isDeclarationOf(self, body))
      return key.sign(signedBytesOf(body)).then(doneFrame, unavailableFrame);
    const verdict = judgeAnyEngine(chainId, promises, payload);
    if (!verdict.ok) {
      if (shouldLog('refusal'))
        log.error({ reason: verdict.error }, 'refused to sign: see "A signer that does not sign" in docs/recovery.md');
      return refusalFrame(verdict.error);
    }
    // A vote in an election is no promise that is kept here, but the key is not new after it.
    if (verdict.value !== promises || (isUnused() && isOfCrashVoter(payload))) {
      await store.persist([writeOf({ key: self, promises: verdict.value }), ...writes()], []);
      promises = verdict.value;
    }
    return doneFrame(await key.sign(payload));
  };
}

function unavailableFrame(error: unknown): Bytes {
  if (error instanceof FaultError) return refusalFrame(`${error.code}: ${error.message}`);
  throw error;
}
