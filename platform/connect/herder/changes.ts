// Turns users' requests into records for the config topic. Each function checks a request against the present state of the connectors. It returns the records
// to write, or refuses the request with a HerderError.
import type { Owner } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { TargetState } from "../runtime/runtime.ts";
import { runningConfigOf, type SourceDefault } from "../settings/source-default.ts";
import type { ConfigRecord, RestartRequest } from "../topics/config-records.ts";
import type { ClusterConfig, ConnectorEntry } from "./cluster-config.ts";

/** Thrown if the workers refuse a request. `status` is the HTTP status of the answer. */
export class HerderError extends Error {
  override readonly name = "HerderError";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export function existing(state: ClusterConfig, connector: string): ConnectorEntry {
  const entry = state.connectors.get(connector);
  if (entry === undefined) throw new HerderError(404, `Connector ${connector} not found`);
  return entry;
}

export function createConnector(
  state: ClusterConfig,
  connector: string,
  config: Config,
  target: TargetState | null,
  owner: Owner | null = null,
  sourceDefault?: SourceDefault,
): ConfigRecord[] {
  if (state.connectors.has(connector)) throw new HerderError(409, `Connector ${connector} already exists`);
  return [
    // The target state is written first. Otherwise a connector that is created as PAUSED or STOPPED would run for a moment.
    ...(target === null ? [] : [{ kind: "target", connector, target } as const]),
    ...changeConnector(connector, config, owner, undefined, sourceDefault),
  ];
}

/** `before`: the connector as it is now, if it exists. */
export function changeConnector(
  connector: string,
  config: Config,
  owner: Owner | null = null,
  before?: ConnectorEntry,
  sourceDefault?: SourceDefault,
): ConfigRecord[] {
  const isPassedOn = before !== undefined && before.owner?.name !== owner?.name;
  return [
    // The tasks have the secrets of the previous owner, so they end first.
    ...(isPassedOn ? [{ kind: "commit", connector, taskCount: 0 } as const] : []),
    { kind: "connector", connector, config, ...(owner && { owner }), ...(sourceDefault && { sourceDefault }) },
  ];
}

/** Returns the connector's configuration after a change. Settings that `patch` does not name stay as they are, and those that it sets to null are removed. */
export function patched(
  state: ClusterConfig,
  connector: string,
  patch: Readonly<Record<string, string | null>>,
): Config {
  const config: Record<string, string> = Object.create(null);
  for (const [name, value] of Object.entries({ ...existing(state, connector).config, ...patch }))
    if (value !== null) config[name] = value;
  return config;
}

/** Returns the records that delete a connector. The records of its tasks stay in the config topic, without effect, as with Java's workers. */
export function deleteConnector(state: ClusterConfig, connector: string, leavesOffsets = false): ConfigRecord[] {
  const entry = existing(state, connector);
  const owner = leavesOffsets ? (entry.owner?.name ?? null) : null;
  return [
    ...(owner === state.formerOwnerOf(connector) ? [] : [{ kind: "former-owner", connector, owner } as const]),
    { kind: "connector", connector, config: null },
    { kind: "target", connector, target: null },
  ];
}

/**
 * Returns the records that set a connector's target state, as the user wants it: STARTED, PAUSED or STOPPED. A stopped connector gives up its tasks; a paused
 * one keeps them.
 */
export function setTarget(state: ClusterConfig, connector: string, target: TargetState): ConfigRecord[] {
  if (!state.connectors.has(connector)) throw new HerderError(404, `Unknown connector ${connector}`);
  return [
    ...(target === "STOPPED" ? [{ kind: "commit", connector, taskCount: 0 } as const] : []),
    { kind: "target", connector, target },
  ];
}

/**
 * Returns the records that store the task configurations that a connector has computed. Returns none if nothing has changed. If only the connector's own
 * configuration has changed, the same task configurations are written again, so that the tasks restart. `configOffset`: that of the configuration
 * from which they were computed, if it is known.
 */
export function setTaskConfigs(
  state: ClusterConfig,
  connector: string,
  taskConfigs: readonly Config[],
  configOffset: number | null = null,
): ConfigRecord[] {
  const entry = existing(state, connector);
  const { configOfTasks, isInconsistent, owner, target, taskConfigs: before } = entry;
  if (target === "STOPPED") return [];
  // An earlier configuration may have had another owner, whose secrets are in these tasks.
  if (owner !== null && configOffset !== null && configOffset !== entry.configOffset) return [];
  const isSame =
    !isInconsistent &&
    configOfTasks !== null &&
    isEqual(runningConfigOf(entry), configOfTasks) &&
    before.length === taskConfigs.length &&
    before.every((task, at) => isEqual(task, taskConfigs[at]!));
  if (isSame) return [];
  return [
    ...taskConfigs.map((task, at): ConfigRecord => ({ kind: "task", id: { connector, task: at }, config: task })),
    { kind: "commit", connector, taskCount: taskConfigs.length },
  ];
}

export function restartConnector(state: ClusterConfig, connector: string, request: RestartRequest): ConfigRecord[] {
  if (!state.connectors.has(connector)) throw new HerderError(404, `Unknown connector: ${connector}`);
  return [{ kind: "restart", connector, request }];
}

function isEqual(left: Config, right: Config): boolean {
  const names = Object.keys(left);
  return names.length === Object.keys(right).length && names.every((name) => left[name] === right[name]);
}
