// Receives signals from a Kafka topic and from a file, which `signal.enabled.channels` can name besides the signal table.

import { readFile, writeFile } from "node:fs/promises";
import { Consumer, consumerOptionsFromProperties, settingsFor } from "@blumfeld/client";
import { type Config, type OwnerLogin, RetriableError } from "@blumfeld/connect";
import { type Logger, sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";

/** A signal as it arrives, before it is checked. `data` is a JSON object as text, or null. */
export interface SignalRow {
  readonly id: string;
  readonly type: string;
  readonly data: string | null;
}

export interface SignalChannelsOptions {
  readonly config: Config;
  readonly logger: Logger;
  readonly ownerLogin?: OwnerLogin | undefined;
  /** Called for each signal. The next one waits until the promise resolves. */
  readonly onSignal: (row: SignalRow) => Promise<void>;
  /** Called if the topic or the file can no longer be read. */
  readonly fail: (error: unknown) => void;
}

export function openSignalChannels(options: SignalChannelsOptions): { close(): Promise<void> } {
  const names = (options.config["signal.enabled.channels"] ?? "").split(",").map((name) => name.trim());
  const stop = new AbortController();
  const follow = (work: Promise<void>): Promise<void> =>
    work.catch((error: unknown) => {
      if (!stop.signal.aborted) options.fail(error);
    });
  const running = [
    ...(names.includes("kafka") ? [follow(followTopic(options, stop.signal))] : []),
    ...(names.includes("file") ? [follow(followFile(options, stop.signal))] : []),
  ];
  return {
    async close() {
      stop.abort();
      await Promise.all(running);
    },
  };
}

/**
 * The settings of the consumer for the signal topic. Once its group has stored an offset, the connector also finds signals that were written while it was not
 * running.
 */
function consumerSettings(config: Config): Map<string, string> {
  const settings = new Map([
    ["bootstrap.servers", config["signal.kafka.bootstrap.servers"] ?? ""],
    ["group.id", config["signal.kafka.groupId"] ?? "kafka-signal"],
    ["auto.offset.reset", "latest"],
  ]);
  const start = "signal.consumer.";
  for (const [name, value] of Object.entries(config))
    if (name.startsWith(start)) settings.set(name.slice(start.length), value);
  return new Map(settingsFor("consumer", settings).settings);
}

async function followTopic(
  { config, logger, onSignal, ownerLogin }: SignalChannelsOptions,
  signal: AbortSignal,
): Promise<void> {
  const prefix = config["topic.prefix"] ?? "";
  const topic = config["signal.kafka.topic"] ?? `${prefix}-signal`;
  const settings = consumerSettings(config);
  const { options } = consumerOptionsFromProperties(settings);
  await using consumer = new Consumer({ clientId: `${prefix}-signals`, logger, ...options, ...ownerLogin?.(settings) });
  consumer.assign([{ topic, partition: 0 }]);
  try {
    for await (const message of consumer.messages({ signal })) {
      if (message.keyText() !== prefix) continue;
      const id = `${topic}-${message.offset}`;
      const row = rowOf(message.valueText() ?? "", id);
      if (row === null) logger.warn({ signal: id }, "a signal is not a JSON object with a type, and is skipped");
      else await onSignal(row);
    }
  } catch (error) {
    if (signal.aborted) return;
    throw new RetriableError(`cannot read the signals in the topic ${topic}: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

async function followFile({ config, logger, onSignal }: SignalChannelsOptions, signal: AbortSignal): Promise<void> {
  const file = config["signal.file"] ?? "file-signals.txt";
  while (!signal.aborted) {
    const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return "";
      throw error;
    });
    if (text.trim() !== "") {
      await writeFile(file, "");
      for (const [index, line] of text
        .replace(/^\uFEFF/, "")
        .split(/\r?\n/)
        .entries()) {
        if (line.trim() === "") continue;
        const row = rowOf(line, `${file}:${index + 1}`);
        if (row === null)
          logger.warn({ file, line: index + 1 }, "a signal is not a JSON object with a type, and is skipped");
        else await onSignal(row);
      }
    }
    await sleep(systemTimers, Number(config["signal.poll.interval.ms"] ?? 5000), signal);
  }
}

/** Reads a signal such as `{"id":…,"type":…,"data":{…}}`. `id` is used if the text has none. Returns null for a text that is no signal. */
function rowOf(text: string, id: string): SignalRow | null {
  try {
    const { data = null, type, ...rest } = JSON.parse(text) as Record<string, unknown>;
    if (typeof type !== "string") return null;
    return { id: String(rest.id ?? id), type, data: typeof data === "string" ? data : JSON.stringify(data) };
  } catch {
    return null;
  }
}
