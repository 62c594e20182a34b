// Finds out whether a source can be exactly once, with its settings and with the permissions of its owner.
import { Admin, aclOperations } from "@blumfeld/client";
import { errorMessage, isUnavailable } from "@blumfeld/core/base";
import type { Owner } from "@blumfeld/service";
import type { Config, SourceConnector } from "../../api/connector.ts";
import { namesGuarantee, type SourceDefault } from "../../settings/source-default.ts";
import { type Acting, actingAs, readSettings, taskClient, type WorkerParts } from "../base/worker-parts.ts";
import {
  producerAdminOptions,
  sourceProducerOptions,
  type TaskClient,
  transactionalIdOf,
} from "../clients/client-settings.ts";
import { isWithin } from "../clients/worker-connection.ts";
import { openConnectorOffsets } from "./connector-offsets.ts";

const pluginObstacle = "its plug-in may read records again after a restart";

export interface SourceToJudge {
  readonly name: string;
  readonly connector: SourceConnector;
  readonly config: Config;
  readonly owner: Owner | null;
  /** What was stored with its previous configuration. */
  readonly before: SourceDefault | undefined;
}

export async function findSourceDefault(parts: WorkerParts, source: SourceToJudge): Promise<SourceDefault> {
  const offsetsTopic = source.before?.offsetsTopic;
  if (parts.worker["offset.storage.file.filename"]) return { obstacle: "its worker keeps offsets in a file" };
  if (source.connector.exactlyOnceSupport === undefined) return { obstacle: pluginObstacle, offsetsTopic };
  try {
    return await probeSource(parts, source);
  } catch (error) {
    if (isUnavailable(error)) throw error;
    // Another worker may have the value of a placeholder. Any other mistake shows in the status of the tasks.
    return { obstacle: "its settings or its login could not be checked when it was stored", offsetsTopic };
  }
}

async function probeSource(parts: WorkerParts, source: SourceToJudge): Promise<SourceDefault> {
  const { before, config, connector, name, owner } = source;
  const acting = await actingAs(parts, owner, config, connector.settings);
  const logger = acting.secrets.logger(parts.logger);
  const client = taskClient(parts, acting, "producer", { connector: name, task: 0 }, logger);
  await using admin = new Admin(producerAdminOptions(client));
  const ownTopic = `${name}-blumfeld-offsets`;
  const mayHaveOwnTopic = owner !== null && before === undefined && writesToOwnCluster(parts, client);
  // That topic has the newest offsets, so it stays in use whatever else changes, even after the connector's deletion.
  const isLeftOver = mayHaveOwnTopic && (await writeObstacle(admin, ownTopic)) === null;
  const offsetsTopic = isLeftOver ? ownTopic : before?.offsetsTopic;
  if (namesGuarantee(config, parts.worker)) return { obstacle: "its settings named a guarantee", offsetsTopic };
  const setting = settingAgainstTransactions(parts, connector, client);
  if (setting !== null) return { obstacle: setting, offsetsTopic };
  const lastTask = Math.max(0, (Number(acting.config["tasks.max"]) || 1) - 1);
  for (const task of new Set([0, lastTask])) {
    const obstacle = await admin.transactionObstacle(transactionalIdOf(parts.groupId, name, task));
    if (obstacle !== null) return { obstacle, offsetsTopic };
  }
  const namedTopic = acting.config["offsets.storage.topic"];
  if (namedTopic) return { obstacle: await writeObstacle(admin, namedTopic, { mayBeMissing: true }), offsetsTopic };
  if (offsetsTopic === undefined && (await writeObstacle(admin, parts.offsets.topic)) === null)
    return { obstacle: null };
  // Whoever may write to the workers' topic can change the offsets of all connectors, so most owners may not.
  const obstacle = (await openObstacle(parts, name, acting, ownTopic)) ?? (await writeObstacle(admin, ownTopic));
  return { obstacle, offsetsTopic: obstacle === null ? ownTopic : offsetsTopic };
}

function writesToOwnCluster({ cluster }: WorkerParts, client: TaskClient): boolean {
  return isWithin(String(sourceProducerOptions(client, null).bootstrapServers), String(cluster.bootstrapServers));
}

function settingAgainstTransactions(parts: WorkerParts, connector: SourceConnector, client: TaskClient): string | null {
  const { config } = client;
  if (connector.exactlyOnceSupport?.(readSettings(connector.settings, config)) !== true) return pluginObstacle;
  if (config["errors.tolerance"]?.trim().toLowerCase() === "all")
    return "it has errors.tolerance=all, and a transaction cannot skip a refused record";
  // Such a transaction may outlast its timeout, while the setting has no effect without transactions.
  const boundary = config["transaction.boundary"]?.trim().toLowerCase() ?? "poll";
  if (boundary !== "poll") return `it has transaction.boundary=${boundary}`;
  if (!writesToOwnCluster(parts, client)) return "it writes to another cluster";
  const { acks } = sourceProducerOptions(client, null);
  if (acks === 0 || acks === 1) return `its producer has acks=${acks}`;
  const ofProducer = (name: string) => config[`producer.override.${name}`] ?? parts.worker[`producer.${name}`];
  if (ofProducer("enable.idempotence")?.trim().toLowerCase() === "false") return "its producer is not idempotent";
  if (Number(ofProducer("max.in.flight.requests.per.connection")) > 5)
    return "its producer has more than 5 requests in flight";
  return null;
}

async function writeObstacle(admin: Admin, topic: string, { mayBeMissing = false } = {}): Promise<string | null> {
  const { authorizedOperations, error } = (await admin.describeTopics([topic]))[0]!;
  if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION" && mayBeMissing) return null;
  const mayWrite = error === null && ((authorizedOperations ?? -1) & (1 << aclOperations.write)) !== 0;
  return mayWrite ? null : `its user may not write its offsets to the topic ${topic}`;
}

/** Creates and reads the topic, as a task would. */
async function openObstacle(parts: WorkerParts, name: string, acting: Acting, topic: string): Promise<string | null> {
  const config = { ...acting.config, "offsets.storage.topic": topic };
  try {
    const offsets = await openConnectorOffsets(parts, name, { actor: acting.actor, config }, parts.logger);
    await offsets.close();
    return null;
  } catch (error) {
    if (isUnavailable(error)) throw error;
    return `it cannot keep its offsets in the topic ${topic} (${acting.secrets.hide(errorMessage(error))})`;
  }
}
