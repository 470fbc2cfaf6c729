import { join } from 'node:path';
import { Admin } from '@platformatic/kafka';
import { expect, onTestFinished } from 'vitest';
import type { CloudEvent } from '../../../../gateways/follower/events.ts';
import type { Kafka } from '../../../support/kafka.ts';
import { eventually } from '../../../support/wait-until.ts';

export const clientOptions = ({ address }: Kafka) => ({ clientId: 'test', bootstrapBrokers: [address] });

export function adminOf(kafka: Kafka): Admin {
  const admin = new Admin(clientOptions(kafka));
  onTestFinished(() => admin.close());
  return admin;
}

export async function createTopic(kafka: Kafka, topic: string, partitions = 1, settings: Record<string, string> = {}) {
  const admin = adminOf(kafka);
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ topics: [topic], partitions, configs });
  await eventually(`${topic} exists`, async () => (await admin.listTopics()).includes(topic));
}

export async function deleteTopic(kafka: Kafka, topic: string) {
  const admin = adminOf(kafka);
  await admin.deleteTopics({ topics: [topic] });
  await eventually(`${topic} is gone`, async () => !(await admin.listTopics()).includes(topic));
}

/** What Apache's consumer reads as committed. */
export async function committedEvents(kafka: Kafka, topic: string): Promise<CloudEvent[]> {
  // The broker ends a transaction in its partitions a moment after it has confirmed the commit.
  const admin = adminOf(kafka);
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: -1n }] }];
  const endAt = async (isolationLevel: 0 | 1) =>
    (await admin.listOffsets({ topics, isolationLevel }))[0]!.partitions[0]!.offset;
  await eventually(`no transaction is open in ${topic}`, async () => (await endAt(1)) === (await endAt(0)));
  const printed = await kafka.run(join(import.meta.dirname, 'Read.java'), `${kafka.address} ${topic}`);
  const lines = printed.split('\n').slice(0, -1);
  return lines.map(line => {
    const [partition, key, type, value] = line.split('\t');
    const event = JSON.parse(value!);
    expect([partition, key, type]).toEqual(['0', event.id, 'application/cloudevents+json; charset=utf-8']);
    return event;
  });
}
