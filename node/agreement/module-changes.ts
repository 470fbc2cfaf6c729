/** Tells the operator which versions of installed modules come into force, and which of them the node lacks. */

import type { BlockState } from '../../ledger/block-state.ts';
import type { ModuleHost, ModuleVersion } from '../../ledger/module/installed.ts';
import { scheduledModules } from '../../ledger/system/validators/module-change.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';

/** Returns a function to call with each new head. */
export function watchModules(
  host: ModuleHost,
  head: BlockState,
  log: Pick<Log, 'info' | 'warn'>,
): (head: BlockState) => void {
  // A height can be weeks away, so the warning is repeated until the bundle is there.
  const isDue = createLogThrottle();

  function check(version: ModuleVersion): void {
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

  let known: readonly ModuleVersion[] = head.voted.modules;
  function observe({ voted, tree }: BlockState): void {
    const added = voted.modules.filter(({ hash }) => !known.some(each => each.hash === hash));
    known = voted.modules;
    for (const { name, hash, from } of added)
      log.info({ module: name, hash, from }, 'a version of a module comes into force');
    for (const version of [...added, ...(scheduledModules.get(tree) ?? [])]) check(version);
  }
  observe(head);
  return observe;
}
