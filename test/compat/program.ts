/** Uses a Quorate of any release only as its users do, so that the same code records one and checks another. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const PASSPHRASE = 'only for tests';

export type Program = (...args: readonly string[]) => Promise<string>;

/** Returns the command line of a checkout or a package. It resolves to the output, and rejects if the command fails. */
export function programOf(root: string, cwd: string, settings: NodeJS.ProcessEnv = {}): Program {
  const env = { ...process.env, QUORATE_PASSPHRASE: PASSPHRASE, ...settings };
  const launcher = join(root, 'cli', 'quorate.js');
  return async (...args) => (await promisify(execFile)(process.execPath, [launcher, ...args], { cwd, env })).stdout;
}

/** Runs `work` with the URL of the first node, while the network in the folder `net` is up. */
export async function whileUp<T>(quorate: Program, work: (url: string) => Promise<T>): Promise<T> {
  try {
    return await work(JSON.parse(await quorate('network', 'up', 'net', '--json')).nodes[0].rpcUrl);
  } finally {
    await quorate('network', 'down', 'net');
  }
}

export async function call<T>(url: string, method: string, params: object = {}): Promise<T> {
  const response = await fetch(url, {
    method: 'POST',
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
  });
  const { result, error } = (await response.json()) as { readonly result: T; readonly error?: object };
  if (error) throw new Error(`${method}: ${JSON.stringify(error)}`);
  return result;
}

/** Runs a command on the network in `net`. Words are separated by spaces, and `_` stands for a space within one. */
export async function runLine(quorate: Program, url: string, line: string) {
  const words = line.split(' ').map(word => word.replaceAll('_', ' '));
  return JSON.parse(await quorate(...words, '--home', 'net', '--rpc', url, '--json'));
}
