// Faults for single requests to a ModelCluster: an error code in the form that the request's API gives it, a request
// that arrives late, or a lost response.
import {
  type AddPartitionsToTxnRequest,
  ApiKey,
  type FetchRequest,
  type ListOffsetsRequest,
  type OffsetCommitRequest,
  type OffsetFetchRequest,
  type ProduceRequest,
} from "@blumfeld/core/protocol";
import type { Fault, ModelCluster } from "./model-cluster.ts";
import type { Reaction, ScriptedRequest } from "./scripted-network.ts";

interface Rule {
  readonly key: ApiKey;
  readonly fault: Fault;
  countLeft: number;
}

export class ModelFaults {
  readonly #cluster: ModelCluster;
  readonly #otherwise: Fault;
  #rules: Rule[] = [];
  readonly #releases: (() => void)[] = [];

  /** `otherwise` gets the requests that no fault is planned for. It is usually the model of a coordinator. */
  constructor(cluster: ModelCluster, otherwise: Fault = () => undefined) {
    this.#cluster = cluster;
    this.#otherwise = otherwise;
    cluster.fault = (request) => this.#react(request);
  }

  /** Lets `fault` decide about the next `count` requests of this API that no earlier plan applies to. */
  plan(key: ApiKey, fault: Fault, count = 1): void {
    this.#rules.push({ key, fault, countLeft: count });
  }

  refuse(key: ApiKey, errorCode: number, count = 1): void {
    this.plan(key, (request) => refusal(request, errorCode), count);
  }

  /** Lets `change` edit the model's answers to the next `count` requests of this API. */
  alter<Answer>(key: ApiKey, change: (answer: Answer) => unknown, count = 1): void {
    const altered: Fault = (request) => {
      const reaction = (this.#otherwise(request) ?? this.#cluster.answer(request)) as { answer: Answer };
      change(reaction.answer);
      return reaction;
    };
    this.plan(key, altered, count);
  }

  /** Holds back the next request of this API, and so all behind it on its connection, until the result is called. */
  hold(key: ApiKey): () => void {
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    this.#releases.push(release);
    this.plan(key, (request) => released.then(() => this.#serveLate(request)));
    return release;
  }

  /** Ends all faults. */
  clear(): void {
    this.#rules = [];
    for (const release of this.#releases) release();
  }

  #react(request: ScriptedRequest): ReturnType<Fault> {
    const rule = this.#rules.find(({ countLeft, key }) => key === request.key && countLeft > 0);
    if (rule === undefined) return this.#otherwise(request);
    rule.countLeft--;
    return rule.fault(request) ?? this.#otherwise(request);
  }

  #serveLate(request: ScriptedRequest): Reaction | Promise<Reaction> {
    const reaction = this.#react(request) ?? this.#cluster.answer(request);
    return reaction === "lose-answer" ? "close" : reaction;
  }
}

/** The response that refuses the whole request with this error. */
export function refusal(request: ScriptedRequest, errorCode: number): Reaction {
  return { answer: refusalBody(request, errorCode) };
}

function refusalBody({ body, key }: ScriptedRequest, errorCode: number): object {
  switch (key) {
    case ApiKey.OffsetCommit:
    case ApiKey.TxnOffsetCommit:
    case ApiKey.ListOffsets:
      return {
        topics: (body as OffsetCommitRequest | ListOffsetsRequest).topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
        })),
      };
    case ApiKey.OffsetFetch:
      return { groups: (body as OffsetFetchRequest).groups.map(({ groupId }) => ({ groupId, errorCode, topics: [] })) };
    case ApiKey.AddPartitionsToTxn:
      return {
        resultsByTopicV3AndBelow: (body as AddPartitionsToTxnRequest).v3AndBelowTopics.map(({ name, partitions }) => ({
          name,
          resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: errorCode })),
        })),
      };
    case ApiKey.Produce:
      return {
        responses: (body as ProduceRequest).topicData.map(({ name, partitionData, topicId }) => ({
          name,
          topicId,
          partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1 })),
        })),
      };
    case ApiKey.Fetch:
      return {
        responses: (body as FetchRequest).topics.map(({ partitions, topic, topicId }) => ({
          topic,
          topicId,
          partitions: partitions.map(({ partition }) => ({
            partitionIndex: partition,
            errorCode,
            highWatermark: -1,
            records: null,
          })),
        })),
      };
    default:
      return { errorCode };
  }
}
