// What the faults that a test injects can see of a client's request: the client, the API and the topics that it names. Reads the bytes of the request's frame
// when it is asked, so it must not be used after these bytes have become invalid.
import type { Uuid } from "@blumfeld/core/base";
import { decodeRequestHead, type RequestHead } from "@blumfeld/core/protocol";

/**
 * Looks up the names of a request's topics if the request does not contain them. It may have only the topics' ids, or continue a fetch session. The broker
 * knows the names.
 */
export interface TopicNames {
  nameOf(topicId: Uuid): string | null;
  /** The names of the topics in a fetch session. A session names its partitions only once, so its later requests do not repeat them. */
  ofFetchSession(sessionId: number): readonly string[];
}

export class RequestView {
  readonly head: RequestHead;
  readonly body: unknown;
  readonly #names: TopicNames;
  #named: ReadonlySet<string> | null = null;

  constructor(head: RequestHead, names: TopicNames) {
    this.head = head;
    this.body = head.api.decodeRequest(head.reader, head.version);
    this.#names = names;
  }

  get apiKey(): number {
    return this.head.api.key;
  }

  get clientId(): string | null {
    return this.head.clientId;
  }

  topics(): ReadonlySet<string> {
    this.#named ??= new Set(this.#findTopics());
    return this.#named;
  }

  #findTopics(): string[] {
    const found: string[] = [];
    collectTopics(this.body, this.#names, found);
    const { sessionId } = this.body as { sessionId?: number };
    if (sessionId !== undefined && sessionId > 0) found.push(...this.#names.ofFetchSession(sessionId));
    return found;
  }
}

/** Decodes what faults need to know about a request. Returns null if the request cannot be decoded. The broker then gets it unchanged and handles the error. */
export function viewOf(frame: Buffer, names: TopicNames): RequestView | null {
  try {
    const head = decodeRequestHead(frame, true);
    return "unsupported" in head ? null : new RequestView(head, names);
  } catch {
    return null;
  }
}

/** The names of the fields in which Kafka's requests list topics, for all APIs. */
const listNames = new Set(["topics", "topicData", "topicPartitions", "topicNames", "subscribedTopicNames"]);

function collectTopics(body: unknown, names: TopicNames, found: string[]): void {
  for (const [field, value] of Object.entries(body as object)) {
    if (!Array.isArray(value)) continue;
    for (const item of value as unknown[]) {
      if (typeof item === "string") {
        if (listNames.has(field)) found.push(item);
      } else if (typeof item === "object" && item !== null && !Buffer.isBuffer(item)) {
        if (listNames.has(field)) found.push(...topicOf(item, names));
        // This field is not itself a list of topics, but its items may contain one: in requests for the offsets of several groups, each group has its own list
        // of topics.
        else collectTopics(item, names, found);
      }
    }
  }
}

function topicOf(item: object, names: TopicNames): string[] {
  const { name, topic, topicId } = item as { name?: string | null; topic?: string; topicId?: Uuid };
  const said = name || topic;
  if (said) return [said];
  const known = topicId === undefined ? null : names.nameOf(topicId);
  return known === null ? [] : [known];
}
