// The record that a task is processing, for the functions and stores that ask where it came from.
import { noHeaders } from "../operators/index.ts";
import type { RecordContext } from "../stores/context.ts";
import type { InputRecord } from "./input-queue.ts";

export class CurrentRecord {
  #input: InputRecord | null = null;
  #time = -1;
  /** Describes where the record comes from. Made only when it is asked for, because most records need no description. */
  #context: RecordContext | null = null;

  /** Called before a record is processed. `time` is the time that the source's timestamp extractor returned for it. */
  set(input: InputRecord, time: number): void {
    this.#input = input;
    this.#time = time;
    this.#context = null;
  }

  /**
   * Called when a record has been processed. Until the next record there is no current record, for example while a timer runs. `time` is the time that applies
   * until then.
   */
  clear(time: number): void {
    this.#input = null;
    this.#time = time;
    this.#context = null;
  }

  /** The record as it was read. Null if there is none, or if it is not known any more. */
  get input(): InputRecord | null {
    return this.#input;
  }

  get context(): RecordContext {
    this.#context ??= contextOf(this.#input, this.#time);
    return this.#context;
  }

  /**
   * Runs an action for an earlier record whose changes were kept back until now. During the action, the earlier record counts as the current one. `input`: the
   * earlier record as it was read, if it is still known.
   */
  during(context: RecordContext, action: () => void, input: InputRecord | null = null): void {
    const before = this.context;
    const inputBefore = this.#input;
    this.#context = context;
    this.#input = input;
    try {
      action();
    } finally {
      this.#context = before;
      this.#input = inputBefore;
    }
  }
}

function contextOf(input: InputRecord | null, timestamp: number): RecordContext {
  if (input === null) return { topic: null, partition: -1, offset: -1, timestamp, headers: noHeaders };
  const { headers, offset, partition, topic } = input;
  return { topic, partition, offset, timestamp, headers };
}
