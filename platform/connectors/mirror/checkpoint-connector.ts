// MirrorCheckpointConnector: writes checkpoints, which say at which offsets the consumer groups of the source cluster go on at the target. The connector
// watches the groups; its tasks translate the offsets.
import { type ConnectorContext, defineSource, type StartedConnector } from "@blumfeld/connect";
import { housekeepingInterval } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import { spread } from "./assignment.ts";
import { assignedGroups, MirrorCheckpointTask } from "./checkpoint-task.ts";
import { choiceFrom } from "./choice.ts";
import { adminOf } from "./clients.ts";
import { ensureCompactedTopic } from "./compacted-topic.ts";
import { mirroredGroups } from "./groups.ts";
import { nameFilter } from "./name-filter.ts";
import { RepeatedJobs } from "./repeated-jobs.ts";
import { checkpointSettings, mirrorProblems } from "./settings.ts";

export const mirrorCheckpoint = defineSource({
  kind: "source",
  name: "MirrorCheckpointConnector",
  otherNames: ["org.apache.kafka.connect.mirror.MirrorCheckpointConnector"],
  version: "4.3.1",
  settings: checkpointSettings,
  validate: (settings, config) => mirrorProblems(settings, config),
  start: (context) =>
    context.settings.get("enabled") && context.settings.get("emit.checkpoints.enabled")
      ? watchGroups(context)
      : { taskConfigs: () => [] },
  dryRunSettings: { "sync.group.offsets.enabled": "false" },
  startTask: (context) => MirrorCheckpointTask.start(context),
});

async function watchGroups(context: ConnectorContext<typeof checkpointSettings>): Promise<StartedConnector> {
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
  const choice = choiceFrom(settings, false);
  const isWanted = nameFilter(settings.get("groups"), settings.get("groups.exclude"));
  let groups: readonly string[];
  try {
    const copiesSetting = "checkpoints.topic.replication.factor";
    if (context.isDryRun !== true)
      await ensureCompactedTopic(target, choice.policy.checkpointsTopic(), settings.get(copiesSetting), copiesSetting);
    groups = await mirroredGroups(source, choice, isWanted);
  } catch (error) {
    await close();
    throw error;
  }
  if (settings.get("refresh.groups.enabled"))
    jobs.every(
      housekeepingInterval(systemTimers, settings, "refresh.groups.interval.seconds"),
      "the groups were not compared",
      async () => {
        const found = await mirroredGroups(source, choice, isWanted);
        const isSame = found.length === groups.length && found.every((group, index) => group === groups[index]);
        groups = found;
        if (!isSame) requestTaskReconfiguration();
      },
    );
  return {
    taskConfigs: (tasksMax) => spread(groups, tasksMax).map((own) => ({ [assignedGroups]: own.join(",") })),
    close,
  };
}
