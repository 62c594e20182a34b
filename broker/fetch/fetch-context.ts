// Determines which partitions a fetch asks for, and which of them its response includes. Both depend on whether the fetch has no session, starts a session or
// continues one.
import { type Uuid, uuidZero } from "@blumfeld/core/base";
import { ErrorCode, type FetchRequest, type FetchRequestFetchTopic } from "@blumfeld/core/protocol";
import { FetchItem } from "./fetch-item.ts";
import {
  type FetchSession,
  type FetchSessionCache,
  nextSessionEpoch,
  sessionEpochFinal,
  sessionEpochInitial,
  sessionIdNone,
} from "./fetch-session.ts";
import { SessionItems } from "./session-items.ts";

/** The first version of Fetch that names topics by id. */
export const fetchTopicIdVersion = 13;

export interface FetchContext {
  /** "full": the answer has every partition and starts a session. "sessionless": every partition, no session. "incremental": only partitions with changes. */
  readonly kind: "sessionless" | "full" | "incremental";
  /** The partitions of a fetch that is not incremental. Those of an incremental one come from its session's watch. */
  readonly items: readonly FetchItem[];
  /** The session that the fetch continues; null unless the fetch is incremental. */
  readonly session: FetchSession | null;
  /**
   * The epoch that the session must still have when the response is made. If the epoch has changed by then, the client has sent a second request without
   * waiting for this response.
   */
  readonly epochExpected: number;
}

type NameOf = (topicId: Uuid) => string | undefined;

/** Returns the partitions and the session of a fetch, or an error code that applies to the whole request. */
export function fetchContextOf(
  request: FetchRequest,
  version: number,
  sessions: FetchSessionCache,
  nameOf: NameOf,
): FetchContext | { readonly errorCode: number } {
  const { sessionId, sessionEpoch } = request;
  const usesTopicIds = version >= fetchTopicIdVersion;
  if (sessionEpoch === sessionEpochInitial || sessionEpoch === sessionEpochFinal) {
    if (sessionId !== sessionIdNone) sessions.remove(sessionId);
    const kind = sessionEpoch === sessionEpochInitial ? "full" : "sessionless";
    return { kind, items: itemsOf(request.topics, usesTopicIds, nameOf), session: null, epochExpected: 0 };
  }
  const found = sessions.continue(sessionId, sessionEpoch, usesTopicIds, (session) =>
    changeSession(session, request, usesTopicIds, nameOf),
  );
  if (found === null)
    return {
      kind: "sessionless",
      items: itemsOf(request.topics, usesTopicIds, nameOf),
      session: null,
      epochExpected: 0,
    };
  if ("errorCode" in found) return found;
  return { kind: "incremental", items: [], session: found, epochExpected: nextSessionEpoch(sessionEpoch) };
}

function itemsOf(topics: readonly FetchRequestFetchTopic[], usesTopicIds: boolean, nameOf: NameOf): FetchItem[] {
  const items: FetchItem[] = [];
  for (const topic of topics) {
    const name = usesTopicIds ? (nameOf(topic.topicId) ?? "") : topic.topic;
    const topicId = usesTopicIds ? topic.topicId : uuidZero;
    for (const partition of topic.partitions) {
      const item = new FetchItem(name, topicId, partition.partition);
      item.ask(partition);
      items.push(item);
    }
  }
  return items;
}

function changeSession(
  { items, watch }: FetchSession,
  request: FetchRequest,
  usesTopicIds: boolean,
  nameOf: NameOf,
): void {
  for (const { partitions, topic, topicId: id } of request.topics) {
    const topicId = usesTopicIds ? id : uuidZero;
    let known = items.ofTopic({ topic, topicId });
    for (const partition of partitions) {
      let item = known?.get(partition.partition);
      if (item === undefined) {
        item = new FetchItem(usesTopicIds ? (nameOf(topicId) ?? "") : topic, topicId, partition.partition);
        items.set(item);
        known = items.ofTopic(item);
      }
      item.ask(partition);
      watch.mark(item);
    }
  }
  for (const { partitions, topic, topicId } of request.forgottenTopicsData) {
    const known = items.ofTopic({ topic, topicId: usesTopicIds ? topicId : uuidZero });
    for (const index of partitions) {
      const item = known?.get(index);
      if (item === undefined) continue;
      items.delete(item);
      watch.forget(item);
    }
  }
}

export interface FetchWording {
  readonly errorCode: number;
  readonly sessionId: number;
  readonly items: readonly FetchItem[];
}

/**
 * Chooses the partitions that the response includes, and creates a session if the client asked for one. Call this only when the results of all partitions are
 * known.
 */
export function wordFetchAnswer(
  context: FetchContext,
  items: readonly FetchItem[],
  sessions: FetchSessionCache,
  isFollower: boolean,
  version: number,
): FetchWording {
  if (context.kind === "sessionless") return { errorCode: ErrorCode.NONE, sessionId: sessionIdNone, items };
  if (context.kind === "full") return beginSession(context, sessions, isFollower, version);
  if (isOvertaken(context)) return wordEmptyAnswer(context);
  const changed = items.filter((item) => item.takeChanges());
  return { errorCode: ErrorCode.NONE, sessionId: context.session!.id, items: changed };
}

/** Whether the client has continued the session with another request, without waiting for the response to this one. */
export function isOvertaken({ epochExpected, session }: FetchContext): boolean {
  return session !== null && session.epoch !== epochExpected;
}

/**
 * Makes a response without partitions, for a throttled client. The response starts no fetch session. What has changed in the partitions is
 * sent with a later response.
 */
export function wordEmptyAnswer(context: FetchContext): FetchWording {
  if (isOvertaken(context))
    return { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH, sessionId: sessionIdNone, items: [] };
  return { errorCode: ErrorCode.NONE, sessionId: context.session?.id ?? sessionIdNone, items: [] };
}

function beginSession(
  context: FetchContext,
  sessions: FetchSessionCache,
  isFollower: boolean,
  version: number,
): FetchWording {
  for (const item of context.items) item.takeChanges();
  const items = new SessionItems(context.items);
  const session = items.size === 0 ? null : sessions.create(items, isFollower, version >= fetchTopicIdVersion);
  return { errorCode: ErrorCode.NONE, sessionId: session?.id ?? sessionIdNone, items: context.items };
}
