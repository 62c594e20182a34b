// Creates a connector or changes its configuration: decides who owns it then, and checks the configuration for that owner.

import { commaList, sum } from "@blumfeld/core/base";
import { HttpError, type Owner, type User } from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import * as changes from "../herder/changes.ts";
import type { ClusterConfig, ConnectorEntry } from "../herder/cluster-config.ts";
import { whyLeftOut } from "../plugins/left-out.ts";
import { tasksMaxOf } from "../rights/budgets.ts";
import { secretsOf } from "../runtime/config/secrets.ts";
import type { TargetState } from "../runtime/runtime.ts";
import { checkName } from "./bodies.ts";
import { requireOwnOffsets } from "./left-offsets.ts";
import type { RestParts, RestRequest } from "./route.ts";
import { refuseHidden, type SecretChange, withStoredSecrets } from "./shown-secrets.ts";

export interface Configuring {
  readonly name: string;
  readonly sent: SecretChange["sent"];
  /** The whole new configuration. */
  configOf(state: ClusterConfig): Config;
  /** Set if the connector must not exist yet. */
  readonly creation?: { readonly target: TargetState | null };
}

/** Only the leader may call this. Resolves with whether the connector is new. */
export async function configure(parts: RestParts, request: RestRequest, wish: Configuring): Promise<boolean> {
  const { worker } = parts;
  const { creation, name } = wish;
  for (;;) {
    const stored = creation === undefined ? worker.config.connectors.get(name) : undefined;
    const access = { operation: stored === undefined ? "create" : "alter-configs", type: "connector", name };
    request.announceChange(access);
    const { config, owner } = await checked(parts, request, wish, stored);
    request.announceChange(access, {
      what: changedSettings(stored?.config ?? {}, config) + changedOwner(stored?.owner, owner),
      ...(owner && { owner: `User:${owner.name}` }),
    });
    const sourceDefault = await worker.sourceDefaultOf(name, config, owner);
    let isOutdated = false;
    await worker.change((state) => {
      if (creation !== undefined)
        return changes.createConnector(state, name, config, creation.target, owner, sourceDefault);
      // Another request may have changed the connector, and even its owner, during the checks.
      isOutdated = state.connectors.get(name)?.configOffset !== stored?.configOffset;
      return isOutdated ? [] : changes.changeConnector(name, config, owner, stored, sourceDefault);
    });
    if (isOutdated) continue;
    parts.audit.access(request.user.name, { operation: "write", type: "connector", name }, true);
    return stored === undefined;
  }
}

/** Only the names, because the readers of the audit log may not see the connector. */
function changedSettings(before: Config, after: Config): string {
  const names = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
  return `settings ${names.sort().join(", ") || "unchanged"}`;
}

const changedOwner = (before: Owner | null | undefined, after: Owner | null): string =>
  before && after && before.name !== after.name ? `; owner User:${before.name} → User:${after.name}` : "";

/** Throws an HttpError 429 if the owner's connectors would ask for too many tasks, or this one has too many transforms. */
async function checkBudget(
  { budgets, rights, worker }: RestParts,
  user: User,
  name: string,
  config: Config,
  plannedTasks: number,
): Promise<void> {
  const userRights = await rights.of(user);
  budgets.transforms.check(userRights, commaList(config.transforms).length, 0);
  const own = [...worker.config.connectors.values()].filter(({ owner }) => owner?.name === user.name);
  const count = sum(own, (entry) => tasksMaxOf(entry.config));
  const former = own.find((entry) => entry.name === name);
  const more = tasksMaxOf(config) - (former === undefined ? 0 : tasksMaxOf(former.config));
  if (more > 0) budgets.tasks.check(userRights, count + plannedTasks, more);
}

/** Rejects if the user may not store this configuration after other changes have added `plannedTasks` tasks, or if it could not run. */
export async function checkAhead(parts: RestParts, user: User, sent: Config, plannedTasks: number): Promise<void> {
  if (!Number.isInteger(plannedTasks)) throw new HttpError(400, "plannedTasks must be an integer");
  const name = sent.name ?? "";
  checkName(name);
  const stored = parts.worker.config.connectors.get(name);
  const source = await permitted(parts, user, { name, sent, configOf: () => sent }, stored, plannedTasks);
  if (parts.isRehearsal || parts.plugins.connector(sent["connector.class"] ?? "")?.type !== "source") return;
  await (await parts.verifier()).probe(source, stored === undefined);
}

async function permitted(
  parts: RestParts,
  user: User,
  { configOf, name, sent }: Configuring,
  stored: ConnectorEntry | undefined,
  plannedTasks = 0,
) {
  const { connectorRights, owners, plugins, rights, worker } = parts;
  let config = configOf(worker.config);
  let owner = stored?.owner ?? null;
  if (user.name !== null) {
    const ownerName = stored === undefined ? user.name : (owner?.name ?? null);
    const right = { operation: "write", type: "connector", name } as const;
    const isNew = !worker.config.connectors.has(name);
    if (isNew) await rights.requireFreeName(user, right);
    await rights.require(user, right, { owner: ownerName });
    if (isNew) await requireOwnOffsets(parts, user, name);
    const { isAdministrator } = await rights.of(user);
    const by = (ownerName ?? user.name) === user.name ? "owner" : isAdministrator ? "administrator" : "other";
    if (stored !== undefined) config = withStoredSecrets(plugins, config, { stored: stored.config, sent, by });
    refuseHidden(plugins, config);
    if (stored === undefined || by === "other") owner = await owners.of(user);
    await checkBudget(parts, user, name, config, plannedTasks);
  }
  const runsAs = owner && (await connectorRights.userOf(owner));
  if (runsAs !== null) connectorRights.refuse(runsAs, await connectorRights.refusals(runsAs, { ...config, name }));
  return { config, owner, runsAs };
}

async function checked(
  parts: RestParts,
  { user }: RestRequest,
  wish: Configuring,
  stored: ConnectorEntry | undefined,
): Promise<{ readonly config: Config; readonly owner: Owner | null }> {
  const { config, owner, runsAs } = await permitted(parts, user, wish, stored);
  await checkConfig(parts, config, await parts.connectorRights.secretValues(runsAs, config)).catch((error: unknown) => {
    // The configuration may have stored secrets, which the user has not sent.
    if (user.name === null || !(error instanceof HttpError)) throw error;
    throw new HttpError(error.status, secretsOf(config).hide(error.message));
  });
  return { config, owner };
}

/** Refuses a wrong configuration with an error that lists everything that is wrong with it. */
export async function checkConfig(
  { plugins }: RestParts,
  config: Config,
  secrets?: ReadonlyMap<string, string>,
): Promise<void> {
  const kind = config["connector.class"];
  if (kind === undefined || kind === "")
    throw new HttpError(400, "Connector config contains no connector type: set connector.class");
  if (plugins.connector(kind) === null) {
    const why = whyLeftOut(kind);
    if (why !== null) throw new HttpError(400, `${kind}: ${why}`);
    const known = plugins.plugins.flatMap((one) => (one.type === "source" || one.type === "sink" ? [one.class] : []));
    throw new HttpError(
      400,
      `Failed to find any class that implements Connector and which name matches ${kind}, available connectors are: ${known.join(", ")}`,
    );
  }
  const { configs } = await plugins.validate(config, secrets);
  const errors = configs.flatMap(({ value }) => value.errors);
  if (errors.length === 0) return;
  const hint =
    "You can also find the above list of errors at the endpoint `/connector-plugins/{connectorType}/config/validate`";
  throw new HttpError(
    400,
    `Connector configuration is invalid and contains the following ${errors.length} error(s):\n${errors.join("\n")}\n${hint}`,
  );
}
