/** What `quorate doctor` says about the bundles of a home: which the node needs, and whether it has them. */

import {
  atFault,
  type Examination,
  type ExaminedHome,
  type Finding,
  faultOf,
  fine,
  quoted,
  unknown,
  warning,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { installHint, isModuleFault, type ModuleVersion } from '../../../ledger/module/installed.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import { proposalsOfValidators } from '../../../ledger/system/validators/proposal.ts';
import { type Fault, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import { bundleFile, readInstalled } from '../bundle/folder.ts';
import { problemsOfBundle } from '../bundle/problems.ts';
import { loadBundle } from '../realm/load.ts';

export interface Need extends ModuleVersion {
  readonly standing: 'running' | 'scheduled' | 'proposed' | 'earlier';
}

const needOf =
  (standing: Need['standing']) =>
  ({ name, hash, from }: Omit<ModuleVersion, 'hash'> & { readonly hash: string }): Need => ({
    name,
    hash: hash as Hash,
    from,
    standing,
  });

function needsIn(state: StateReader, now: Millis): Need[] {
  const running = activeModules.get(state) ?? [];
  const changes = Array.from(proposalsOfValidators(state, now).values(), ({ change }) => change);
  return [
    ...running.map(needOf('running')),
    ...(scheduledModules.get(state) ?? []).map(needOf('scheduled')),
    ...changes.filter(change => change.type === 'module').map(needOf('proposed')),
    ...running.flatMap(({ name }) => moduleVersions.get(state, name)!.slice(0, -1)).map(needOf('earlier')),
  ];
}

/** Throws the fault of a call that fails. */
async function needsAt(rpc: Rpc): Promise<Need[]> {
  // These first: one that is decided between the two calls is then in both answers, and not in neither.
  const proposals = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
  const needs = proposals.flatMap(({ change }) => (change.type === 'module' ? needOf('proposed')(change) : []));
  for (const { name } of unwrap(await everyItem(rpc, 'module_list', {}))) {
    const { active, scheduled, versions } = unwrap(await rpc.call('module_get', { name }));
    if (active !== null) needs.push(needOf('running')({ ...active, name }));
    if (scheduled !== null) needs.push(needOf('scheduled')({ ...scheduled, name }));
    needs.push(...versions.slice(0, -1).map(version => needOf('earlier')({ ...version, name })));
  }
  return needs;
}

const CHECK = 'modules';

/** `ahead`: the network has replaced it, but only after the last block that this node has. */
type Standing = Need['standing'] | 'ahead';

interface Wanted extends ModuleVersion {
  readonly standing: Standing;
}

interface Meaning {
  readonly judge: typeof atFault;
  why(from: number): string;
}

/** The most urgent first. */
const MEANINGS: Readonly<Record<Standing, Meaning>> = {
  running: {
    judge: atFault,
    why: from => `the network runs it from height ${from} on, and the node cannot do without`,
  },
  scheduled: { judge: atFault, why: from => `it is decided, and the node will stop before height ${from}` },
  ahead: { judge: atFault, why: from => `the node needs it to catch up on the blocks from height ${from} on` },
  proposed: { judge: warning, why: () => 'it is proposed, and the node will stop if the validators admit it' },
  earlier: {
    judge: warning,
    why: from => `it ran from height ${from} on, so node verify and a sync from block 1 need it`,
  },
};

/** Reads the file, as the next start would: a running node has its copy in memory. Null if nothing is wrong. */
function problemOf(home: string, { name, hash }: ModuleVersion): Fault | null {
  const hint = installHint(name, hash, quoted(home));
  try {
    const bundle = readInstalled(home, hash);
    if (bundle === null)
      return {
        code: 'MODULE_NOT_INSTALLED',
        message: `the module ${name} with the hash ${hash} is not installed`,
        hint,
      };
    loadBundle(bundle);
    return null;
  } catch (error) {
    const fault = faultOf(error);
    const file = `${bundleFile(home, hash)}, of the module ${name},`;
    if (fault.code === 'MODULE_CHANGED') return { code: fault.code, message: `${file} was changed`, hint };
    return { code: fault.code, message: `${file} cannot be used (${fault.message})`, hint: fault.hint };
  }
}

/** An earlier release has packed what this one refuses. */
function flawsOf(home: string, { name, hash, standing }: Wanted): Finding[] {
  if (standing === 'earlier' || standing === 'ahead') return [];
  return problemsOfBundle(readInstalled(home, hash)!).map(problem =>
    warning(CHECK, {
      code: 'MODULE_INVALID',
      message: `the module ${name} can fail, or skip a check: ${problem}`,
      hint: 'correct it, and propose the next version',
    }),
  );
}

/** One finding for each bundle with a problem, by its most urgent use. */
function judge(home: string, wanted: readonly Wanted[]): Finding[] {
  const order = Object.keys(MEANINGS);
  const sorted = wanted.toSorted((a, b) => order.indexOf(a.standing) - order.indexOf(b.standing));
  const bundles = [...Map.groupBy(sorted, ({ hash }) => hash).values()].map(uses => uses[0]!);
  const findings = bundles.flatMap(version => {
    const problem = problemOf(home, version);
    const { judge, why } = MEANINGS[version.standing];
    return problem === null
      ? flawsOf(home, version)
      : judge(CHECK, { ...problem, message: `${problem.message}: ${why(version.from)}` });
  });
  if (findings.length > 0) return findings;
  const names = [...new Set(bundles.map(({ name }) => name))].sort();
  return [fine(CHECK, names.length === 0 ? 'none is needed' : `every version is installed: ${names.join(', ')}`)];
}

/** Adds what other nodes know to what the ledger of the home says. `own` is null if that was not read. */
function merged(own: readonly Need[] | null, others: readonly Need[]): Wanted[] {
  if (own === null) return [...others];
  const isAhead = ({ name, from, standing }: Need): boolean =>
    standing === 'earlier' && !own.some(each => each.standing === 'running' && each.name === name && each.from >= from);
  return [...own, ...others.map((need): Wanted => (isAhead(need) ? { ...need, standing: 'ahead' } : need))];
}

/** The block that admitted it need not be final on the node, as under proof of work. */
function stoppedFor(fault: Fault | null): Wanted[] {
  if (fault === null || !isModuleFault(fault) || fault.data?.from === undefined) return [];
  return [{ ...(fault.data as unknown as ModuleVersion), standing: 'running' }];
}

export function examineBundles({ home, lastFault }: ExaminedHome): Examination {
  let stored: readonly Need[] | null = null;
  return {
    readState(state) {
      stored = needsIn(state, Date.now());
    },
    async finish(ownNode, otherNodes) {
      const unanswered: Finding[] = [];
      const ask = (rpc: Rpc): Promise<Need[] | null> =>
        needsAt(rpc).catch(error => {
          unanswered.push(unknown(CHECK, `a node did not say which are needed: ${faultOf(error).message}`));
          return null;
        });
      const own = ownNode === null ? stored : await ask(ownNode);
      const others = (await Promise.all(otherNodes.map(ask))).filter(needs => needs !== null);
      const wanted = [...merged(own, others.flat()), ...stoppedFor(lastFault)];
      if (own !== null || others.length > 0 || wanted.length > 0) return [...judge(home, wanted), ...unanswered];
      if (unanswered.length > 0) return unanswered;
      return [unknown(CHECK, 'not checked, as no ledger was read: give the address of another node with --rpc')];
    },
  };
}
