// The messages that a sink task has read and that its `put` has not accepted. The messages are converted to records only once: after a RetriableError, `put`
// gets the same records again.
import type { Message } from "@blumfeld/client";
import type { TopicPartition } from "../../api/partition.ts";
import type { SinkRecord } from "../../api/record.ts";
import { type JsonDecoding, type SinkPipeline, StageError } from "../../pipeline/pipeline.ts";
import type { Turns } from "../base/task-control.ts";
import type { RecordErrors } from "../errors/record-errors.ts";
import type { SinkOffsets } from "./sink-offsets.ts";

export class SinkBatch {
  #messages: readonly Message[];
  #records: SinkRecord[] = [];
  /** How many of the messages are converted or skipped. After an outage, the work continues behind them. */
  #doneCount = 0;
  /** The messages that could not be converted, and are left out of the records. */
  skipped: { readonly message: Message; readonly reason: string }[] = [];
  /** Whether the notices of the gaps before these messages are stored. A gap that is found later lies behind them. */
  areGapsNoticed = false;

  constructor(messages: readonly Message[]) {
    this.#messages = messages;
  }

  get messageCount(): number {
    return this.#messages.length;
  }

  /** Removes the messages of partitions that the task has lost. The task that gets these partitions next reads the messages again. */
  drop(partitions: readonly TopicPartition[]): void {
    const isKept = (where: TopicPartition): boolean =>
      !partitions.some(({ partition, topic }) => partition === where.partition && topic === where.topic);
    this.#doneCount = this.#messages.slice(0, this.#doneCount).filter(isKept).length;
    this.#messages = this.#messages.filter(isKept);
    this.skipped = this.skipped.filter(({ message }) => isKept(message));
    this.#records = this.#records.filter(({ original }) => isKept(original));
  }

  /** The records for `put`. Null if the task has to end before all of them are converted. */
  async records(
    pipeline: SinkPipeline,
    errors: RecordErrors,
    turns: Turns,
    task?: JsonDecoding,
  ): Promise<readonly SinkRecord[] | null> {
    const records = this.#records;
    const messages = this.#messages;
    turns.begin();
    for (; this.#doneCount < messages.length; this.#doneCount++) {
      const message = messages[this.#doneCount]!;
      try {
        const result = pipeline.fromKafka(message, task);
        const record = result instanceof Promise ? await result : result;
        if (record !== null) records.push(record);
      } catch (error) {
        if (!(error instanceof StageError)) throw error;
        const action = await errors.handle(message, error);
        if (action === "end") return null;
        if (action === "retry") this.#doneCount--;
        else this.skipped.push({ message, reason: error.message });
      }
      const turn = turns.next();
      if (turn !== null) await turn;
    }
    await errors.settled();
    return records;
  }

  /** Tells `offsets` where the messages of each partition begin. Call this when the messages were read, before the task gets them. */
  note(offsets: SinkOffsets): void {
    for (const { first } of this.#runs()) offsets.read(first.topic, first.partition, first.offset);
  }

  /** Call this when the sink task's `put` has accepted the records. It marks their offsets as accepted, so that they may be committed. */
  accept(offsets: SinkOffsets): void {
    for (const { last } of this.#runs()) offsets.accepted(last.topic, last.partition, last.offset + 1);
  }

  /**
   * In a batch, messages of the same partition stand next to each other. Returns the first and the last message of each such run, so that the offsets need not
   * be noted message by message.
   */
  #runs(): { readonly first: Message; readonly last: Message }[] {
    const messages = this.#messages;
    const runs: { first: Message; last: Message }[] = [];
    for (let first = 0, index = 1; index <= messages.length; index++) {
      const { partition, topic } = messages[first]!;
      const next = messages[index];
      if (next !== undefined && next.partition === partition && next.topic === topic) continue;
      runs.push({ first: messages[first]!, last: messages[index - 1]! });
      first = index;
    }
    return runs;
  }

  get firstMessages(): Message[] {
    return this.#runs().map(({ first }) => first);
  }

  /** The topics of the messages in this batch. */
  get topics(): ReadonlySet<string> {
    const topics = new Set<string>();
    let last = "";
    for (const { topic } of this.#messages) {
      if (topic !== last) topics.add(topic);
      last = topic;
    }
    return topics;
  }
}
