/** Declares on the ledger that this validator is ready for the changes that wait for that. */

import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { READINESS_DECLARED } from '../../ledger/rules-version.ts';
import { findValidator } from '../../ledger/system/validators/active-set.ts';
import { changeConcerns } from '../../ledger/system/validators/change.ts';
import { declarationBody } from '../../ledger/system/validators/declare-ready.ts';
import { type Awaited, awaitedIn, lacksDeclaration, roundMsOf } from '../../ledger/system/validators/readiness.ts';
import type { Height, Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import type { Signer } from '../signer/signer.ts';
import { OBSTACLE_HINTS, type Obstacle, type Obstacles } from './obstacles.ts';

/** After a declaration that the signer has not answered, or the node has not admitted. */
const RETRY_MS = 2_000;

export interface DeclarerPorts {
  readonly chain: Pick<Chain, 'final' | 'rules'>;
  readonly signer: Pick<Signer, 'self' | 'signDeclaration'>;
  readonly obstacles: Pick<Obstacles, 'standingOn'>;
  readonly log: Pick<Log, 'warn'>;
  /** The time that a block would get now. */
  now(): Millis;
  isWaiting(id: TransactionId): boolean;
  /** Returns whether the transaction is admitted. */
  submit(transaction: IdentifiedTransaction): boolean;
}

interface Attempt {
  readonly at: Millis;
  /** Set once it is in the pool. */
  id: TransactionId | null;
}

/** Returns a function to call whenever the ledger or the node may have changed. */
export function createDeclarer(ports: DeclarerPorts): () => void {
  const { chain, signer, obstacles, log } = ports;
  const { self } = signer;
  /** By subject. */
  const attempts = new Map<string, Attempt>();
  const shouldLog = createLogThrottle();

  function report({ subject, change }: Awaited, { code, message }: Obstacle): void {
    // Every node warns of a missing bundle anyway.
    if (code === 'UPGRADE_UNTRIED' || code === 'MODULE_NOT_INSTALLED' || !shouldLog(`${subject} ${code}`)) return;
    const about = { code, change: change.type, concerns: changeConcerns(change), hint: OBSTACLE_HINTS[code] };
    log.warn(about, `a change waits for the validators, and this one ${message}`);
  }

  const isUnderWay = (attempt: Attempt | undefined): boolean =>
    attempt !== undefined &&
    (attempt.id === null ? performance.now() - attempt.at < RETRY_MS : ports.isWaiting(attempt.id));

  function declare(awaited: Awaited, height: Height): void {
    const { subject } = awaited;
    const attempt: Attempt = { at: performance.now(), id: null };
    attempts.set(subject, attempt);
    const config = configAfter(chain.rules, chain.final);
    // One that is recorded much later would say nothing about the validator then.
    const validUntil = ports.now() + Math.min(roundMsOf(config), Math.floor(config.limits.windowMs / 2));
    const body = declarationBody(chain.rules.chainId, validUntil, { validator: self, subject, height });
    signer.signDeclaration(body, signature => {
      if (!signature.ok)
        return report(awaited, { code: 'RELEASE_TOO_OLD', message: `has a signer that refuses: ${signature.error}` });
      const transaction = identify({ body, signatures: [{ key: self, signature: signature.value }] });
      if (ports.submit(transaction)) attempt.id = transaction.id;
    });
  }

  return () => {
    const { final } = chain;
    if (final.rulesVersion < READINESS_DECLARED) return;
    const all = awaitedIn(final.tree, configAfter(chain.rules, final).engine, ports.now());
    for (const subject of attempts.keys()) if (!all.some(each => each.subject === subject)) attempts.delete(subject);
    for (const awaited of all) {
      if (findValidator(awaited.validators, self) === null) continue;
      const standing = obstacles.standingOn(awaited.change, awaited.isUnchecked);
      if (standing.obstacle !== null) report(awaited, standing.obstacle);
      else if (lacksDeclaration(awaited, self, standing.height) && !isUnderWay(attempts.get(awaited.subject)))
        declare(awaited, standing.height);
    }
  };
}
