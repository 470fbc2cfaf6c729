/** The contract wrappers of web3j, from Maven Central. They show only the `data` of an error that has some. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { mavenJars, sh } from '../../../support/outside-programs.ts';
import { startSession } from './session.ts';

const PROGRAM = `
import java.math.BigInteger;
import org.web3j.abi.datatypes.Function;
import org.web3j.crypto.Credentials;
import org.web3j.protocol.Web3j;
import org.web3j.protocol.http.HttpService;
import org.web3j.tx.*;
import org.web3j.tx.gas.StaticGasProvider;

class Bank extends Contract {
  Bank(String address, Web3j web3j, TransactionManager manager) {
    super("", address, web3j, manager, new StaticGasProvider(BigInteger.ZERO, BigInteger.valueOf(100_000)));
  }

  void deposit() throws Exception {
    executeRemoteCallTransaction(new Function("deposit", List.of(), List.of())).send();
  }
}

void main(String[] args) throws Exception {
  var web3j = Web3j.build(new HttpService(args[0]));
  long chainId = web3j.ethChainId().send().getChainId().longValue();
  for (var key : List.of("11", "22")) {
    var manager = new RawTransactionManager(web3j, Credentials.create(key.repeat(32)), chainId) {
      protected BigInteger getNonce() { return BigInteger.ZERO; }
    };
    try { new Bank(args[1], web3j, manager).deposit(); } catch (Exception error) { IO.println(error.getMessage()); }
  }
  System.exit(0);
}`;

it('web3j shows why a transaction was refused', async () => {
  const jars = await mavenJars('web3j-6.1.0', ['org.web3j:core:6.1.0']);
  const { network, url, bank } = await startSession();
  onTestFinished(() => network.close());
  writeFileSync(join(network.scratch, 'Main.java'), PROGRAM);
  expect((await sh(`java -cp '${jars}/lib/*' Main.java ${url} ${bank}`, network.scratch)).trim().split('\n')).toEqual([
    expect.stringContaining('nonce too low: next nonce 1, tx nonce 0'),
    expect.stringContaining('the sender is not allowed'),
  ]);
});
