// Creates what one run of a sink task needs, such as its Kafka clients, runs the task, and closes everything again.

import { Admin, Consumer, Producer, retainFailedRecords, type Subscription } from "@blumfeld/client";
import { javaRegExp } from "@blumfeld/core/java";
import { offsetsRetentionMs } from "@blumfeld/core/model";
import { problem, SettingsRefused } from "@blumfeld/core/settings";
import { isBesideBroker, removePredecessors } from "@blumfeld/service";
import { ConsumerWatch, CrashWatch } from "@blumfeld/service/notices";
import type { SinkConnector, SinkTaskContext } from "../../api/connector.ts";
import type { SettingsOf } from "../../api/settings.ts";
import { sinkConnectorSettings } from "../../settings/connector-settings.ts";
import { Closers } from "../base/closers.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { TaskCounts } from "../base/task-counts.ts";
import { dropNoticeOn, taskNotices } from "../base/task-notices.ts";
import { readSettings, recordErrorSettings, taskClient, type WorkerParts } from "../base/worker-parts.ts";
import {
  adminOptions,
  deadLetterProducerOptions,
  sinkConsumerOptions,
  sinkGroupId,
} from "../clients/client-settings.ts";
import { DeadLetters, ensureDeadLetterTopic } from "../errors/dead-letters.ts";
import { RecordErrorPolicy } from "../errors/record-error-policy.ts";
import { RecordErrors } from "../errors/record-errors.ts";
import { TaskRetrier } from "../errors/task-retrier.ts";
import { SinkTaskRun } from "./sink-task-run.ts";
import { sinkWorker } from "./sink-worker.ts";

type SinkSettings = SettingsOf<typeof sinkConnectorSettings>;

export interface SinkTaskStart {
  readonly parts: WorkerParts;
  readonly connector: SinkConnector;
  readonly counts: TaskCounts;
}

/** Runs a sink task until it is told to end. Rejects if the task fails; the caller may then run it again. */
export async function runSinkTask(start: SinkTaskStart, control: TaskControl): Promise<void> {
  const { connector, counts, parts } = start;
  const { config, id, logger } = control;
  const settings = readSettings(sinkConnectorSettings, { name: id.connector, ...config }, parts.worker);
  const closers = new Closers(control);
  try {
    const pipeline = await parts.pipelines.sink(config, connector, control.actor?.registryUser);
    closers.add(() => pipeline.close?.());
    const deadLetters = await deadLettersOf(settings, start, control, closers);
    const client = taskClient(parts, control, "consumer", id, logger);
    const groupId = sinkGroupId(id.connector, config);
    if (isBesideBroker(parts.cluster)) {
      // A task runs only once. So a member with its client id is from a killed worker, and would keep its partitions.
      await using admin = new Admin(control.actor?.cluster ?? parts.cluster);
      await removePredecessors(admin, groupId, (clientId) => clientId === client.clientId).catch((err: unknown) =>
        logger.info({ ...id, err }, "a member that a killed worker has left in the group stays until its session ends"),
      );
    }
    const own = readSettings(connector.settings, config);
    const { inputMarks, notices } = await taskNotices(parts.notices, control);
    counts.dropNotice = deadLetters === null ? dropNoticeOn(notices) : null;
    const watch = new ConsumerWatch(
      notices,
      inputMarks,
      () => control.clock.monotonicMs(),
      () => control.clock.wallMs(),
    );
    const defaults = { isolationLevel: "read_committed", ...connector.consumerDefaults?.(own) } as const;
    const options = { ...defaults, ...sinkConsumerOptions(client, groupId) };
    const consumer = new Consumer({ ...options, onGap: watch.onGap, onCopy: watch.onCopy });
    closers.add(() => consumer.close());
    const retrier = new TaskRetrier(control, settings.get("blumfeld.task.retry.timeout.ms"));
    closers.add(() => retrier.close());
    const acceptsRepeats = config["blumfeld.exactly.once"]?.trim().toLowerCase() === "false";
    const isWatched = connector.ignoresRepeats?.(config) === false && !acceptsRepeats;
    const crashWatch = isWatched ? new CrashWatch(notices, inputMarks, `task-${id.task}`) : undefined;
    await crashWatch?.onStart(
      "Let the sink upsert by a key if it can, or set blumfeld.exactly.once=false to accept repeats.",
    );
    const run = new SinkTaskRun({
      crashWatch,
      control,
      consumer,
      watch,
      async offsetsRetentionMs() {
        await using admin = new Admin(parts.cluster);
        return await offsetsRetentionMs(admin);
      },
      subscription: subscriptionOf(settings),
      pipeline,
      errors: errorsOf(settings, control, counts, deadLetters),
      retrier,
      counts,
      commitIntervalMs: parts.settings.get("offset.flush.interval.ms"),
    });
    // Whether the task may report records that it cannot write. As in Kafka Connect, this needs a dead letter queue or a log: otherwise a report would be lost.
    const takesReports = deadLetters !== null || settings.get("errors.log.enable");
    const context: SinkTaskContext = {
      connector: id.connector,
      task: id.task,
      settings: own,
      config,
      logger: logger.child(id),
      ownerLogin: control.actor?.ownerLogin,
      signal: control.signal,
      notices,
      assignment: () => run.assignment(),
      seek: (partition, offset) => run.seek(partition, offset),
      pause: (partitions) => run.pause(partitions),
      resume: (partitions) => run.resume(partitions),
      requestCommit: () => run.requestCommit(),
      report: takesReports ? (record, error) => run.report(record, error) : null,
      worker: sinkWorker(parts, control, { consumer, run, watch }, closers),
    };
    const task = await connector.startTask(context);
    closers.add(() => task.stop?.());
    retrier.peer = task.peer;
    control.started();
    await run.run(task);
  } finally {
    await closers.close();
  }
}

/** The topics that a sink connector reads. Throws SettingsRefused unless the configuration names them in exactly one way: by `topics` or by `topics.regex`. */
export function subscriptionOf(settings: SinkSettings): Subscription {
  const topics = settings.get("topics");
  const pattern = settings.get("topics.regex");
  const isBoth = topics.length > 0 && pattern !== "";
  if (isBoth || (topics.length === 0 && pattern === "")) {
    const complaint = isBoth ? "is set beside topics.regex" : "is not set";
    throw new SettingsRefused([
      problem("topics", isBoth ? topics.join(",") : null, complaint, "set either topics or topics.regex"),
    ]);
  }
  return pattern === "" ? topics : javaRegExp(pattern, { isWhole: true });
}

async function deadLettersOf(
  settings: SinkSettings,
  { counts, parts }: SinkTaskStart,
  control: TaskControl,
  closers: Closers,
): Promise<DeadLetters | null> {
  const { config, id, logger, secrets } = control;
  const topic = settings.get("errors.deadletterqueue.topic.name");
  if (topic === "") return null;
  const newAdmin = () => new Admin(adminOptions(taskClient(parts, control, "adminclient", id, logger)));
  await using admin = newAdmin();
  const factor = "errors.deadletterqueue.topic.replication.factor";
  const subscription = subscriptionOf(settings);
  const sources =
    subscription instanceof RegExp
      ? (await admin.listTopics()).map(({ name }) => name).filter((name) => subscription.test(name))
      : settings.get("topics");
  await ensureDeadLetterTopic(admin, topic, settings.get(factor), config[factor] !== undefined, { sources, logger });
  const producer = new Producer(deadLetterProducerOptions(taskClient(parts, control, "dlq-producer", id, logger)));
  closers.add(() => producer.close({ timeoutMs: 0 }));
  const hasContextHeaders = settings.get("errors.deadletterqueue.context.headers.enable");
  // A source may be created after the task has started, whether a pattern selects it or a list.
  const retain = async (source: string): Promise<void> => {
    await using later = newAdmin();
    await retainFailedRecords(later, { topic: { name: topic }, sources: [source], logger });
  };
  return new DeadLetters({ id, topic, hasContextHeaders, producer, retain, hide: secrets.hide }, counts.errors);
}

function errorsOf(
  settings: SinkSettings,
  control: TaskControl,
  counts: TaskCounts,
  deadLetters: DeadLetters | null,
): RecordErrors {
  const errorSettings = recordErrorSettings(settings);
  const policy = new RecordErrorPolicy(errorSettings);
  return new RecordErrors({ settings: errorSettings, policy, control, deadLetters }, counts.errors);
}
