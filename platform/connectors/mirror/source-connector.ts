// MirrorSourceConnector: copies the records of topics from one cluster to another. The connector watches the topics; its tasks copy.
import { type ConnectorContext, defineSource, type StartedConnector, type TopicPartition } from "@blumfeld/connect";
import { housekeepingInterval } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import { partitionsText, spread } from "./assignment.ts";
import { choiceFrom, offsetSyncsPlace } from "./choice.ts";
import { isMirrored } from "./chosen-topics.ts";
import { adminOf, readsCommitted } from "./clients.ts";
import { ensureCompactedTopic } from "./compacted-topic.ts";
import { nameFilter } from "./name-filter.ts";
import { RepeatedJobs } from "./repeated-jobs.ts";
import { mirrorProblems, sourceSettings } from "./settings.ts";
import { checkSourceOffsets } from "./source-offsets.ts";
import { assignedPartitions, MirrorSourceTask } from "./source-task.ts";
import { TargetTopics } from "./target-topics.ts";

export const mirrorSource = defineSource({
  kind: "source",
  name: "MirrorSourceConnector",
  otherNames: ["org.apache.kafka.connect.mirror.MirrorSourceConnector"],
  version: "4.3.1",
  settings: sourceSettings,
  validate: (settings, config) => mirrorProblems(settings, config),
  start(context) {
    if (!context.settings.get("enabled")) return { taskConfigs: () => [] };
    return context.isDryRun === true ? findTopics(context) : watchTopics(context);
  },
  dryRunSettings: { "emit.offset-syncs.enabled": "false" },
  startTask: (context) => new MirrorSourceTask(context),
  // Exactly-once delivery needs a consumer that leaves out the records of aborted transactions. Otherwise these would be copied as valid ones.
  exactlyOnceSupport: (settings) => readsCommitted(Object.fromEntries(settings.givenTexts())),
  checkOffsets: checkSourceOffsets,
});

/** For a dry run: gives all partitions that would be mirrored to one task, and creates no topic at the target. */
async function findTopics(context: ConnectorContext<typeof sourceSettings>): Promise<StartedConnector> {
  const choice = choiceFrom(context.settings, false);
  await using source = adminOf(context, "source");
  const found = (await source.listTopics())
    .filter(({ name }) => isMirrored(choice, name))
    .flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
    );
  return { taskConfigs: () => (found.length === 0 ? [] : [{ [assignedPartitions]: partitionsText(found) }]) };
}

async function watchTopics(context: ConnectorContext<typeof sourceSettings>): Promise<StartedConnector> {
  const { logger, requestTaskReconfiguration, settings } = context;
  const source = adminOf(context, "source");
  const target = adminOf(context, "target");
  const jobs = new RepeatedJobs(logger);
  const close = async (): Promise<void> => {
    const ended = jobs.close();
    // One of the repeated jobs may still be waiting for a broker's response. Closing the clients ends this wait, so close them before waiting for the jobs.
    await Promise.all([source.close(), target.close()]);
    await ended;
  };
  const topics = new TargetTopics({
    source,
    target,
    choice: choiceFrom(settings, settings.get("heartbeats.replication.enabled")),
    copies: settings.get("replication.factor"),
    isSettingCopied: nameFilter([".*"], settings.get("config.properties.exclude")),
    logger,
  });
  let partitions: readonly TopicPartition[];
  try {
    if (settings.get("emit.offset-syncs.enabled")) {
      const { cluster, topic } = offsetSyncsPlace(settings);
      const copiesSetting = "offset-syncs.topic.replication.factor";
      await ensureCompactedTopic(
        cluster === "source" ? source : target,
        topic,
        settings.get(copiesSetting),
        copiesSetting,
      );
    }
    partitions = await topics.follow();
  } catch (error) {
    await close();
    throw error;
  }
  if (settings.get("refresh.topics.enabled"))
    jobs.every(
      housekeepingInterval(systemTimers, settings, "refresh.topics.interval.seconds"),
      "the topics were not compared",
      async () => {
        const before = partitionsText(partitions);
        partitions = await topics.follow();
        if (partitionsText(partitions) !== before) requestTaskReconfiguration();
      },
    );
  if (settings.get("sync.topic.configs.enabled")) {
    const seconds = housekeepingInterval(systemTimers, settings, "sync.topic.configs.interval.seconds");
    jobs.every(seconds, "the settings of topics were not compared", () => topics.copySettings(), "now");
  }
  if (settings.get("sync.topic.acls.enabled")) {
    const seconds = housekeepingInterval(systemTimers, settings, "sync.topic.acls.interval.seconds");
    jobs.every(seconds, "the access rules of topics were not compared", () => topics.copyAcls(), "now");
  }
  return {
    taskConfigs: (tasksMax) =>
      spread(partitions, tasksMax).map((own) => ({ [assignedPartitions]: partitionsText(own) })),
    close,
  };
}
