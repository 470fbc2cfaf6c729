/** Tells the operator what votes have changed: the engine, parameters other than those of contracts, and modules. */

import type { BlockState } from '../../ledger/block-state.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { ModuleVersion } from '../../ledger/module/installed.ts';
import { scheduledModules } from '../../ledger/system/validators/module-change.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';

/** Returns a function to call whenever the chain has a new head. */
export function watchConfig(chain: Pick<Chain, 'rules' | 'head'>, log: Pick<Log, 'info' | 'warn'>): () => void {
  const { rules } = chain;
  const { host } = rules;
  // A height can be weeks away, so the warning is repeated until the bundle is there.
  const isDue = createLogThrottle();
  let known = chain.head;

  function logParameters(before: BlockState, next: BlockState): void {
    const from = next.header.height + 1;
    const { engine } = configAfter(rules, next);
    if (engine !== configAfter(rules, before).engine) log.info({ engine, from }, 'a vote has changed the engine');
    for (const { name, value } of next.voted.values)
      if (!before.voted.values.some(each => each.name === name && each.value === value))
        log.info({ parameter: name, value, from }, 'a vote has changed a parameter');
  }

  function checkInstalled(version: ModuleVersion): void {
    const { name, hash, from } = version;
    if (!isDue(`${hash} ${from}`)) return;
    try {
      host(version);
    } catch (error) {
      const hint = `read the bundle, and run quorate module install FILE --hash ${hash} --home NODE; a running node needs no restart`;
      log.warn(
        { code: (error as Fault).code, module: name, hash, from, hint },
        'this node lacks a module that the validators have admitted, and stops before its height',
      );
    }
  }

  function observe(): void {
    const before = known;
    known = chain.head;
    if (known.voted !== before.voted) logParameters(before, known);
    const added = known.voted.modules.filter(({ hash }) => !before.voted.modules.some(each => each.hash === hash));
    for (const { name, hash, from } of added)
      log.info({ module: name, hash, from }, 'a version of a module comes into force');
    for (const version of [...added, ...(scheduledModules.get(known.tree) ?? [])]) checkInstalled(version);
  }

  observe();
  return observe;
}
