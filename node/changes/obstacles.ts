/** What keeps this node from continuing as a validator after a change. */

import type { Status } from '../../consensus/core.ts';
import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { ModuleVersion } from '../../ledger/module/installed.ts';
import type { Change } from '../../ledger/system/validators/change.ts';
import { CERTIFICATE_RULES } from '../../ledger/types/certificate.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { ModuleApi } from '../rpc/module-api.ts';
import type { Signer } from '../signer/signer.ts';
import { type TrialPorts, UpgradeTrial } from './upgrade-trials.ts';

/** What the operator of a validator does about each. */
export const OBSTACLE_HINTS = {
  UPGRADE_UNSAFE: 'change the module, and propose it again; "Upgrades" in modules/installed/README.md has an example',
  RULES_TOO_OLD: 'the validators vote for the newer rules first, with quorate validators propose rules',
  MODULE_NOT_INSTALLED: 'its operator reads the bundle, and runs quorate module install FILE --home NODE',
  RELEASE_TOO_OLD: 'its operator installs a newer release, for the node and for its signer',
  STANDBY_PAIR: 'its operator stops the standby, removes validator.standby from the primary, and restarts that',
  QUORUM_AWAY: 'its operator starts it, and waits until its node is ready',
  UPGRADE_UNTRIED: 'wait: that takes longer the more the module has stored',
} as const;

export interface Obstacle {
  readonly code: keyof typeof OBSTACLE_HINTS;
  /** Continues a sentence that begins with the validator. */
  readonly message: string;
}

/** Without an obstacle, `height` is the last block that the node has taken into account. */
export type Standing = { readonly obstacle: Obstacle } | { readonly obstacle: null; readonly height: Height };

export interface ObstaclePorts extends TrialPorts {
  readonly chain: Pick<Chain, 'final' | 'rules'>;
  readonly signer: Pick<Signer, 'self' | 'fault' | 'binding'> | null;
  readonly isStandby: boolean;
  readonly checkVersion: ModuleApi['checkVersion'];
  status(): Status;
}

const blocked = (code: Obstacle['code'], message: string): Standing => ({ obstacle: { code, message } });

export class Obstacles {
  readonly #ports: ObstaclePorts;
  /** By the hashes of both versions. Only bundles that the operator has installed get one. */
  readonly #trials = new Map<string, UpgradeTrial>();

  constructor(ports: ObstaclePorts) {
    this.#ports = ports;
  }

  standingOn(change: Change, isUnchecked: boolean): Standing {
    const { rules, final } = this.#ports.chain;
    const engine = change.type === 'engine' ? change.engine : configAfter(rules, final).engine;
    if (this.#ports.isStandby && CERTIFICATE_RULES.get(engine)?.faultModel === 'crash')
      return blocked('STANDBY_PAIR', `is a standby pair, which gets no signatures under ${engine}`);
    // The last block may have brought what stops this node at the next one.
    const version = change.type === 'rules' ? change.version : final.rulesVersion;
    if (version > rules.versionMax) return blocked('RELEASE_TOO_OLD', `lacks version ${version} of the rules`);
    const missing = [...final.voted.modules, ...(change.type === 'module' ? [change] : [])].find(
      each => !this.#has(each),
    );
    if (missing) return blocked('MODULE_NOT_INSTALLED', `has not installed the bundle of ${missing.name}`);
    const needed = change.type === 'module' ? rules.host(change).rulesVersionMin : version;
    if (needed > version) return blocked('RULES_TOO_OLD', `has found that it needs version ${needed} of the rules`);
    const trial = change.type === 'module' ? this.#trialOf(change, isUnchecked) : null;
    if (trial?.problem) return blocked('UPGRADE_UNSAFE', `has found that ${trial.problem}`);
    if (!this.#canVote()) return blocked('QUORUM_AWAY', 'cannot vote at present');
    const height = trial === null ? final.header.height : trial.triedUpTo;
    return height === null
      ? blocked('UPGRADE_UNTRIED', 'is trying it on the stored values')
      : { obstacle: null, height };
  }

  /** Resolves when no trial has work left. */
  async settled(): Promise<void> {
    await Promise.all(this.#trials.values().map(({ running }) => running));
  }

  finalised(block: FinalBlock): void {
    for (const [id, trial] of this.#trials) {
      trial.finalised(block);
      if (trial.isOver) this.#trials.delete(id);
    }
  }

  stop(): Promise<void> {
    for (const trial of this.#trials.values()) trial.isOver = true;
    return this.settled();
  }

  #has(version: ModuleVersion): boolean {
    try {
      this.#ports.chain.rules.host(version);
      return true;
    } catch {
      return false;
    }
  }

  /** A key that is not in the set yet does not vote, but knows whether it could. */
  #canVote(): boolean {
    const { chain, signer, status } = this.#ports;
    if (signer === null || signer.fault !== null || signer.binding === null) return false;
    const { voting, phase } = status();
    return chain.final.validators.some(({ key }) => key === signer.self) ? voting : phase !== 'recovering';
  }

  #trialOf(next: ModuleVersion, isUnchecked: boolean): Pick<UpgradeTrial, 'problem' | 'triedUpTo'> {
    const { chain, checkVersion } = this.#ports;
    const { host } = chain.rules;
    const alone = checkVersion!(next.name, host(next), null);
    const running = chain.final.voted.modules.find(({ name }) => name === next.name);
    if (alone.problem !== null || isUnchecked || running === undefined || running.hash === next.hash)
      return { problem: alone.problem, triedUpTo: chain.final.header.height };
    const id = `${next.hash} ${running.hash}`;
    if (this.#trials.get(id)?.isOver) this.#trials.delete(id);
    const trial = this.#trials.getOrInsertComputed(
      id,
      () => new UpgradeTrial(this.#ports, next.name, checkVersion!(next.name, host(next), host(running))),
    );
    trial.askedAt = performance.now();
    return trial;
  }
}
