/** The methods about which modules the network runs, and who has them. */
import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { ModuleVersion } from '../../../ledger/module/installed.ts';
import { activeSet } from '../../../ledger/system/validators/active-set.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import {
  countNumber,
  extended,
  fault,
  hashText,
  keyText,
  type Method,
  type ModuleMethodPorts,
  memberText,
  memoryPage,
  method,
  named,
  note,
  nullable,
  pageObject,
  pageParams,
  type StateVersion,
  textLike,
  type ValueOf,
} from '../../../node/module.ts';
import { moduleFault } from './errors.ts';
import type { Installations } from './installations.ts';
import { declarationsObject, exampleObject, moduleNameText, moduleObject, versionObject } from './schemas.ts';

const POLL_COST = 20;

export interface Ports extends Pick<ModuleMethodPorts, 'chain' | 'state' | 'node'> {
  installations(): Installations;
}

const namesIn = (view: StateVersion): string[] =>
  [...new Set([activeModules, scheduledModules].flatMap(each => each.get(view) ?? []).map(({ name }) => name))].sort(
    compareText,
  );

export const unknownModule = (view: StateVersion, name: string): Fault =>
  fault('NOT_FOUND', `the network runs no installed module ${name}`, {
    hint: didYouMean(name, namesIn(view), 'quorate module list shows the modules, and from which heights they run'),
  });

export const lacking = (hash: string): Fault =>
  moduleFault('MODULE_NOT_INSTALLED', `this node has no bundle with the hash ${hash}`);

export function versionMethods({ state, installations }: Ports): Method[] {
  const presentVersion = ({ hash, from }: ModuleVersion, version: number): ValueOf<typeof versionObject> => ({
    version,
    hash,
    from,
    isInstalled: installations().has(hash),
  });

  function present(view: StateVersion, name: string): ValueOf<typeof moduleObject> {
    const versions = moduleVersions.get(view, name) ?? [];
    const active = versions.at(-1);
    const scheduled = scheduledModules.get(view)?.find(each => each.name === name);
    return {
      name,
      active: active ? presentVersion(active, versions.length) : null,
      scheduled: scheduled ? presentVersion(scheduled, versions.length + 1) : null,
      declarations: (active && installations().find(active.hash)?.declarations) ?? null,
    };
  }

  return [
    method({
      name: 'module_list',
      summary: 'Lists the installed modules that the validators have admitted, by name, with their declarations.',
      params: pageParams,
      result: pageObject(moduleObject),
      handler(request) {
        const view = state.newest();
        const { items, next } = memoryPage(namesIn(view), name => name, request);
        return ok({ items: items.map(name => present(view, name)), next });
      },
    }),
    method({
      name: 'module_get',
      summary: 'Returns an installed module with every version that it has had.',
      params: { name: moduleNameText },
      result: extended(moduleObject, { versions: note('The oldest first.', v.array(versionObject)) }),
      errors: ['NOT_FOUND'],
      handler({ name }) {
        const view = state.newest();
        if (!namesIn(view).includes(name)) return err(unknownModule(view, name));
        const module = present(view, name);
        const earlier = (moduleVersions.get(view, name) ?? []).slice(0, -1);
        const versions = earlier.map((each, i) => presentVersion(each, i + 1)).concat(module.active ?? []);
        return ok({ ...module, versions });
      },
    }),
    method({
      name: 'module_getBundle',
      summary: 'Returns a bundle that the operator of this node has installed, whether or not it is admitted.',
      params: { hash: hashText },
      result: v.object({
        bundle: note('Its text. Compare the SHA-256 of its UTF-8 with `hash`.', textLike('// Quorate module bundle…')),
        declarations: declarationsObject,
        examples: note('The next version has to give the same.', v.array(exampleObject)),
      }),
      errors: ['MODULE_NOT_INSTALLED'],
      handler({ hash }) {
        const found = installations().find(hash as Hash);
        if (found === null) return err(lacking(hash));
        return ok({ bundle: found.bundle, declarations: found.declarations, examples: found.examples() });
      },
    }),
  ];
}

async function hasValidator({ node, installations }: Ports, key: string, hash: Hash): Promise<boolean | null> {
  const own = node.info().validatorKey === key ? [installations().has(hash)] : [];
  const peers = node.peers().filter(peer => peer.validatorKey === key);
  const answers = [...own, ...(await Promise.all(peers.map(peer => installations().ask(peer.nodeKey, hash))))];
  return answers.includes(false) ? false : (answers.find(answer => answer) ?? null);
}

export const pollMethod = (ports: Ports): Method =>
  method({
    name: 'module_pollInstallations',
    summary:
      'Asks each validator whether it has installed a bundle. It waits three seconds for those that do not answer.',
    cost: String(POLL_COST),
    params: { hash: hashText },
    result: v.object({
      validators: v.array(
        named(
          'ModuleInstallation',
          'What a validator says about a bundle.',
          v.object({
            key: keyText,
            name: textLike('node0'),
            member: memberText,
            power: countNumber,
            isInstalled: note('Null if it is not connected to this node, or does not answer.', nullable(v.boolean())),
          }),
        ),
      ),
    }),
    async handler({ hash }, context) {
      const refusal = context.charge(POLL_COST - 1);
      if (refusal !== null) return err(refusal);
      const polled = activeSet.get(ports.state.newest())!.validators.map(async ({ key, name, member, power }) => ({
        key: publicKeyText(key),
        name,
        member,
        power,
        isInstalled: await hasValidator(ports, key, hash as Hash),
      }));
      return ok({ validators: await Promise.all(polled) });
    },
  });
