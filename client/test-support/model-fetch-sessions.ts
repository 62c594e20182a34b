// A model of a broker's fetch sessions (KIP-227) for ModelCluster, which itself keeps none. As in Kafka, an incremental
// response leaves out partitions that have nothing new.
import { ErrorCode, type FetchRequest } from "@blumfeld/core/protocol";
import type { ModelCluster } from "./model-cluster.ts";
import type { Reaction, ScriptedRequest } from "./scripted-network.ts";

interface Session {
  epoch: number;
  /** Each entry has one partition. The key is `topicId/partition`. */
  readonly topics: Map<string, FetchRequest["topics"][number]>;
}

interface FullAnswer {
  readonly responses: { readonly partitions: { readonly errorCode: number; readonly records: Buffer[] | null }[] }[];
}

export class ModelFetchSessions {
  readonly byId = new Map<number, Session>();
  readonly #cluster: ModelCluster;
  #idNext = 1;

  constructor(cluster: ModelCluster) {
    this.#cluster = cluster;
  }

  answer(request: ScriptedRequest): Reaction {
    const body = request.body as FetchRequest;
    const isFull = body.sessionEpoch <= 0;
    if (isFull) this.byId.delete(body.sessionId);
    if (body.sessionEpoch < 0) return { answer: { responses: [] } };
    const sessionId = isFull ? this.#idNext++ : body.sessionId;
    if (isFull) this.byId.set(sessionId, { epoch: 0, topics: new Map() });
    const session = this.byId.get(sessionId);
    if (session === undefined) return { answer: { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND, responses: [] } };
    if (session.epoch !== body.sessionEpoch)
      return { answer: { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH, responses: [] } };
    session.epoch++;
    for (const { partitions, topicId } of body.forgottenTopicsData)
      for (const partition of partitions) session.topics.delete(`${topicId}/${partition}`);
    for (const topic of body.topics)
      for (const one of topic.partitions)
        session.topics.set(`${topic.topicId}/${one.partition}`, { ...topic, partitions: [one] });
    const whole = { ...request, body: { ...body, topics: [...session.topics.values()] } };
    const { afterMs, answer } = this.#cluster.answer(whole) as { afterMs: number; answer: FullAnswer };
    const responses = answer.responses.filter(({ partitions }) =>
      partitions.some(({ errorCode, records }) => isFull || errorCode !== 0 || records?.length !== 0),
    );
    return { answer: { sessionId, responses }, afterMs };
  }
}
