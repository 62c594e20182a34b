// What all connectors and tasks of a Kafka Connect worker use together, such as its settings, plug-ins, clock and timers.

import type { ClientOptions } from "@blumfeld/client";
import type { Clock, Logger, Timers } from "@blumfeld/core/base";
import { parseSettings, type Settings, SettingsRefused } from "@blumfeld/core/settings";
import type { Owner } from "@blumfeld/service";
import type { Config, SinkConnector, SourceConnector } from "../../api/connector.ts";
import type { Place } from "../../api/place.ts";
import type { PluginSettings, SettingsOf } from "../../api/settings.ts";
import type { Pipelines } from "../../pipeline/pipeline.ts";
import type { PluginTable } from "../../plugins/plugin-table.ts";
import type { Actor } from "../../rights/actor.ts";
import type { ConnectorRights } from "../../rights/connector-rights.ts";
import { AllowedPlaces } from "../../settings/allowed-places.ts";
import {
  restartSettings,
  type sinkConnectorSettings,
  type sourceConnectorSettings,
} from "../../settings/connector-settings.ts";
import type { RuntimeSettings } from "../../settings/runtime-settings.ts";
import type { ClientExtras, TaskClient } from "../clients/client-settings.ts";
import { type ResolvedConfig, resolveConfig } from "../config/resolved-config.ts";
import type { LoggedRecordErrors } from "../errors/record-errors.ts";
import type { RestartLimits } from "../errors/restarts.ts";
import type { TaskId } from "../runtime.ts";
import type { OffsetStore } from "../source/offset-store.ts";
import type { CurrentNotices } from "./task-notices.ts";

export interface WorkerParts {
  /** The worker's properties, placeholders replaced. */
  readonly worker: Config;
  readonly settings: Settings<RuntimeSettings>;
  /** `group.id` of the workers. The transactional ids of exactly-once sources begin with it. */
  readonly groupId: string;
  /** How the worker itself connects to its cluster. */
  readonly cluster: ClientOptions;
  /** Without this, only connectors that have no owner can run. */
  readonly connectorRights?: ConnectorRights | undefined;
  /** Announces the ends of a connector's certificates, until the returned function is called. */
  readonly watchCertificates?: ((connector: string, config: Config) => () => void) | undefined;
  readonly plugins: PluginTable;
  readonly pipelines: Pipelines;
  readonly offsets: OffsetStore;
  readonly notices: CurrentNotices;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly timers: Timers;
}

export function isExactlyOnce({ settings }: WorkerParts): boolean {
  return settings.get("exactly.once.source.support").toLowerCase() === "enabled";
}

/** The plug-in that `connector.class` names. Throws an error that names similar ones if there is none. */
export function connectorOf(plugins: PluginTable, config: Config): SourceConnector | SinkConnector {
  return plugins.get("connector", config["connector.class"] ?? "");
}

/**
 * Reads settings from a connector's configuration. The settings for restarts (`restartSettings`) may also stand in the worker's properties, as defaults. Throws
 * SettingsRefused if a setting is wrong.
 */
export function readSettings<S extends PluginSettings>(
  definitions: S,
  config: Config,
  worker: Config = {},
): SettingsOf<S> {
  const defaults = Object.entries(worker).filter(([name]) => Object.hasOwn(restartSettings, name));
  const outcome = parseSettings(definitions, new Map([...defaults, ...Object.entries(config)]));
  if (outcome.ok) return outcome.settings;
  throw new SettingsRefused(outcome.problems);
}

/** A configuration with its placeholders replaced, and the owner as whom it runs. `actor` is null if it runs as the worker. */
export interface Acting extends ResolvedConfig {
  readonly actor: Actor | null;
}

/** Replaces the placeholders of a configuration. Rejects if its owner has been deleted, or may not read one of them. */
export async function actingAs(
  { connectorRights, worker }: Pick<WorkerParts, "worker" | "connectorRights">,
  owner: Owner | null,
  written: Config,
  definitions: PluginSettings,
): Promise<Acting> {
  const actor = owner === null ? null : await connectorRights!.actorOf(owner, written);
  const stored = await connectorRights?.secretValues(actor?.user ?? null, written);
  return { ...resolveConfig(written, worker, definitions, stored), actor };
}

/**
 * Rejects if the connector would use a place that its owner may not use (an HttpError 403), or that this worker does not
 * allow (SettingsRefused). Looks up the names of hosts. `isUsed` selects the places for which the owner needs a right.
 */
export async function checkPlaces(
  definitions: PluginSettings,
  { actor, config }: Pick<Acting, "actor" | "config">,
  worker: Config,
  isUsed?: (place: Place) => boolean,
): Promise<void> {
  await actor?.require(config, isUsed);
  const problems = await new AllowedPlaces(worker).problems(definitions, config, { asksNames: true });
  if (problems.length === 0) return;
  throw new SettingsRefused(
    problems.map(({ message, name }) => ({ name, value: null, complaint: message, nextStep: "", message })),
  );
}

/** `written` is the connector's configuration with its placeholders. Only those in the settings for restarts are replaced here, so no other one can fail. */
export function restartLimits(written: Config, worker: Config): RestartLimits {
  const own = Object.entries(written).filter(([name]) => Object.hasOwn(restartSettings, name));
  const { config } = resolveConfig(Object.fromEntries(own), worker, restartSettings);
  const settings = readSettings(restartSettings, config, worker);
  // Only the limits that the user has set hold in an outage.
  const isSet = (name: string): boolean => [written, worker].some((each) => Object.hasOwn(each, name));
  const timeoutMs = isSet("blumfeld.task.retry.timeout.ms") ? settings.get("blumfeld.task.retry.timeout.ms") : -1;
  return {
    outageMsMax: isSet("blumfeld.task.restarts.max") ? 0 : timeoutMs,
    restartsMax: settings.get("blumfeld.task.restarts.max"),
    delayMsFirst: settings.get("blumfeld.task.restart.delay.ms"),
    delayMsMax: settings.get("blumfeld.task.restart.delay.max.ms"),
  };
}

/** The `errors.…` settings that sources and sinks have in common. */
export function recordErrorSettings(
  settings: SettingsOf<
    Pick<typeof sourceConnectorSettings, keyof typeof sourceConnectorSettings & keyof typeof sinkConnectorSettings>
  >,
): LoggedRecordErrors {
  return {
    isTolerant: settings.get("errors.tolerance") === "all",
    retryTimeoutMs: settings.get("errors.retry.timeout"),
    retryDelayMsMax: settings.get("errors.retry.delay.max.ms"),
    logsErrors: settings.get("errors.log.enable"),
    logsRecords: settings.get("errors.log.include.messages"),
  };
}

/** The settings for a client of a task. `use` is part of its client id, as in Kafka Connect: `connector-producer-orders-0`. */
export function taskClient(
  parts: Pick<WorkerParts, "worker" | "cluster">,
  { actor, config }: Pick<Acting, "actor" | "config">,
  use: "producer" | "consumer" | "adminclient" | "dlq-producer",
  id: TaskId,
  logger: Logger,
): TaskClient {
  const clientId = `connector-${use}-${id.connector}-${id.task}`;
  const { cluster, worker } = parts;
  return { worker, cluster, config, ownerLogin: actor?.ownerLogin, clientId, extras: clientExtras(parts, logger) };
}

export function clientExtras({ cluster: { ports } }: Pick<WorkerParts, "cluster">, logger: Logger): ClientExtras {
  return ports === undefined ? { logger } : { logger, ports };
}
