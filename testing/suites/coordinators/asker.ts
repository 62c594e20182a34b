// Sends the requests of groups and transactions. Finds coordinators and leaders as a client does, and retries while they are not ready. Sends one request at a
// time, and never judges the responses.
import { ApiKey, ErrorCode, errorOf, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { makeBatch, WireConnection } from "../../support/wire/index.ts";

export interface Identity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export const noIdentity: Identity = { producerId: -1n, producerEpoch: -1 };
export const group = "matrix-group";

const partition = 0;
export const groupKeyType = 0;
const transactionKeyType = 1;
const pauseMs = 50;
const readyMsMax = 60_000;

const notReady: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

export const nameOf = (errorCode: number): string => errorOf(errorCode).name;

async function pause(): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, pauseMs));
}

export class Asker {
  private readonly ports: readonly number[];
  private readonly connections = new Map<number, Promise<WireConnection>>();

  /** `ports` are the ports of brokers on 127.0.0.1. The first broker that answers gives the addresses of the others. */
  constructor(ports: readonly number[]) {
    this.ports = ports;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of this.connections.values()) (await connection).destroy();
  }

  async ask<Key extends ApiKey>(
    port: number,
    key: Key,
    version: number,
    message: RequestInitOf<Key>,
  ): Promise<ResponseOf<Key>> {
    let connection = this.connections.get(port);
    if (connection === undefined) {
      connection = WireConnection.open(port);
      this.connections.set(port, connection);
    }
    return (await connection).ask(key, version, message, readyMsMax);
  }

  async coordinator(key: string, keyType: number): Promise<number> {
    for (const untilMs = performance.now() + readyMsMax; performance.now() < untilMs; await pause()) {
      const { coordinators } = await this.ask(this.ports[0]!, ApiKey.FindCoordinator, 4, {
        keyType,
        coordinatorKeys: [key],
      });
      if (coordinators[0]!.errorCode === ErrorCode.NONE) return coordinators[0]!.port;
    }
    throw new Error(`no coordinator of ${key}`);
  }

  async leader(topic: string): Promise<number> {
    const { brokers, topics } = await this.ask(this.ports[0]!, ApiKey.Metadata, 12, { topics: [{ name: topic }] });
    const leaderId = topics[0]?.partitions[partition]?.leaderId;
    const leader = brokers.find(({ nodeId }) => nodeId === leaderId);
    if (leader === undefined) throw new Error(`${topic} has no leader`);
    return leader.port;
  }

  /** Sends the request, and sends it again while the coordinator is not ready. Returns the last response. */
  async settled<Answer>(ask: () => Promise<Answer>, codeOf: (answer: Answer) => number): Promise<Answer> {
    for (const untilMs = performance.now() + readyMsMax; ; await pause()) {
      const answer = await ask();
      if (!notReady.has(codeOf(answer)) || performance.now() > untilMs) return answer;
    }
  }

  async createTopic(name: string, replicas: readonly number[], inSyncMin: number): Promise<void> {
    const configs = [{ name: "min.insync.replicas", value: `${inSyncMin}` }];
    const assignments = [{ partitionIndex: partition, brokerIds: [...replicas] }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
    const answer = await this.ask(this.ports[0]!, ApiKey.CreateTopics, 7, { topics, timeoutMs: readyMsMax });
    const { errorCode } = answer.topics[0]!;
    if (errorCode !== ErrorCode.NONE) throw new Error(`${name}: ${nameOf(errorCode)}`);
  }

  async initProducer(transactionalId: string, identity: Identity, transactionTimeoutMs: number) {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    const request = { transactionalId, transactionTimeoutMs, ...identity };
    return this.settled(
      () => this.ask(port, ApiKey.InitProducerId, 5, request),
      ({ errorCode }) => errorCode,
    );
  }

  async addPartition(transactionalId: string, identity: Identity, topic: string): Promise<number> {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    const request = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: identity.producerId,
      v3AndBelowProducerEpoch: identity.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    };
    return this.settled(
      async () => {
        const answer = await this.ask(port, ApiKey.AddPartitionsToTxn, 3, request);
        return answer.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode;
      },
      (errorCode) => errorCode,
    );
  }

  /** Sends AddPartitionsToTxn in the form that brokers send to each other. */
  async addPartitionByBroker(transactionalId: string, identity: Identity, topic: string, verifyOnly: boolean) {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    const topics = [{ name: topic, partitions: [partition] }];
    const answer = await this.ask(port, ApiKey.AddPartitionsToTxn, 5, {
      transactions: [{ transactionalId, ...identity, verifyOnly, topics }],
    });
    return answer.resultsByTransaction[0]!.topicResults[0]!.resultsByPartition[0]!.partitionErrorCode;
  }

  async addOffsets(transactionalId: string, identity: Identity): Promise<number> {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    const request = { transactionalId, ...identity, groupId: group };
    const answer = await this.settled(
      () => this.ask(port, ApiKey.AddOffsetsToTxn, 4, request),
      ({ errorCode }) => errorCode,
    );
    return answer.errorCode;
  }

  async endTransaction(transactionalId: string, identity: Identity, committed: boolean, version: number) {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    return this.settled(
      () => this.ask(port, ApiKey.EndTxn, version, { transactionalId, ...identity, committed }),
      ({ errorCode }) => errorCode,
    );
  }

  async stateOf(transactionalId: string): Promise<string> {
    const port = await this.coordinator(transactionalId, transactionKeyType);
    const answer = await this.ask(port, ApiKey.DescribeTransactions, 0, { transactionalIds: [transactionalId] });
    return answer.transactionStates[0]!.transactionState;
  }

  async produce(transactionalId: string, identity: Identity, topic: string, version: number): Promise<number> {
    const records = makeBatch(["value"], {
      producerId: Number(identity.producerId),
      producerEpoch: identity.producerEpoch,
      baseSequence: 0,
      transactional: true,
    });
    const partitionData = [{ index: partition, records }];
    const answer = await this.ask(await this.leader(topic), ApiKey.Produce, version, {
      transactionalId,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: topic, partitionData }],
    });
    return answer.responses[0]!.partitionResponses[0]!.errorCode;
  }

  async commitOffset(transactionalId: string, identity: Identity, topic: string, version: number): Promise<number> {
    const port = await this.coordinator(group, groupKeyType);
    const partitions = [{ partitionIndex: partition, committedOffset: 0, committedMetadata: null }];
    const topics = [{ name: topic, partitions }];
    const answer = await this.settled(
      () => this.ask(port, ApiKey.TxnOffsetCommit, version, { transactionalId, ...identity, groupId: group, topics }),
      ({ topics: answered }) => answered[0]!.partitions[0]!.errorCode,
    );
    return answer.topics[0]!.partitions[0]!.errorCode;
  }
}
