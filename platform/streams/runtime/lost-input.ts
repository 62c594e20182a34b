// Decides what happens when the offset at which a task has to go on is no longer in its partition: retention has deleted
// the records before they were read, or the log has lost its end.
import { type Consumer, KafkaError, LogTruncatedError, type TopicPartitionInput } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { StreamsError } from "../errors.ts";
import type { StreamsOptions } from "../options.ts";
import type { OffsetReset } from "../topology/offset-reset.ts";
import { alert } from "./alerts.ts";
import { acceptDivergence } from "./diverged-input.ts";
import { placeOf } from "./restore.ts";
import type { RunningTask } from "./running-task.ts";
import type { TaskGroup } from "./task-group.ts";
import type { TaskSet } from "./task-set.ts";

export interface LostInputOptions {
  /** Reads the inputs. It must not reset its positions by itself. */
  readonly consumer: Consumer;
  /** Looks up the first and the last offsets, those of open transactions included. */
  readonly ends: Consumer;
  readonly group: TaskGroup;
  readonly running: TaskSet;
  readonly autoOffsetReset: OffsetReset;
  readonly applicationId: string;
  readonly logger: Logger;
  readonly onGap?: StreamsOptions["lostInputHandler"];
}

export class LostInput {
  readonly #options: LostInputOptions;

  constructor(options: LostInputOptions) {
    this.#options = options;
  }

  /**
   * Takes an error of the consumer. If it is about lost records, warns and moves on to the records that are left, or
   * throws a StreamsError if the source has the offset reset "none". Throws other errors again.
   */
  async skip(error: unknown, signal: AbortSignal): Promise<void> {
    const { applicationId, consumer, onGap } = this.#options;
    if (error instanceof LogTruncatedError) {
      for (const { abortedFrom, divergentOffset, isUncertain, position, ...input } of error.truncations) {
        const gap = {
          topic: input.topic,
          partition: input.partition,
          offset: position,
          nextOffset: divergentOffset ?? 0,
        };
        if (error.lostIn === "copy")
          await acceptDivergence({ applicationId, lostInputHandler: onGap }, { ...gap, abortedFrom, isUncertain });
        else {
          this.#report(input, `the log of ${placeOf(input)} has lost records before offset ${position} in an election`);
          await onGap?.({ ...gap, reason: "beyondEnd" });
        }
        if (divergentOffset === null) consumer.seekToBeginning([input]);
        else consumer.seek(input, divergentOffset, input);
      }
      return;
    }
    if (!(error instanceof KafkaError) || error.code !== "OFFSET_OUT_OF_RANGE") throw error;
    // Other partitions may be out of range too, but the consumer may still have records of them.
    const named = error.message.split(/[\s:,]+/);
    for (const position of consumer.positions())
      if (named.includes(placeOf(position))) await this.#moveIntoRange(position, signal);
  }

  async #moveIntoRange({ offset, ...input }: TopicPartitionInput & { offset: number }, signal: AbortSignal) {
    const { consumer, ends, group } = this.#options;
    const [[begin], [end], [committed]] = await Promise.all([
      ends.beginningOffsets([input], { signal }),
      ends.endOffsets([input], { signal }),
      group.committed([input], { signal }),
    ]);
    const first = begin!.offset;
    const place = placeOf(input);
    if (offset > end!.offset) {
      this.#report(input, `${place} ends at offset ${end!.offset}, but the application has read it up to ${offset}`);
    } else if (offset < first && (committed?.offset ?? 0) <= offset) {
      const count = first - offset;
      this.#report(
        input,
        `the brokers have deleted ${count} unread records of ${place}, offsets ${offset} to ${first - 1}`,
      );
      this.#taskOf(input).task.onDeleted(input.topic, first - 1, count);
    } else {
      // Nothing is lost. If the committed offset is ahead, another instance has the task, and this one is about to notice.
      return;
    }
    const reason = offset < first ? "deleted" : "beyondEnd";
    await this.#options.onGap?.({ topic: input.topic, partition: input.partition, reason, offset, nextOffset: first });
    consumer.seek(input, first);
  }

  #report(input: TopicPartitionInput, what: string): void {
    const { autoOffsetReset, logger } = this.#options;
    // A repartition topic has no source of the program.
    const source = this.#taskOf(input).part.sources.get(input.topic);
    if (source !== undefined && (source.offsetReset ?? autoOffsetReset) === "none")
      throw new StreamsError(
        `${what}, and offsetReset is "none": move the group's offset with blum kafka-consumer-groups, or choose "earliest"`,
      );
    const { partition, topic } = input;
    logger.warn({ ...alert, topic, partition }, `${what}: the application continues with the records that are left`);
  }

  #taskOf(input: TopicPartitionInput): RunningTask {
    return this.#options.running.tasks.find(({ inputs }) => inputs.some((each) => placeOf(each) === placeOf(input)))!;
  }
}
