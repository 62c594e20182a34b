// Creates and opens the topic of a service's commands, for servers and for `blum ksql import`.
import { Admin, type ClientOptions } from "@blumfeld/client";
import { possibleReplicas, ServiceRefused } from "@blumfeld/service";
import type { Catalog } from "../catalog/catalog.ts";
import type { Command } from "../catalog/command.ts";
import { commandTopicOf } from "./base/names.ts";
import { CommandLog } from "./commands/command-log.ts";
import { topicExists } from "./users/user-cluster.ts";

export { applicationIdOf, commandTopicOf, originalCommandTopicOf } from "./base/names.ts";

export interface Replication {
  /** Null: 3, or as many as there are brokers. */
  readonly replicas?: number | null;
  readonly inSyncMin?: number | null;
}

export const commandReplicasDefault = 3;

const keptForever = { "cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1" };

/** Creates the topic if it is missing. Rejects with ServiceRefused if an existing one could lose commands. */
export async function ensureCommandTopic(
  admin: Admin,
  name: string,
  { inSyncMin, replicas }: Replication = {},
): Promise<void> {
  if (await topicExists(admin, name)) return checkRetention(admin, name);
  const replicationFactor = replicas ?? (await possibleReplicas(admin, commandReplicasDefault));
  const configs = {
    ...keptForever,
    "unclean.leader.election.enable": "false",
    ...(inSyncMin != null && { "min.insync.replicas": String(inSyncMin) }),
  };
  const { error } = (await admin.createTopics([{ name, partitions: 1, replicationFactor, configs }]))[0]!;
  if (error !== null && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
}

/** Rejects with ServiceRefused if the topic's settings let the brokers delete or compact its records. */
async function checkRetention(admin: Admin, name: string): Promise<void> {
  const [described] = await admin.describeConfigs([{ type: "topic", name }], { keys: Object.keys(keptForever) });
  // A user who may not see the settings gets no entries. A lost command is noticed when the topic is read.
  for (const [setting, wanted] of Object.entries(keptForever)) {
    const value = described!.entries.find((entry) => entry.name === setting)?.value ?? wanted;
    if (value !== wanted)
      throw new ServiceRefused(
        `the topic ${name} has ${setting}=${value}, which deletes statements that are still needed`,
        `Run: blum topic alter ${name} --set ${setting}=${wanted}`,
      );
  }
}

/** Reads a command topic to its end, calls `use` with the log, and closes the log afterwards. */
async function withCommandLog<Result>(client: ClientOptions, topic: string, use: (log: CommandLog) => Promise<Result>) {
  const log = new CommandLog(client, topic);
  try {
    await log.start();
    return await use(log);
  } finally {
    await log.close();
  }
}

/** The catalog of a service. Null if it has no command topic. Nothing is created. */
export async function storedCatalog(client: ClientOptions, serviceId: string): Promise<Catalog | null> {
  await using admin = new Admin(client);
  const topic = commandTopicOf(serviceId);
  return (await topicExists(admin, topic))
    ? await withCommandLog(client, topic, async (log) => log.history.catalog)
    : null;
}

/**
 * Appends prepared commands to a service's command topic, in this order, for `blum ksql import`. Rejects if a server
 * stores a command meanwhile, in which case those that were appended before it stay.
 */
export async function appendCommands(
  client: ClientOptions,
  serviceId: string,
  commands: readonly { readonly id: string; readonly command: Command }[],
): Promise<void> {
  await using admin = new Admin(client);
  const topic = commandTopicOf(serviceId);
  await ensureCommandTopic(admin, topic);
  await withCommandLog(client, topic, async (log) => {
    let after: number | null = log.history.last;
    for (const [index, { command, id }] of commands.entries()) {
      // This throws for a command that cannot be applied. Once stored, such a command would stop every server.
      log.history.catalog.with(command);
      after = await log.append(id, command, after);
      if (after === null)
        throw new Error(
          `A server has changed ${topic} after ${index} of ${commands.length} commands. Stop it, and try again.`,
        );
    }
  });
}
