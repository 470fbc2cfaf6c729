/** Asks a node at `/health/ready` whether it is ready. */

const ASK_TIMEOUT_MS = 2_000;

export interface Readiness {
  /** Why the node is not ready; empty if it is. */
  readonly reasons: readonly string[];
  /** The codes of the reasons, as docs/reference/metrics.md lists them. */
  readonly codes: readonly string[];
  /** How many blocks the node is behind the others. */
  readonly blocksBehind: number;
}

interface Answer {
  readonly reasons: readonly { readonly code: string; readonly message: string }[];
  readonly blocksBehind: number;
}

/** Returns null if nothing answers at this address. */
export async function readiness(
  rpcUrl: string,
  fetch = globalThis.fetch,
  timeoutMs = ASK_TIMEOUT_MS,
): Promise<Readiness | null> {
  try {
    const answer = await fetch(`${rpcUrl}/health/ready`, { signal: AbortSignal.timeout(timeoutMs) });
    const { reasons, blocksBehind = 0 } = (await answer.json()) as Partial<Answer>;
    const messages = reasons?.map(reason => reason.message) ?? [`it answers ${answer.status}`];
    const codes = reasons?.map(reason => reason.code) ?? [];
    return answer.ok ? { reasons: [], codes: [], blocksBehind } : { reasons: messages, codes, blocksBehind };
  } catch {
    return null;
  }
}
