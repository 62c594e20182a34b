// Prepares one run of a persistent query on this server: its topics, its notices, and its Streams application.
import {
  type Admin,
  type ConsumerInterceptor,
  fitFailedRecords,
  type NewTopic,
  retainFailedRecords,
} from "@blumfeld/client";
import { assert, unlessAborted } from "@blumfeld/core/base";
import { removePredecessors } from "@blumfeld/service";
import { CrashWatch, ResyncWatch, resyncHeader } from "@blumfeld/service/notices";
import type { KafkaStreams } from "@blumfeld/streams";
import { errorText, refusal } from "../../base/errors.ts";
import type { PersistentQuery, Rebuild } from "../../catalog/catalog.ts";
import type { Source } from "../../catalog/source.ts";
import { environmentOf, runnablePlanOf } from "../../engine/index.ts";
import type { RunnablePlan, StoredTable } from "../../plan/index.ts";
import { applicationIdOf, stagingSuffix, stagingTopicOf } from "../base/names.ts";
import { declareSource } from "../users/declared-tables.ts";
import { topicsOf } from "../users/permissions.ts";
import { topicExists } from "../users/user-cluster.ts";
import { InputWatch, repartitionFlag } from "./input-watch.ts";
import type { ServerParts } from "./parts.ts";
import { PendingNotices } from "./pending-notices.ts";
import { PlacementWatch } from "./placement-watch.ts";
import { placeText, type QueryReport } from "./query-report.ts";
import { RecordFailures } from "./record-failures.ts";
import { topicLimitsOf } from "./topic-limits.ts";

/** One run of a persistent query on this server. Each restart makes a new one. */
export interface QueryInstance {
  readonly query: PersistentQuery;
  readonly application: KafkaStreams;
  readonly table: StoredTable | null;
  readonly inputs: InputWatch;
  readonly failures: RecordFailures;
  /** Null unless the query is at least once without its user's asking. */
  readonly crashWatch: CrashWatch | null;
}

export interface QueryStart {
  readonly query: PersistentQuery;
  readonly folder: string;
  readonly report: QueryReport;
  /** Set while the query is being rebuilt beside the old one. */
  readonly building: Rebuild | undefined;
  readonly skips: readonly string[];
}

const exactlyOnce = { processingGuarantee: "exactly_once_v2", isolationLevel: "read_committed" } as const;

/** The command that rebuilds a query. Only those of CREATE … AS SELECT have one. */
export function rebuildCommandOf({ id, sink, statement }: PersistentQuery): string | undefined {
  return sink === null || /^INSERT\b/i.test(statement) ? undefined : `blum ksql rebuild ${id}`;
}

/**
 * Plans a query, prepares its topics, and makes its Streams application. The caller starts the application. `building`
 * is set while the query is being rebuilt, that is, reads its input again beside the old query that it is to replace.
 * If that rebuild is "staged", the results go to a staging topic until it has caught up, and a suffix of the client id
 * shows that to the other servers.
 */
export async function startQuery(parts: ServerParts, start: QueryStart, signal: AbortSignal): Promise<QueryInstance> {
  const { applications, clientId, context, functions, serviceClients, serviceId } = parts;
  const { building, folder, query, report, skips } = start;
  const isStaged = building?.isStaged === true;
  const user = context.owners.userOf(query.owner ?? null);
  const applicationId = applicationIdOf(serviceId, query.id);
  const { settings } = environmentOf(query, functions);
  const plan = runnablePlanOf(query, functions, isStaged ? stagingTopicOf(applicationId) : undefined);
  const { inputs, limits, notices } = await unlessAborted(prepareRun(parts, start, plan), signal);
  const sources = query.sources.map((name) => query.inputs.sources.get(name)!);
  const failures = new RecordFailures({ queryId: query.id, sources, settings, report, notices, skips });
  const watch = placementWatchOf(start, plan, inputs, notices);
  const guarantee = applications.guaranteeOf(query, settings);
  const reason = guarantee.level === "at-least-once" && building === undefined ? guarantee.reason : undefined;
  const crashWatch =
    reason === undefined ? null : await unlessAborted(watchCrashes(parts, folder, inputs, reason), signal);
  const application = await applications.create({
    kind: "persistent",
    applicationId,
    folder,
    user,
    settings,
    sources,
    startOffsets: inputs.startOffsets,
    readsCommitted: query.readsCommitted === true,
    guarantee,
    report,
    onGap: inputs.onGap,
    limits,
    interceptors: [resyncWatchOf(sources, notices), ...(watch.isNeeded ? [watch] : [])],
    own: {
      ...failures.handlersWith(serviceClients.registryOf(user)),
      // A rebuild runs with exactly-once, so that a crash cannot make it count or write records twice.
      ...(building !== undefined && exactlyOnce),
      // The server declares its tables itself, with their columns.
      declaresTables: false,
      async beforeCommit() {
        await notices.store();
        await parts.notices.storeDrops?.(query.id);
      },
      deadLetterTopic: settings.get("blumfeld.ksql.dead.letter.topic") || undefined,
      clientId: isStaged ? clientId + stagingSuffix : clientId,
    },
    topology: (run) => plan.topology(run),
  });
  return { query, application, table: plan.table, inputs, failures, crashWatch };
}

/** Raises a notice if this server's previous run of the query did not end cleanly, and may have left results behind. */
async function watchCrashes(parts: ServerParts, folder: string, inputs: InputWatch, reason: string) {
  const store = await parts.notices.current();
  const watch = new CrashWatch(store.boardOf(folder), store.marksOf(folder), parts.clientId);
  if (watch.isAhead && (await inputs.hasUncommittedInput())) await watch.onStart(reason);
  watch.onResults();
  return watch;
}

/**
 * Does what must come before a query's application is made: checks the owner's permissions, removes an earlier
 * process's members from the group, and compares the topics with those of the previous run. It creates the dead letter
 * topic and, for a table that is being rebuilt, the staging topic that gets its results meanwhile.
 *
 * Returns the watch over the input topics, the topics' limits for records, and the buffer for the query's notices
 * (stored warnings).
 */
async function prepareRun(
  parts: ServerParts,
  { building, folder, query }: QueryStart,
  { placements, table }: RunnablePlan,
) {
  const { applications, clientId, context, functions, permissions, serviceId } = parts;
  const user = context.owners.userOf(query.owner ?? null);
  const groupId = applicationIdOf(serviceId, query.id);
  const { settings } = environmentOf(query, functions);
  await permissions.requireQuery(user, query);
  const isPredecessor = (id: string) => id === clientId || id === clientId + stagingSuffix;
  await removePredecessors(context.admin, groupId, isPredecessor).catch((err: unknown) =>
    context.logger.debug({ err }, "members of an earlier process stay in the group until their sessions end"),
  );
  const store = await parts.notices.current();
  const topics = [...new Set(topicsOf(query, query.sources))];
  const [sinkTopic] = topicsOf(query, query.sink === null ? [] : [query.sink]);
  const inputs = new InputWatch({
    context,
    store,
    folder,
    admin: async () => user.admin(),
    groupId,
    topics,
    keyedTopics: placements.flatMap((placement) => placement.topics),
    hasState: table !== null || query.sources.length > 1,
    sinkTopic,
    repair: rebuildCommandOf(query),
    startOffsets: query.startOffsets,
  });
  await inputs.compare();
  const admin = await user.admin();
  const tuning = applications.tuningOf(settings);
  const limits = await topicLimitsOf(admin, sinkTopic ?? topics[0]!, tuning);
  const { replicationFactor } = tuning;
  const deadLetterTopic = settings.get("blumfeld.ksql.dead.letter.topic");
  if (deadLetterTopic) {
    const failed = { sources: topics, logger: context.logger };
    const topic = await fitFailedRecords(admin, { ...failed, topic: { name: deadLetterTopic, replicationFactor } });
    await retainFailedRecords(admin, { ...failed, topic });
    await ensureTopic(admin, topic);
  }
  if (building?.isStaged === true) {
    assert(sinkTopic !== undefined, "a query that is rebuilt has a sink");
    const partitions = inputs.partitionCountOf(sinkTopic);
    const configs = { "cleanup.policy": "compact" };
    await ensureTopic(admin, { name: stagingTopicOf(groupId), partitions, replicationFactor, configs });
  } else if (query.sink !== null)
    await declareSource(admin, query.inputs.sources.get(query.sink)!, context.logger, inputs.isSinkRecreated);
  return { inputs, limits, notices: new PendingNotices(store.boardOf(folder)) };
}

async function ensureTopic(admin: Admin, topic: NewTopic): Promise<void> {
  if (await topicExists(admin, topic.name)) return;
  const { error } = (await admin.createTopics([topic]))[0]!;
  if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS")
    throw refusal(`The topic ${topic.name} does not exist, and the query cannot create it: ${errorText(error)}`);
}

/**
 * Returns the watch that raises a notice if the producers of a source put keys into other partitions than the query
 * needs.
 */
function placementWatchOf(
  { query, report }: QueryStart,
  { placements }: RunnablePlan,
  inputs: InputWatch,
  notices: PendingNotices,
): PlacementWatch {
  const rebuild = rebuildCommandOf(query);
  const repair = rebuild && `${rebuild} ${repartitionFlag}`;
  return new PlacementWatch(placements, inputs.partitionCountOf, (topic, record) => {
    const text =
      `Results are wrong: equal keys are in different partitions, because a producer of the topic ${topic} does not ` +
      "place keys as Java's clients do. librdkafka needs partitioner=murmur2_random for that. " +
      "A query that is made with blumfeld.ksql.repartition=true is right wherever the keys are.";
    report.count("key in the wrong partition", text, placeText(record));
    notices.add({ subject: `keys:${topic}`, kind: "missing", text, repair });
  });
}

/** Returns the watch that raises a notice if a resync repeats the rows of a stream. A table replaces its rows. */
function resyncWatchOf(sources: readonly Source[], notices: PendingNotices): ConsumerInterceptor {
  const topics = new Set(sources.filter(({ type }) => type === "STREAM").map(({ topic }) => topic));
  const watch = new ResyncWatch();
  return {
    onMessage(message): undefined {
      if (message.headerCount === 0 || !topics.has(message.topic)) return;
      const notice = watch.noticeOf(message, message.header(resyncHeader));
      if (notice !== null) notices.add(notice);
    },
  };
}
