/** Connects to Kafka with `@platformatic/kafka`. */
import {
  AddPartitionsToTxnId,
  Admin,
  type BaseOptions,
  ConfigResourceTypes,
  Consumer,
  FetchIsolationLevels,
  ListOffsetTimestamps,
  Producer,
  type SASLMechanismValue,
  stringSerializers,
} from '@platformatic/kafka';
import { withTimeout } from '../../../client/rpc/timer.ts';
import { type Access, exposureAt } from '../access.ts';
import type { Cluster, Commit, Topic } from '../port.ts';
import { hasMessage, hasProtocolError, isTlsError, kafkaFault, loginFailed, unavailable, whenReady } from './faults.ts';
import { lastRecord } from './last-record.ts';
import { commit, fence, type TextProducer } from './transactions.ts';

type Client = Admin | Consumer | TextProducer;

/** For a request, and for a whole transaction: consumers wait this long for that of an export that was killed. */
const TIMEOUT_MS = 30_000;
const CLOSE_MS = 1_000;

/** Brokers learn of a new topic a moment after it is created. */
const isTopicNew = (error: unknown): boolean =>
  hasMessage(error, /^Unknown topic/) ||
  hasProtocolError(error, /^(UNKNOWN_TOPIC_(ID|OR_PARTITION)|LEADER_NOT_AVAILABLE|NOT_LEADER_OR_FOLLOWER)$/);

const optionsOf = ({ brokers, tls, login }: Access): BaseOptions => ({
  clientId: 'quorate-export',
  bootstrapBrokers: [...brokers],
  timeout: TIMEOUT_MS,
  // A request without an answer is never repeated. If a commit were, its first copy could arrive late, and commit a
  // part of the next transaction. A new connection has a new epoch instead.
  retries: false,
  // Later versions are for brokers, and need the right to act as one.
  apiVersions: { [AddPartitionsToTxnId]: ({ candidateVersion }) => Math.min(candidateVersion, 3) },
  ...(tls && { tls }),
  ...(login && {
    sasl: { mechanism: login.mechanism as SASLMechanismValue, username: login.user, password: login.password },
  }),
});

export async function connect(access: Access, signal: AbortSignal): Promise<Cluster> {
  const cluster = new KafkaCluster(access, signal);
  try {
    await cluster.greet();
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

class KafkaCluster implements Cluster {
  readonly #access: Access;
  readonly #signal: AbortSignal;
  readonly #clients: Client[] = [];
  readonly #admin: Admin;
  readonly #consumer: Consumer;
  /** Why requests fail, if the library would only say that a connection is closed. */
  #cause: Error | null = null;

  constructor(access: Access, signal: AbortSignal) {
    this.#access = access;
    this.#signal = signal;
    this.#admin = this.#watched(new Admin(optionsOf(access)));
    this.#consumer = this.#watched(new Consumer({ ...optionsOf(access), groupId: 'unused' }));
  }

  #watched<C extends Client>(client: C): C {
    this.#clients.push(client);
    const events = client as Admin;
    // This is called before the client connects to a broker that the cluster has named.
    events.on('client:metadata', ({ brokers }) => {
      const exposure = exposureAt(this.#access, brokers.values());
      if (exposure === null) return;
      this.#cause = exposure;
      client.connections.close(() => {});
    });
    // In TLS 1.3, a broker refuses a client's certificate after the handshake.
    events.on('client:broker:connect', ({ connection }) =>
      connection.on('error', error => {
        if (isTlsError(error)) this.#cause = error;
      }),
    );
    return client;
  }

  async #attempt<T>(action: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw kafkaFault(this.#cause ?? error, action);
    }
  }

  greet(): Promise<void> {
    const isDropped = async (): Promise<boolean> => {
      await this.#admin.listApis();
      try {
        await this.#admin.metadata({ forceUpdate: true });
        return false;
      } catch (error) {
        if (this.#access.login === null && hasMessage(error, /^Connection closed$/)) return true;
        throw error;
      }
    };
    return this.#attempt('connect to Kafka', async () => {
      // During a login, the library would not pass on what is wrong with TLS. Brokers tell their versions without one.
      if (this.#access.login !== null) {
        const probe = this.#watched(new Admin(optionsOf({ ...this.#access, login: null })));
        await probe.listApis();
        await probe.close();
      }
      // A broker that waits for a login hangs up at other requests. One that goes down does not do so twice.
      if ((await isDropped()) && (await isDropped())) throw loginFailed('the broker needs one');
    });
  }

  async #describe(name: string): Promise<Topic> {
    const { topics } = await this.#admin.metadata({ topics: [name], forceUpdate: true });
    const configurationKeys = ['cleanup.policy', 'max.message.bytes'];
    const resource = { resourceType: ConfigResourceTypes.TOPIC, resourceName: name, configurationKeys };
    const [described] = await this.#admin.describeConfigs({ resources: [resource] });
    const [policy, bytes] = configurationKeys.map(key => described?.configs.find(each => each.name === key)?.value);
    if (!policy || !bytes) throw unavailable(`the settings of ${name} cannot be read`);
    return { name, id: topics.get(name)!.id, cleanupPolicy: policy, batchBytesMax: Number(bytes) };
  }

  findTopic(name: string): Promise<Topic | null> {
    return this.#attempt(`describe the topic ${name}`, () =>
      this.#describe(name).catch(error => (hasMessage(error, /^Unknown topic/) ? null : Promise.reject(error))),
    );
  }

  createTopic(name: string, settings: Readonly<Record<string, string>>): Promise<Topic> {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
    return this.#attempt(`create the topic ${name}`, async () => {
      await this.#admin.createTopics({ topics: [name], partitions: 1, configs });
      await whenReady(() => this.#endsOf(name), isTopicNew, this.#signal);
      return whenReady(() => this.#describe(name), isTopicNew, this.#signal);
    });
  }

  async #endsOf(name: string): Promise<readonly bigint[]> {
    const latest = { timestamp: ListOffsetTimestamps.LATEST, isolationLevel: FetchIsolationLevels.READ_UNCOMMITTED };
    return (await this.#consumer.listOffsets({ topics: [name], ...latest })).get(name)!;
  }

  hasHadRecords({ name }: Topic): Promise<boolean> {
    return this.#attempt(`describe the topic ${name}`, async () => (await this.#endsOf(name)).some(end => end > 0n));
  }

  lastRecord(topic: Topic): ReturnType<Cluster['lastRecord']> {
    return this.#attempt(`read the topic ${topic.name}`, () => lastRecord(this.#consumer, topic));
  }

  async fence(transactionalId: string): Promise<Commit> {
    const options = { transactionalId, idempotent: true, repeatOnStaleMetadata: false, serializers: stringSerializers };
    const producer = this.#watched(new Producer({ ...optionsOf(this.#access), ...options }));
    await this.#attempt(`use the transactional id ${transactionalId}`, () => fence(producer, this.#signal));
    return writes => {
      const names = writes.map(({ topic }) => topic.name).join(' and ');
      return this.#attempt(`write to ${names}`, () => commit(producer, writes, this.#signal));
    };
  }

  async close(): Promise<void> {
    await withTimeout(Promise.allSettled(this.#clients.map(client => client.close())), CLOSE_MS);
  }
}
