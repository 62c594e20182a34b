// A topic of a test's cluster: its name, a method that sends records to it, and one that reads all of its records for the matchers.
import type { Message, Producer, ProducerRecord, RecordMetadata, Topic } from "@blumfeld/client";

export type TestRecord = Omit<ProducerRecord, "topic">;

export interface TopicAccess {
  readonly producer: () => Producer;
  readonly read: (topic: string) => Promise<Message[]>;
}

export class TestTopic {
  readonly name: string;
  /** The typed topic whose serdes the matchers use, if one was given. */
  readonly typed: Topic<unknown, unknown> | undefined;
  readonly #access: TopicAccess;

  constructor(topic: string | Topic<unknown, unknown>, access: TopicAccess) {
    this.name = typeof topic === "string" ? topic : topic.name;
    this.typed = typeof topic === "string" ? undefined : topic;
    this.#access = access;
  }

  /** Sends the records in this order. Resolves when the topic has them. */
  send(records: TestRecord | readonly TestRecord[]): Promise<RecordMetadata[]> {
    const list = ([] as TestRecord[]).concat(records);
    return this.#access.producer().send(list.map((record) => ({ ...record, topic: this.name })));
  }

  /** All committed records, sorted by partition and offset. */
  records(): Promise<Message[]> {
    return this.#access.read(this.name);
  }

  /** The name, so that a topic can be used where a string is expected. */
  toString(): string {
    return this.name;
  }
}
