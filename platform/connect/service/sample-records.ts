// Records on which a configuration can be tried before a connector is created: what a source reads first, or what is first in a sink's topics. Nothing is
// written.
import { Admin, type ClientOptions, Consumer, type Message } from "@blumfeld/client";
import { type Logger, sleep, sum } from "@blumfeld/core/base";
import { javaRegExp } from "@blumfeld/core/java";
import { systemTimers } from "@blumfeld/host/process";
import type { Config, OwnerLogin, SourceConnector, SourceTask } from "../api/connector.ts";
import type { SourceRecord } from "../api/record.ts";
import { waitingText } from "../client/waiting.ts";
import { readSettings } from "../runtime/base/worker-parts.ts";
import { sinkConnectorSettings } from "../settings/connector-settings.ts";

const samplesMax = 10;
/** A trial holds each value several times, and the worker's other connectors share its memory. */
const sampleValuesMax = 300_000;
/** How long a source that has nothing to read is asked for new records. */
const quietMsMax = 10_000;
/** How long a source may take for its first record while it is still connecting or reading. */
const readingMsMax = 60_000;
const readingCheckMs = 1000;
/** How long a source that has returned fewer than `samplesMax` records is asked for more. */
const moreMsMax = 1000;
/** The wait after a poll without records. A source that returns immediately would otherwise keep the whole worker busy. */
const emptyPollMs = 20;

/** Runs a source connector with one task until it has read a few records. The placeholders in `given` must have been replaced by their values. */
export async function sourceSamples(
  connector: SourceConnector,
  given: Config,
  logger: Logger,
  ownerLogin?: OwnerLogin,
): Promise<readonly SourceRecord[]> {
  const config = { ...given, ...connector.dryRunSettings };
  const common = { connector: config.name ?? "sample", logger, ownerLogin, isDryRun: true };
  const failures: unknown[] = [];
  const ending = new AbortController();
  const started = await connector.start({
    ...common,
    config,
    settings: readSettings(connector.settings, config),
    requestTaskReconfiguration: () => {},
    fail(error) {
      failures.push(error);
      ending.abort();
    },
  });
  try {
    const [taskConfig] = await started.taskConfigs(1);
    if (taskConfig === undefined) return [];
    const whole = { ...config, ...taskConfig };
    const task = await connector.startTask({
      ...common,
      task: 0,
      config: whole,
      settings: readSettings(connector.settings, whole),
      signal: ending.signal,
      offsets: async (partitions) => partitions.map(() => null),
    });
    const records = await firstRecords(task, ending);
    if (failures.length > 0) throw failures[0];
    return records;
  } finally {
    await started.close?.();
  }
}

/** Counts a value and all that are nested in it. */
function valuesIn(value: unknown): number {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return 1;
  return 1 + sum(value instanceof Map ? [...value].flat() : Object.values(value), valuesIn);
}

/** Whether the task can tell when it has read everything, and has not said so yet. */
const isStillReading = (task: SourceTask): boolean => task.completeUpToMs?.() === null;

/** Polls the task for a while, and closes it. `ending` aborts the task's signal. */
async function firstRecords(task: SourceTask, ending: AbortController): Promise<readonly SourceRecord[]> {
  const endAfter = (ms: number) => systemTimers.after(ms, () => ending.abort());
  let problem: string | null = null;
  // An empty result means that the other system has no records, so a source that is only slow must not get one.
  const endUnlessReading = (waitedMs: number): void => {
    if (!isReading) return ending.abort();
    if (waitedMs < readingMsMax && notice?.startsWith(waitingText) !== true)
      return void timers.push(systemTimers.after(readingCheckMs, () => endUnlessReading(waitedMs + readingCheckMs)));
    const reason = notice ?? "The other system is slow or does not respond, so try again";
    problem = `the source has read no record within ${waitedMs / 1000} s. ${reason}`;
    ending.abort();
  };
  const timers = [systemTimers.after(quietMsMax, () => endUnlessReading(quietMsMax))];
  let isReading = task.completeUpToMs !== undefined;
  let notice: string | null = null;
  const records: SourceRecord[] = [];
  let valueCount = 0;
  try {
    while (records.length < samplesMax && !ending.signal.aborted) {
      const polled = (await task.poll()).filter(({ isOffsetOnly }) => isOffsetOnly !== true);
      isReading = isStillReading(task);
      notice = task.report?.().notice ?? null;
      if (polled.length === 0) await sleep(systemTimers, emptyPollMs, ending.signal);
      else timers.push(endAfter(moreMsMax));
      for (const record of polled.slice(0, samplesMax - records.length)) {
        valueCount += valuesIn(record.key) + valuesIn(record.value);
        if (valueCount <= sampleValuesMax) records.push(record);
        else if (records.length > 0) return records;
        else
          throw new Error(
            `the first record has ${valueCount} values, and a trial shows at most ${sampleValuesMax}; ` +
              "try smaller records, or create the connector without a trial",
          );
      }
    }
    if (records.length === 0 && problem !== null) throw new Error(problem);
    return records;
  } finally {
    for (const timer of timers) timer.cancel();
    ending.abort();
    await task.close?.();
  }
}

/** Reads the first messages of a sink connector's topics, from any of their partitions. Topics that do not exist yet are left out. */
export async function sinkSamples(config: Config, cluster: ClientOptions): Promise<readonly Message[]> {
  const settings = readSettings(sinkConnectorSettings, config);
  const named = settings.get("topics");
  const pattern = settings.get("topics.regex");
  const regex = pattern === "" ? null : javaRegExp(pattern, { isWhole: true });
  await using admin = new Admin(cluster);
  const topics = (await admin.listTopics())
    .map(({ name }) => name)
    .filter((name) => regex?.test(name) ?? named.includes(name));
  if (topics.length === 0) return [];
  await using consumer = new Consumer(cluster);
  await consumer.assignTopics(topics, "beginning");
  const messages: Message[] = [];
  for await (const message of consumer.messages({ until: "end" })) if (messages.push(message) === samplesMax) break;
  return messages;
}
