/** `quorate export kafka`. */
import { type Command, Option } from 'commander';
import { contextOf } from '../../cli/context.ts';
import { paragraph } from '../../cli/output/help.ts';
import { withEventOptions } from '../follower/options.ts';
import type { RunOptions } from './run.ts';

export function addKafkaCommand(parent: Command): void {
  const mechanisms = ['plain', 'scram-sha-256', 'scram-sha-512'];
  const command = parent
    .command('kafka')
    .description('write each event to a topic of Kafka, once and in order, or continue to do so')
    .requiredOption('--brokers <addresses>', 'some brokers of the cluster, as HOST:PORT,HOST:PORT')
    .requiredOption('--topic <name>', 'the topic of the events; the cursor is kept in NAME.cursor')
    .option('--broker-tls', 'connect with TLS; each of the next three options implies it')
    .option('--broker-ca <file>', 'the certificates to trust for brokers, in PEM')
    .option('--broker-client-cert <file>', 'your certificate for brokers, for mutual TLS')
    .option('--broker-client-key <file>', 'its private key')
    .option('--plaintext', 'do without TLS beyond this machine, as the network encrypts by itself')
    .addOption(new Option('--sasl <mechanism>', 'log in with a password').choices(mechanisms))
    .option('--user <name>', 'the user for --sasl')
    .option('--password-file <file>', 'the password for --sasl (default: QUORATE_KAFKA_PASSWORD)');
  withEventOptions(command)
    .addHelpText('after', paragraph('Records are CloudEvents. Read them with isolation.level=read_committed.'))
    .addHelpText('after', '\nExample:\n  quorate export kafka --brokers 127.0.0.1:9092 --topic ledger --follow')
    .action(async (options: RunOptions, command: Command) => {
      const { runExport } = await import('./run.ts');
      await runExport(options, contextOf(command));
    });
}
