// Creates what one run of a source task needs, such as its Kafka clients, runs the task, and closes everything again.
import { Admin, Producer } from "@blumfeld/client";
import { CrashWatch } from "@blumfeld/service/notices";
import type { SourceConnector, SourceTaskContext } from "../../api/connector.ts";
import type { SettingsOf } from "../../api/settings.ts";
import { workerConvertersOf } from "../../pipeline/index.ts";
import { sourceConnectorSettings } from "../../settings/connector-settings.ts";
import { namesGuarantee } from "../../settings/source-default.ts";
import { Closers } from "../base/closers.ts";
import type { TaskControl } from "../base/task-control.ts";
import type { TaskCounts } from "../base/task-counts.ts";
import { dropNoticeOn, taskNotices } from "../base/task-notices.ts";
import {
  isExactlyOnce,
  readSettings,
  recordErrorSettings,
  restartLimits,
  taskClient,
  type WorkerParts,
} from "../base/worker-parts.ts";
import { adminOptions, sourceProducerOptions, transactionalIdOf } from "../clients/client-settings.ts";
import { RecordErrorPolicy } from "../errors/record-error-policy.ts";
import { RecordErrors } from "../errors/record-errors.ts";
import { TaskRetrier } from "../errors/task-retrier.ts";
import { AtLeastOnce } from "./at-least-once.ts";
import { openConnectorOffsets } from "./connector-offsets.ts";
import type { DeliveryListener, SourceDelivery } from "./delivery.ts";
import { ExactlyOnce } from "./exactly-once.ts";
import { largeRecordOptions, RecordSizes } from "./record-sizes.ts";
import { SentMarks } from "./sent-marks.ts";
import { SourceTaskRun } from "./source-task-run.ts";
import { SourceTopics } from "./source-topics.ts";
import { TopicCreation } from "./topic-creation.ts";
import { type BoundaryKind, TransactionBoundary } from "./transaction-boundary.ts";

type SourceSettings = SettingsOf<typeof sourceConnectorSettings>;
type Writable<Type> = { -readonly [Name in keyof Type]: Type[Name] };

export interface SourceTaskStart {
  readonly parts: WorkerParts;
  readonly connector: SourceConnector;
  readonly counts: TaskCounts;
  readonly checkIsNewest: () => Promise<void>;
}

/** Runs a source task until it is told to end. Rejects if the task fails; the caller may then run it again. */
export async function runSourceTask(start: SourceTaskStart, control: TaskControl): Promise<void> {
  const { connector, counts, parts } = start;
  const { config, id, logger } = control;
  const settings = readSettings(sourceConnectorSettings, { name: id.connector, ...config }, parts.worker);
  const closers = new Closers(control);
  try {
    const transactionalId = hasTransactions(parts, settings)
      ? transactionalIdOf(parts.groupId, id.connector, id.task)
      : null;
    const producerOptions = sourceProducerOptions(taskClient(parts, control, "producer", id, logger), transactionalId);
    const sendsChanges = connector.capturedTables !== undefined;
    const producer = new Producer({ ...(sendsChanges && largeRecordOptions), ...producerOptions });
    closers.add(() => producer.close({ timeoutMs: 0 }));
    const offsets = await openConnectorOffsets(parts, id.connector, control, logger);
    closers.add(() => offsets.close());
    const timeoutMs = parts.settings.get("offset.flush.timeout.ms");
    const marks = sendsChanges ? new SentMarks({ control, offsets, timeoutMs }) : null;
    closers.add(() => marks?.close());
    const pipeline = await parts.pipelines.source(config, control.actor?.registryUser);
    closers.add(() => pipeline.close?.());
    const boundary = boundaryOf(settings, parts);
    // Committed records are reported only to a task that has the method `committed`. Whether it has one is known after its start.
    const listener: Writable<DeliveryListener> = {
      wantsRecords: false,
      onCommitted: () => {},
      onOffsetCommit: counts.onOffsetCommit.bind(counts),
    };
    const boards = await taskNotices(parts.notices, control);
    const crashWatch = namesGuarantee(config, parts.worker)
      ? undefined
      : new CrashWatch(boards.notices, boards.inputMarks, `task-${id.task}`);
    const delivery = deliveryOf(start, control, { producer, offsets, marks, settings, boundary, listener, crashWatch });
    closers.add(() => delivery.close());
    await delivery.open();
    counts.activeOf = () => delivery.activeCount;
    const topics = topicsOf(start, control, producer, closers);
    counts.dropNotice = dropNoticeOn(boards.notices);
    const context: SourceTaskContext = {
      connector: id.connector,
      task: id.task,
      settings: readSettings(connector.settings, config),
      config,
      logger: logger.child(id),
      ownerLogin: control.actor?.ownerLogin,
      signal: control.signal,
      ...boards,
      offsets: (partitions) => (marks ?? offsets).newest(partitions, control.signal),
      sentMark: () => marks?.inherited ?? null,
      outageMsMax: restartLimits(config, parts.worker).outageMsMax,
      destinations: {
        topicOf: (record) => (pipeline.topicOf === undefined ? record.topic : pipeline.topicOf(record)),
        isCompacted: (topic) => topics.isCompacted(topic),
        workerConverters: workerConvertersOf(config, parts.worker),
      },
      ...(transactionalId !== null && boundary.kind === "connector"
        ? { transaction: { commit: () => boundary.ask("commit"), abort: () => boundary.ask("abort") } }
        : {}),
    };
    const task = await connector.startTask(context);
    closers.add(() => task.close?.());
    if (task.report !== undefined) counts.measuresOf = () => task.report!().measures;
    counts.resyncs = task.resyncs ?? null;
    if (task.committed !== undefined) {
      listener.wantsRecords = true;
      listener.onCommitted = (records, places) => {
        for (const [index, record] of records.entries()) task.committed!(record, places[index] ?? null);
      };
    }
    const errors = errorsOf(settings, control, counts);
    const retrier = new TaskRetrier(control, settings.get("blumfeld.task.retry.timeout.ms"));
    retrier.peer = task.peer;
    closers.add(() => retrier.close());
    control.started({ reportsPolls: true });
    counts.isEndHidden = () => task.completeUpToMs === undefined || task.isEndHidden === true;
    counts.evidence.intervalMs = (task.pollIntervalMs ?? 0) + transactionMsOf(settings, parts);
    const topicBytesMax = (topic: string) => topics.bytesMax(topic);
    const sizes = new RecordSizes({ producer: producerOptions, topicBytesMax, clock: control.clock });
    const runParts = { control, task, pipeline, errors, delivery, topics, sizes, retrier, counts };
    const gathersBacklog = transactionalId !== null && config["transaction.boundary"] === undefined;
    // A transaction stores the offset together with its records.
    await new SourceTaskRun({ ...runParts, gathersBacklog, marks: transactionalId === null ? marks : null }).run();
  } finally {
    await closers.close();
  }
}

function hasTransactions(parts: WorkerParts, settings: SourceSettings): boolean {
  return isExactlyOnce(parts) || settings.get("blumfeld.exactly.once");
}

interface DeliveryParts {
  readonly producer: Producer;
  readonly offsets: Awaited<ReturnType<typeof openConnectorOffsets>>;
  readonly marks: SentMarks | null;
  readonly settings: SourceSettings;
  readonly boundary: TransactionBoundary;
  readonly listener: DeliveryListener;
  readonly crashWatch: CrashWatch | undefined;
}

function deliveryOf(
  { checkIsNewest, counts, parts }: SourceTaskStart,
  control: TaskControl,
  { boundary, crashWatch, listener, marks, offsets, producer, settings }: DeliveryParts,
): SourceDelivery {
  if (hasTransactions(parts, settings))
    return new ExactlyOnce({ control, producer, offsets, listener, boundary, checkIsNewest });
  return new AtLeastOnce({
    control,
    producer,
    offsets: marks ?? offsets,
    listener,
    flushIntervalMs: parts.settings.get("offset.flush.interval.ms"),
    flushTimeoutMs: parts.settings.get("offset.flush.timeout.ms"),
    isTolerant: settings.get("errors.tolerance") === "all",
    errorCounts: counts.errors,
    crashWatch,
  });
}

function boundaryOf(settings: SourceSettings, parts: WorkerParts): TransactionBoundary {
  const kind = settings.get("transaction.boundary").toLowerCase() as BoundaryKind;
  return new TransactionBoundary(kind, transactionMsOf(settings, parts));
}

/** For how long a transaction stays open by the settings. */
function transactionMsOf(settings: SourceSettings, parts: WorkerParts): number {
  if (settings.get("transaction.boundary").toLowerCase() === "poll") return 0;
  return settings.get("transaction.boundary.interval.ms") ?? parts.settings.get("offset.flush.interval.ms");
}

function topicsOf(
  { parts }: SourceTaskStart,
  control: TaskControl,
  producer: Producer,
  closers: Closers,
): SourceTopics {
  const { config, id, logger, signal } = control;
  let admin: Admin | null = null;
  closers.add(() => admin?.close());
  return new SourceTopics({
    creation: parts.settings.get("topic.creation.enable") ? TopicCreation.read(config) : null,
    admin: () => {
      admin ??= new Admin(adminOptions(taskClient(parts, control, "adminclient", id, logger)));
      return admin;
    },
    producer,
    signal,
    onTopicUsed: (topic) => control.onTopicUsed(topic),
  });
}

function errorsOf(settings: SourceSettings, control: TaskControl, counts: TaskCounts): RecordErrors {
  const errorSettings = recordErrorSettings(settings);
  const policy = new RecordErrorPolicy(errorSettings);
  return new RecordErrors({ settings: errorSettings, policy, control, deadLetters: null }, counts.errors);
}
