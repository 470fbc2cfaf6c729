/** Runs the export to Kafka for the command line. */
import type { Context } from '../../cli/context.ts';
import { usageError } from '../../cli/fault.ts';
import { warningOn } from '../../cli/output/output.ts';
import type { EventOptions } from '../follower/options.ts';
import { runEventExport } from '../follower/run.ts';
import { type AccessOptions, readAccess } from './access.ts';
import { connect } from './client/cluster.ts';
import { ANEW, CURSOR_SUFFIX, exportToKafka } from './exporter.ts';

export interface RunOptions extends EventOptions, AccessOptions {
  readonly topic: string;
}

/** Kafka takes 249 characters. */
const TOPIC_LENGTH_MAX = 249 - CURSOR_SUFFIX.length;

export async function runExport(options: RunOptions, context: Context): Promise<void> {
  const { topic } = options;
  if (!/^(?!\.\.?$|__)[\w.-]+$/.test(topic) || topic.length > TOPIC_LENGTH_MAX || topic.endsWith(CURSOR_SUFFIX))
    throw usageError(
      '--topic is no name for a topic of events',
      `give up to ${TOPIC_LENGTH_MAX} of A-Z, a-z, 0-9 and ._-, without __ at the start or ${CURSOR_SUFFIX} at the end`,
    );
  const access = await readAccess(options, warningOn(context.output));
  await runEventExport(options, context, { to: topic, anew: ANEW }, run =>
    exportToKafka(run, topic, () => connect(access, run.follower.callOptions.signal)),
  );
}
