/** The methods about which modules the network runs and who has them, and their queries. */
import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { type ModuleVersion, moduleNameOf, QUERY_NAME, QUERY_NAME_FORM } from '../../../ledger/module/installed.ts';
import { activeSet } from '../../../ledger/system/validators/active-set.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import {
  type Method,
  type ModuleMethodPorts,
  memberText,
  memoryPage,
  method,
  pageObject,
  pageParams,
  readVersion,
  recentHeight,
  type StateVersion,
} from '../../../node/module.ts';
import { fault, LEDGER_REFUSAL, moduleErrors } from '../../../server/errors.ts';
import {
  countNumber,
  extended,
  hashText,
  heightNumber,
  keyText,
  named,
  note,
  nullable,
  showing,
  text,
  textLike,
  type ValueOf,
} from '../../../server/schemas.ts';
import type { QueryFailure } from '../realm/load.ts';
import type { Installations } from './installations.ts';
import { declarationsObject, exampleObject, moduleNameText, moduleObject, versionObject } from './schemas.ts';

const moduleFault = moduleErrors({
  MODULE_NOT_INSTALLED: {
    number: LEDGER_REFUSAL,
    status: 404,
    hint: 'ask a node whose operator has installed it; quorate module list shows the hashes',
  },
  MODULE_CHANGED: {
    number: LEDGER_REFUSAL,
    status: 500,
    hint: 'ask another node, and tell the operator of this one to install the bundle again',
  },
  QUERY_TOO_HEAVY: { number: LEDGER_REFUSAL, status: 400, hint: 'ask for less at once, such as a shorter page' },
  QUERY_FAILED: { number: LEDGER_REFUSAL, status: 500, hint: 'tell the authors of the module' },
});

const POLL_COST = 20;

export interface Ports extends Pick<ModuleMethodPorts, 'chain' | 'state' | 'node'> {
  installations(): Installations;
}

const namesIn = (view: StateVersion): string[] =>
  [...new Set([activeModules, scheduledModules].flatMap(each => each.get(view) ?? []).map(({ name }) => name))].sort(
    compareText,
  );

const unknownModule = (view: StateVersion, name: string): Fault =>
  fault('NOT_FOUND', `the network runs no installed module ${name}`, {
    hint: didYouMean(name, namesIn(view), 'quorate module list shows the modules, and from which heights they run'),
  });

const lacking = (hash: string): Fault =>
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

function faultOf({ code, message }: QueryFailure): Fault {
  if (code === 'TOO_MUCH_WORK') return moduleFault('QUERY_TOO_HEAVY', message);
  if (code === 'MODULE_FAILED') return moduleFault('QUERY_FAILED', message);
  return fault('INVALID_PARAMS', message, {
    hint: 'quorate module show lists the parameters',
    data: { parameter: 'params' },
  });
}

export const queryMethod = ({ chain, state, installations }: Ports): Method =>
  method({
    name: 'module_query',
    summary: 'Answers a query of an installed module, from the state after a recent block.',
    notes: ['`state_getProof` proves each of `keys` at that `height`. The answer follows from those values alone.'],
    params: {
      query: showing('counter.total', text(QUERY_NAME_FORM, QUERY_NAME)),
      params: v.optional(note('As the query declares them; none by default.', showing({}, v.unknown()))),
      height: recentHeight,
    },
    result: v.object({
      result: showing({ total: '2' }, v.unknown()),
      height: heightNumber,
      keys: note('The keys of the state that the query has read.', v.array(textLike('counter/total'))),
    }),
    errors: ['NOT_FOUND', 'MODULE_NOT_INSTALLED', 'QUERY_TOO_HEAVY', 'QUERY_FAILED', 'PRUNED', 'NOT_FINAL_YET', 'BUSY'],
    handler: ({ query, params = {}, height: wanted }, context) =>
      readVersion(state, wanted, context, (view, height) => {
        const name = moduleNameOf(query);
        const version = activeModules.get(view)?.find(each => each.name === name);
        if (version === undefined) return err(unknownModule(view, name));
        const module = installations().find(version.hash);
        if (module === null) return err(lacking(version.hash));
        const names = module.declarations.queries.map(each => each.name);
        if (!names.includes(query)) {
          const hint = didYouMean(query, names, `it has ${names.join(', ') || 'none'}`);
          return err(fault('NOT_FOUND', `the module ${name} has no query ${query}`, { hint }));
        }
        const keys: string[] = [];
        function get(key: string): Uint8Array | null {
          keys.push(key);
          return view.get(key);
        }
        const { chainId, time } = chain.header(height)!.header;
        const answer = module.query({ chainId, time, height, state: { get } }, query, params);
        return answer.ok ? ok({ result: answer.value, height, keys }) : err(faultOf(answer.error));
      }),
  });
