// The topics of a group of workers, by a worker's settings.
import { Admin } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import type { Settings } from "@blumfeld/core/settings";
import {
  type CompactedTopic,
  ensureCompactedTopic,
  httpSettings,
  readSettings,
  type Service,
  type SettingsSources,
} from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import { offsetTopic } from "../runtime/source/offset-store.ts";
import { creationOf, type StorageKind, storageKinds } from "../settings/storage-topics.ts";
import { type ConnectSettings, connectSettings } from "./settings.ts";

/** All of the worker's settings as texts, for those of its parts that parse their own settings. */
export function textsOf(settings: Settings<ConnectSettings>): Config {
  const config: Record<string, string> = Object.create(null);
  for (const name of Object.keys(connectSettings) as (keyof ConnectSettings)[]) {
    const text = settings.formatValue(name);
    if (text !== null) config[name] = text;
  }
  for (const [name, value] of settings.unknown) config[name] = value;
  // Only a user's own "disabled" keeps new sources from being exactly once.
  if (!settings.isGiven("exactly.once.source.support")) delete config["exactly.once.source.support"];
  return config;
}

export function workerTopic(kind: StorageKind, settings: Settings<ConnectSettings>): CompactedTopic {
  const topic = settings.get(`${kind}.storage.topic`) ?? "";
  const worker = textsOf(settings);
  if (kind === "offset") return offsetTopic(topic, { settings, worker });
  return {
    ...creationOf(kind, worker),
    topic,
    partitions: kind === "config" ? 1 : settings.get("status.storage.partitions"),
    replicationFactor: settings.get(`${kind}.storage.replication.factor`),
  };
}

/** Creates the topics that are missing and checks the others, also if the workers may not. Returns their names. */
export async function createWorkerTopics(
  service: Service<ConnectSettings>,
  sources: SettingsSources,
  logger: Logger,
): Promise<string[]> {
  const { cluster, settings, warnings } = readSettings(
    { ...service, definitions: { ...httpSettings, ...service.settings } },
    sources,
  );
  for (const { message, name } of warnings) logger.warn({ setting: name }, message);
  const topics = storageKinds.map((kind) => workerTopic(kind, settings));
  await using admin = new Admin({ clientId: "connect-internal-topics", ...cluster });
  for (const topic of topics) await ensureCompactedTopic(admin, { ...topic, mayCreate: true }, logger);
  return topics.map(({ topic }) => topic);
}
