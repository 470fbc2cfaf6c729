/** A network with ether, on which an Ethereum key has deployed the contract `Bank`. */
import { createWalletClient, encodeFunctionData, type Hex, http, publicActions } from 'viem';
import { keylessAccountOf } from '../../../../modules/evm/rules/addresses.ts';
import { runCommand, startUserNetwork } from '../../../e2e/command-line.ts';
import { artifactOf } from '../contracts.ts';
import { SIGNER, signer } from '../rules/harness.ts';

export const { abi, bytecode } = artifactOf('Bank');
export const dataOf = (functionName: string, ...args: unknown[]) => encodeFunctionData({ abi, functionName, args });

export const connect = (url: string) =>
  createWalletClient({
    account: signer,
    transport: http(url, { retryCount: 0 }),
    pollingInterval: 20,
    cacheTime: 0,
  }).extend(publicActions);

/** Returns the result, or else the error. */
export const rpcOf =
  (url: string) =>
  async (method: string, ...params: unknown[]) => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    const headers = { 'content-type': 'application/json' };
    const answer = JSON.parse(await (await fetch(url, { method: 'POST', headers, body })).text());
    return answer.error ?? answer.result;
  };

export async function startSession(validators = 1, engine = ['pbft']) {
  const network = await startUserNetwork(validators, engine);
  const url = network.urls[0]!;
  const common = ['--home', network.directory, '--rpc', url, '--passphrase-file', network.passphraseFile, '--json'];
  const run = async (...args: string[]) => (await runCommand([...args, ...common])).json();
  const proposal = await run('validators', 'propose', 'ether', 'QRT', '--wallet', 'org0');
  for (let i = 1; i <= (2 * validators) / 3; i++) await run('validators', 'vote', proposal.id, '--wallet', `org${i}`);
  await run('evm', 'allow', SIGNER, '--member', 'org0', '--deploy', '--wallet', 'org0');
  await run('wallet', 'send', 'treasury', '--to', keylessAccountOf(SIGNER), '--amount', '100000', '--token', 'QRT');
  const client = connect(url);
  const send = async (fields: object) =>
    client.waitForTransactionReceipt({
      hash: await client.sendTransaction({ chain: null, gas: 3_000_000n, ...fields }),
    });
  const bank = (await send({ data: bytecode, value: 1_000n })).contractAddress as Hex;
  return { network, url, run, client, send, bank, rpc: rpcOf(url) };
}
