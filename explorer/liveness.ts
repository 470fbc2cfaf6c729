/** Who is alive. Every page asks here, so that no two of them disagree. */

import type { NodeInfo, NodeLiveness } from '../client/api.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';
import { faultText } from './components.ts';
import { html, type Part } from './html.ts';
import { timeElement } from './links.ts';
import type { Validator } from './names.ts';
import type { RpcCall } from './page-handler.ts';
import { fetchWholeList } from './whole-list.ts';

export interface Liveness {
  readonly info: NodeInfo;
  readonly byNode: ReadonlyMap<string, NodeLiveness>;
  /** A validator with a standby has two nodes. This has the one in the better state. */
  readonly byValidator: ReadonlyMap<string | null, NodeLiveness>;
}

const WORST_FIRST: readonly NodeLiveness['state'][] = ['failed', 'left', 'suspect', 'alive'];

export async function fetchLiveness(call: RpcCall): Promise<Result<Liveness, Fault>> {
  const [info, nodes] = await Promise.all([
    call('node_getInfo', {}),
    fetchWholeList(page => call('node_getMembers', page)),
  ]);
  if (!info.ok) return info;
  if (!nodes.ok) return nodes;
  const sorted = nodes.value.toSorted((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state));
  return ok({
    info: info.value,
    byNode: new Map(sorted.map(node => [node.nodeKey, node])),
    byValidator: new Map(sorted.map(node => [node.validatorKey, node])),
  });
}

export const isAlive = ({ byValidator }: Liveness, { key }: Validator): boolean =>
  byValidator.get(key)?.state === 'alive';

/** Whether it is alive, and consensus has heard from it lately. */
export const isVoting = (liveness: Liveness, validator: Validator): boolean =>
  isAlive(liveness, validator) && !liveness.info.consensus.missing.includes(validator.key);

export function nodeState(node: NodeLiveness | undefined): Part {
  if (node === undefined) return 'not known';
  if (node.state === 'alive') return html`<span class="good">alive</span>`;
  const seen = node.lastSeen === null ? 'never seen' : html`last seen ${timeElement(node.lastSeen)}`;
  return [faultText(node.state === 'left' ? 'stopped' : node.state), html`<div><small>${seen}</small></div>`];
}

export const validatorState = (liveness: Liveness, validator: Validator): Part =>
  isAlive(liveness, validator) && !isVoting(liveness, validator)
    ? faultText('alive, but not voting')
    : nodeState(liveness.byValidator.get(validator.key));

export const validatorName = ({ info }: Liveness, { name, key }: Validator): Part => [
  name,
  key === info.validatorKey ? html` <small>this node</small>` : null,
];

/** Such as `3 of 4`. */
export function aliveCount(liveness: Liveness, validators: readonly Validator[]): Part {
  const alive = validators.filter(validator => isAlive(liveness, validator)).length;
  const text = `${alive} of ${validators.length}`;
  return alive < validators.length ? faultText(text) : text;
}
