/** What the export needs of Kafka. Only partition 0 of a topic is read or written. */

/** The code of an error after which a new connection may succeed. The outcome of a commit is then unknown. */
export const UNAVAILABLE = 'KAFKA_UNAVAILABLE';

export interface Topic {
  readonly name: string;
  /** A topic that is deleted and created again has another. */
  readonly id: string;
  /** `cleanup.policy` */
  readonly cleanupPolicy: string;
  /** `max.message.bytes` */
  readonly batchBytesMax: number;
}

export interface KafkaRecord {
  readonly key: string;
  readonly value: string;
  readonly headers: Readonly<Record<string, string>>;
}

export interface Write {
  readonly topic: Topic;
  readonly records: readonly KafkaRecord[];
}

export interface LastRecord {
  /** Null if there is none, or if a tombstone has deleted it. */
  readonly committed: KafkaRecord | null;
  /** Whether a transaction that has not ended may still replace it. */
  readonly isInDoubt: boolean;
}

/** Writes all records in one transaction. After an error, the connection must be closed. */
export type Commit = (writes: readonly Write[]) => Promise<void>;

/** A connection. */
export interface Cluster {
  findTopic(name: string): Promise<Topic | null>;
  /** With one partition, and the cluster's default of replicas. */
  createTopic(name: string, configs: Readonly<Record<string, string>>): Promise<Topic>;
  /** In any partition, even if they are deleted by now. */
  hasHadRecords(topic: Topic): Promise<boolean>;
  lastRecord(topic: Topic): Promise<LastRecord>;
  /** Resolves when the last transaction with this id has ended, and no earlier producer can commit another. */
  fence(transactionalId: string): Promise<Commit>;
  close(): Promise<void>;
}
