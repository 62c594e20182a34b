// `kcat -C` and `-G`: reads a topic, or joins a group.
import {
  Consumer,
  type ConsumerOptions,
  consumerOptionsFromProperties,
  type MessageBatch,
  type StartAt,
  type TopicPartitionInput,
} from "@blumfeld/client";
import { asUsage } from "@blumfeld/terminal/connection/connection";
import type { CliIo } from "@blumfeld/terminal/io";
import { OutputSink } from "@blumfeld/terminal/records/streams";
import { type KcatFlags, messageCountMax, propertiesOf, topicOf, usage } from "./flags.ts";
import { writerOf } from "./format.ts";

const groupPollMs = 200;
const commitMsMax = 5000;

interface Places {
  readonly startAt: StartAt | "stored";
  /** Messages with this timestamp or a later one are not printed. Null: no limit. */
  readonly stopTimestamp: number | null;
}

function placesOf({ o = [] }: KcatFlags): Places {
  let startAt: Places["startAt"] = "beginning";
  let stopTimestamp: number | null = null;
  for (const text of o) {
    const time = /^([se])@(\d+)$/.exec(text);
    if (time?.[1] === "s") startAt = { timestamp: Number(time[2]) };
    else if (time !== null) stopTimestamp = Number(time[2]);
    else if (text === "beginning" || text === "end" || text === "stored") startAt = text;
    else if (/^-?\d+$/.test(text)) startAt = Number(text);
    else
      throw usage(`-o ${text} is not a valid offset`, "use beginning, end, stored, 5, -5, s@TIMESTAMP or e@TIMESTAMP");
  }
  return { startAt, stopTimestamp };
}

function createConsumer(io: CliIo, flags: KcatFlags, more: Partial<ConsumerOptions>): Consumer {
  const { options } = asUsage(() => consumerOptionsFromProperties(propertiesOf(io, flags, "consumer")));
  return new Consumer({ ...options, ...more, apiTimeoutMs: Number(flags.m) * 1000 });
}

/** Calls `read` and closes the consumer afterwards. `read` ends by itself, or when its signal aborts because the user stops the command. */
async function reading(
  io: CliIo,
  consumer: Consumer,
  read: (sink: OutputSink, signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  const stopListening = io.onStopSignal(() => stop.abort());
  const sink = new OutputSink(io);
  try {
    await read(sink, stop.signal);
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    await sink.flush();
    await consumer.close();
    stopListening();
  }
}

export async function consumeTopic(io: CliIo, flags: KcatFlags): Promise<void> {
  const topic = topicOf(flags);
  const countMax = messageCountMax(flags);
  const { startAt, stopTimestamp } = placesOf(flags);
  if (startAt === "stored")
    throw usage("-o stored needs a group", "use -G GROUP TOPIC, which resumes at the group's offsets");
  const leaders = new Map<number, number>();
  const write = writerOf(flags, (_topic, partition) => leaders.get(partition) ?? -1);
  const consumer = createConsumer(io, flags, { autoOffsetReset: "earliest" });
  await reading(io, consumer, async (sink, signal) => {
    const all = await consumer.partitionsFor(topic, { timeoutMs: Number(flags.m) * 1000 });
    for (const { leaderId, partition } of all) leaders.set(partition, leaderId);
    const wanted = flags.p === undefined || flags.p === "-1" ? null : Number(flags.p);
    const chosen = all.filter(({ partition }) => wanted === null || partition === wanted);
    if (chosen.length === 0)
      throw usage(
        `Topic ${topic} (with partitions 0..${all.length - 1}): partition ${flags.p} does not exist`,
        "correct -p",
      );
    consumer.assign(chosen.map(({ partition }) => ({ topic, partition, startAt })));
    const open = new Set(chosen.map(({ partition }) => partition));
    const ends = new EndReporter(
      io,
      flags,
      chosen.map(({ partition }) => ({ topic, partition })),
    );
    let count = 0;
    for await (const batch of consumer.batches({ signal, ...(flags.e === true ? { until: "end" as const } : {}) })) {
      for (const message of batch) {
        if (signal.aborted || !open.has(batch.partition)) break;
        if (stopTimestamp !== null && message.timestamp >= stopTimestamp) {
          open.delete(batch.partition);
          consumer.pause([batch]);
          break;
        }
        write(sink, message, batch);
        if (++count >= countMax) return;
        if (sink.isFull) await sink.flush();
      }
      await sink.flush();
      ends.see(batch);
      if (open.size === 0) return;
    }
    await ends.finish(consumer);
  });
}

/** Reports that the end of a partition has been reached, unless `-q` is given. */
class EndReporter {
  readonly #io: CliIo;
  readonly #isQuiet: boolean;
  readonly #isExiting: boolean;
  readonly #places: readonly TopicPartitionInput[];

  constructor(io: CliIo, { e, q }: KcatFlags, places: readonly TopicPartitionInput[]) {
    this.#io = io;
    this.#isQuiet = q === true;
    this.#isExiting = e === true;
    this.#places = places;
  }

  see({ nextOffset, partition, progress, topic }: MessageBatch): void {
    if (!this.#isExiting && nextOffset >= progress.highWatermark) this.#print({ topic, partition }, nextOffset, false);
  }

  async finish(consumer: Consumer): Promise<void> {
    if (!this.#isExiting || this.#isQuiet) return;
    const ends = await consumer.endOffsets(this.#places);
    for (const [at, end] of ends.entries()) this.#print(end, end.offset, at === ends.length - 1);
  }

  #print({ partition, topic }: TopicPartitionInput, offset: number, isLast: boolean): void {
    const text = `% Reached end of topic ${topic} [${partition}] at offset ${offset}${isLast ? ": exiting" : ""}\n`;
    if (!this.#isQuiet) this.#io.error(text);
  }
}

export async function consumeGroup(io: CliIo, topics: readonly string[], flags: KcatFlags): Promise<void> {
  if (topics.length === 0) throw usage("-G needs topics", "as in blum kcat -G billing orders payments");
  const { startAt, stopTimestamp } = placesOf(flags);
  if (stopTimestamp !== null || typeof startAt === "object")
    throw usage("-o ..@ timestamps can't be used with -G mode", "use -C for a part of a topic");
  const countMax = messageCountMax(flags);
  const more =
    flags.o === undefined ? {} : { autoOffsetReset: startAt === "end" ? ("latest" as const) : ("earliest" as const) };
  const consumer = createConsumer(io, flags, { ...more, groupId: flags.G! });
  const leaders = new Map<string, readonly number[]>();
  const write = writerOf(flags, (topic, partition) => leaders.get(topic)?.[partition] ?? -1);
  await reading(io, consumer, async (sink, signal) => {
    // As in librdkafka, a name that begins with ^ is a regular expression.
    const patterns = topics.filter((topic) => topic.startsWith("^"));
    const names = topics
      .filter((topic) => !topic.startsWith("^"))
      .map((name) => name.replace(/[.\\+*?()[\]{}|^$]/g, "\\$&"));
    const pattern = new RegExp([...names, ...patterns.map((one) => `${one.slice(1)}.*`)].join("|"));
    consumer.subscribe(patterns.length === 0 ? topics : pattern);
    const done = new Map<string, TopicPartitionInput & { readonly offset: number }>();
    let count = 0;
    const end = new AbortController();
    const either = AbortSignal.any([signal, end.signal]);
    const watch = setInterval(() => void endWhereRead(consumer, flags, end), groupPollMs);
    try {
      for await (const batch of consumer.batches({ signal: either })) {
        const { partition, topic } = batch;
        if (flags.J === true && !leaders.has(topic))
          leaders.set(
            topic,
            (await consumer.partitionsFor(topic)).map(({ leaderId }) => leaderId),
          );
        for (const message of batch) {
          if (signal.aborted) break;
          write(sink, message, batch);
          done.set(`${topic}-${partition}`, { topic, partition, offset: message.offset + 1 });
          if (++count >= countMax) return;
        }
        await sink.flush();
      }
    } catch (error) {
      if (!either.aborted) throw error;
    } finally {
      clearInterval(watch);
      await sink.flush();
      if (done.size > 0)
        await consumer.commit([...done.values()], { signal: AbortSignal.timeout(commitMsMax) }).catch(() => {});
    }
  });
}

/** If the option `-e` is given, aborts `end` as soon as all assigned partitions have been read to their end. */
async function endWhereRead(consumer: Consumer, { e }: KcatFlags, end: AbortController): Promise<void> {
  const assigned = consumer.assignment();
  if (e !== true || assigned.length === 0 || end.signal.aborted) return;
  try {
    const ends = await consumer.endOffsets(assigned);
    const positions = await Promise.all(assigned.map((where) => consumer.position(where, { signal: end.signal })));
    if (ends.every(({ offset }, at) => positions[at]! >= offset)) end.abort();
  } catch {
    // A partition was revoked while its offsets were looked up. Ignore this: the next call of this function checks again.
  }
}
