// The loop of `kafka-console-consumer` and `kafka-console-share-consumer`: writes records to standard output. Ends when --max-messages records are written,
// when no record arrives within --timeout-ms, or when the user stops the tool.
import type { Message } from "@blumfeld/client";
import { collect, parseWhole } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { OutputSink } from "@blumfeld/terminal/records/streams";
import type { Command } from "commander";
import { type KafkaToolFlags, withOlderName } from "../base/kafka-tool.ts";
import { propertiesWithFile } from "./client-properties.ts";
import type { MessageFormatter } from "./console-formatter.ts";
import { messageFormatterOf } from "./message-formatters.ts";

/** Without --timeout-ms, a single poll waits at most this long for records. */
const pollMsMax = 60_000;

export interface OutputFlags extends KafkaToolFlags {
  readonly maxMessages?: string;
  readonly timeoutMs?: string;
  readonly formatter: string;
  readonly formatterConfig?: string;
  readonly formatterProperty: readonly string[];
  readonly keyDeserializer?: string;
  readonly valueDeserializer?: string;
  readonly enableSystestEvents?: boolean;
}

export function withOutput(command: Command, formatter = "DefaultMessageFormatter"): Command {
  command
    .option("--max-messages <count>", "the number of messages after which the command ends; -1: it does not end")
    .option("--timeout-ms <ms>", "end if no message arrives for this many milliseconds")
    .option("--formatter <class>", "Kafka's class that formats the messages", formatter)
    .option("--formatter-config <file>", "a file with properties of the formatter; --formatter-property overrides them")
    .option(
      "--formatter-property <name=value>",
      "a property of the formatter, such as print.key=true; may be repeated",
      collect,
      [],
    )
    .option("--key-deserializer <class>", "the deserializer of keys, such as LongDeserializer")
    .option("--value-deserializer <class>", "the deserializer of values")
    .option("--enable-systest-events", "print shutdown_complete at the end");
  return withOlderName(command, "--formatter-property", "--property");
}

export interface RecordSource<Read extends Message> {
  readonly begin: () => void | Promise<void>;
  readonly poll: (timeoutMs: number, options: { readonly signal: AbortSignal }) => Promise<readonly Read[]>;
  /**
   * Called after each poll. `written`: the messages that were written. `spare`: those that were read but not written, for example because of --max-messages.
   */
  readonly onWritten: (written: readonly Read[], spare: readonly Read[]) => void | Promise<void>;
  /**
   * Called for a message that the formatter cannot read. The tool then continues with the next message. Without this function the tool ends at such a message.
   */
  readonly onRefused?: (message: Read) => void;
  readonly close: () => Promise<void>;
}

/** Writes the records of the source that `open` returns. Calls `open` only after it has checked the options. */
export async function writeRecords<Read extends Message>(
  io: CliIo,
  flags: OutputFlags,
  open: () => RecordSource<Read> | Promise<RecordSource<Read>>,
): Promise<void> {
  const properties = propertiesWithFile(flags.formatterConfig, flags.formatterProperty);
  if (flags.keyDeserializer !== undefined) properties["key.deserializer"] = flags.keyDeserializer;
  if (flags.valueDeserializer !== undefined) properties["value.deserializer"] = flags.valueDeserializer;
  const formatter = await messageFormatterOf(io, flags, flags.formatter, properties);
  const countMax =
    flags.maxMessages === undefined || flags.maxMessages === "-1"
      ? Number.POSITIVE_INFINITY
      : parseWhole("--max-messages", flags.maxMessages, 0);
  const timeoutMs = flags.timeoutMs === undefined ? null : parseWhole("--timeout-ms", flags.timeoutMs, 1);
  const source = await open();
  const stop = new AbortController();
  const stopListening = io.onStopSignal(() => stop.abort());
  const sink = new OutputSink(io);
  let count = 0;
  try {
    await source.begin();
    while (count < countMax && !stop.signal.aborted) {
      const messages = await source.poll(timeoutMs ?? pollMsMax, { signal: stop.signal });
      if (messages.length === 0 && timeoutMs !== null) break;
      const wanted = messages.slice(0, countMax - count);
      const { doneCount, failure, written } = await writeEach(io, sink, formatter, wanted, source.onRefused);
      await sink.flush();
      count += doneCount;
      await source.onWritten(written, messages.slice(doneCount));
      if (failure !== null) throw failure;
    }
  } catch (error) {
    if (!stop.signal.aborted) throw error;
  } finally {
    await sink.flush();
    await source.close();
    stopListening();
    io.error(`Processed a total of ${count} messages\n`);
  }
  if (flags.enableSystestEvents === true) io.out("shutdown_complete\n");
}

/** Writes the messages in order. If the formatter refuses one, stops before it, or continues after it if `onRefused` is given. */
async function writeEach<Read extends Message>(
  io: CliIo,
  sink: OutputSink,
  formatter: MessageFormatter,
  messages: readonly Read[],
  onRefused: ((message: Read) => void) | undefined,
): Promise<{ readonly written: Read[]; readonly doneCount: number; readonly failure: CliFailure | null }> {
  const written: Read[] = [];
  for (const [at, message] of messages.entries()) {
    try {
      const writing = formatter.write(sink, message);
      if (writing !== undefined) await writing;
      written.push(message);
    } catch (error) {
      const failure = refusalOf(message, error as Error);
      // A Schema Registry that is unavailable says nothing about the message, so the message must not be skipped.
      if (onRefused === undefined || (error as { isOutage?: boolean }).isOutage === true)
        return { written, doneCount: at, failure };
      io.error(`${failure.message}\n`);
      onRefused(message);
    }
  }
  return { written, doneCount: messages.length, failure: null };
}

function refusalOf({ offset, partition, topic }: Message, { message }: Error): CliFailure {
  return new CliFailure(
    `${topic}-${partition} at offset ${offset} cannot be written: ${message}`,
    "choose the formatter and deserializers that match this topic; --help shows how to skip such messages",
  );
}
