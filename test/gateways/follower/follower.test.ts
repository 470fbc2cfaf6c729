import { expect, it } from 'vitest';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { Follower } from '../../../gateways/follower/follower.ts';
import { err, ok } from '../../../ledger/types/errors.ts';

const fault = (code: string) => err({ code, message: '', hint: '' });

/** The node has the blocks 3 to 5. */
function followerOf(node: { genesisId: string | null }): Follower {
  async function call(method: string, { height = 5 }: { readonly height?: number }) {
    if (node.genesisId === null) return fault('UNREACHABLE');
    if (method === 'chain_getStatus') return ok({ genesisId: node.genesisId, rulesVersion: 1 });
    if (height < 3) return fault('PRUNED');
    return height > 5 ? fault('NOT_FOUND') : ok({ id: `${node.genesisId}${height}`, header: { height } });
  }
  return new Follower({ rpc: { call } as unknown as Rpc, follow: true, signal: new AbortController().signal });
}

it('is created while the nodes are down, and keeps to the first network that answers', async () => {
  const node = { genesisId: null as string | null };
  const follower = followerOf(node);
  await expect(follower.refresh()).rejects.toMatchObject({ code: 'UNREACHABLE' });
  node.genesisId = 'a';
  await follower.refresh();
  expect([follower.genesisId, follower.finalHeight]).toEqual(['a', 5]);
  node.genesisId = 'b';
  await expect(follower.refresh()).rejects.toMatchObject({ code: 'OTHER_NETWORK' });
});

it.each([
  ['the same', 4, 'a4', null],
  ['pruned', 2, 'x2', null],
  ['replaced', 4, 'x4', 'OTHER_HISTORY'],
  ['given up', 6, 'a6', 'OTHER_HISTORY'],
])('checks a block that was read, and is %s', async (_, height, id, code) => {
  const checking = followerOf({ genesisId: 'a' }).checkHistory(height, id, 'begin anew');
  expect(await checking.catch(error => error.code)).toBe(code ?? undefined);
});
