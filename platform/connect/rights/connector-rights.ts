// Decides whether a user has the rights that a connector's configuration needs: config providers, files, hosts, topics and
// groups. The same checks run when the connector is created or tried, at each start, and while it runs.

import { type Admin, aclOperations, KafkaError } from "@blumfeld/client";
import { commaList, secretReferencesIn } from "@blumfeld/core/base";
import type { PlatformRight } from "@blumfeld/core/security";
import { replacePlaceholders } from "@blumfeld/core/settings";
import {
  type Access,
  grantingStep,
  HttpError,
  type Owner,
  type SecretStore,
  type ServiceContext,
  type User,
  type UserRights,
} from "@blumfeld/service";
import type { Config } from "../api/connector.ts";
import type { Place } from "../api/place.ts";
import { mayReferToSecret, secretsOf } from "../runtime/config/secrets.ts";
import type { PluginLibrary } from "../service/parts.ts";
import { AllowedPlaces, hasPlaceholder } from "../settings/allowed-places.ts";
import { partsOf } from "../settings/connector-parts.ts";
import { Placeholders } from "../validation/placeholders.ts";
import type { Actor } from "./actor.ts";
import { WorkerCluster } from "./worker-cluster.ts";

export interface ConnectorRightsParts extends Pick<ServiceContext, "rights" | "owners" | "cluster" | "admin"> {
  /** The worker's properties. */
  readonly worker: Config;
  readonly plugins: Pick<PluginLibrary, "placesOf" | "settingsOf">;
  readonly secrets: Pick<SecretStore, "valuesFor">;
}

/** A right that is missing for one setting. */
export interface Refusal {
  readonly setting: string;
  readonly access: Access;
  readonly message: string;
}

interface Check {
  readonly user: User;
  readonly rights: UserRights;
  readonly cluster: WorkerCluster;
  /** Whether the connector is about to run. Host names are looked up then, and no value counts as a placeholder. */
  readonly isStarting: boolean;
}

const administering = { operation: "alter", type: "cluster", name: "kafka-cluster" } as const;

export class ConnectorRights {
  readonly #parts: ConnectorRightsParts;
  readonly #places: AllowedPlaces;

  constructor(parts: ConnectorRightsParts) {
    this.#parts = parts;
    this.#places = new AllowedPlaces(parts.worker);
  }

  /** What the user lacks for a configuration that is not stored yet. Reads no placeholder that the user may not read. */
  async refusals(user: User, written: Config, isUsed = (_: Place) => true): Promise<readonly Refusal[]> {
    if (user.name === null) return [];
    const rights = await this.#parts.rights.of(user, 0);
    const ofProviders = this.#providerRefusals(rights, written);
    if (ofProviders.length > 0) return ofProviders;
    const { config } = new Placeholders(written, this.#parts.worker, await this.secretValues(user, written));
    const { hide } = secretsOf(config, (name) => config[name] !== written[name]);
    const check = { user, rights, cluster: await this.#cluster(), isStarting: false };
    const refusals = await this.#placeRefusals(check, config, this.#parts.plugins.placesOf(config).filter(isUsed));
    return refusals.map(({ access, message, setting }) => ({
      setting,
      access: { ...access, name: hide(access.name) },
      message: hide(message),
    }));
  }

  /**
   * The values of the stored secrets that a configuration names. Rejects with an HttpError 403 if the user may not use
   * one of them. `user`: null for a connector without an owner.
   */
  async secretValues(user: User | null, written: Config): Promise<ReadonlyMap<string, string>> {
    const { owners, plugins, secrets, worker } = this.#parts;
    // A worker may have declared a provider with this name before there were stored secrets.
    if (commaList(worker["config.providers"]).includes("secret")) return new Map();
    const references = Object.entries(written).filter(([, value]) => secretReferencesIn(value).length > 0);
    const passwords = references.length === 0 ? new Set() : passwordsOf(plugins, written);
    const misplaced = references.find(([setting]) => !passwords.has(setting) && !mayReferToSecret(setting));
    if (misplaced !== undefined)
      throw new HttpError(
        400,
        `${misplaced[0]} cannot refer to a stored secret. Only passwords, user names, URLs, and the headers, parameters and bodies of requests can`,
      );
    const names = references.flatMap(([, value]) => secretReferencesIn(value));
    return secrets.valuesFor(user ?? owners.userOf(null), names);
  }

  /** Throws an HttpError 403 that names all these refusals, if there are any, and writes them to the audit log. */
  refuse(user: User, refusals: readonly Refusal[]): void {
    if (refusals.length === 0) return;
    for (const { access } of refusals) this.#parts.rights.refusal(user, access);
    throw new HttpError(403, refusals.map(({ message }) => message).join("\n"), { code: 40301 });
  }

  /** The user as whom an owner's connectors run. Rejects with an HttpError 403 if that user has been deleted. */
  async userOf(owner: Owner): Promise<User> {
    const user = this.#parts.owners.userOf(owner);
    await user.clientOptions().catch((error: unknown) => {
      throw ofDeleted(owner, error);
    });
    return user;
  }

  /** Call this before the placeholders of a configuration are replaced: it rejects if the owner may not read one of them. */
  async actorOf(owner: Owner, written: Config): Promise<Actor> {
    const { plugins, rights } = this.#parts;
    const user = await this.userOf(owner);
    const [options, cluster, first] = await Promise.all([user.clientOptions(), this.#cluster(), rights.of(user, 0)]);
    this.refuse(user, this.#providerRefusals(first, written));
    const check = async (config: Config, places: readonly Place[], now: UserRights): Promise<void> => {
      this.refuse(user, this.#providerRefusals(now, written));
      const refusals = await this.#placeRefusals({ user, rights: now, cluster, isStarting: true }, config, places);
      const { hide } = secretsOf(config, (name) => config[name] !== written[name]);
      this.refuse(
        user,
        refusals.map((one) => ({ ...one, access: { ...one.access, name: hide(one.access.name) } })),
      );
    };
    const isService = (await user.authorization()) === null;
    return {
      user,
      cluster: options,
      ownerLogin: (settings) => cluster.loginFor(settings, options),
      registryUser: isService
        ? null
        : { isAdministrator: first.isAdministrator, authorization: async () => (await user.authorization())! },
      require: (config, isUsed = () => true) => check(config, plugins.placesOf(config).filter(isUsed), first),
      requirePlace: async (place) => check(written, [place], await rights.of(user)),
      watch: (config, ended) => {
        const places = plugins.placesOf(config);
        const again = async (): Promise<void> => {
          await check(config, places, await rights.of(user));
          await this.secretValues(user, written);
        };
        return rights.watch(user, (error) => ended(ofDeleted(owner, error)), again);
      },
    };
  }

  async #cluster(): Promise<WorkerCluster> {
    const { admin, cluster } = this.#parts;
    return new WorkerCluster(cluster, (await admin.describeCluster()).nodes);
  }

  #providerRefusals(rights: UserRights, written: Config): Refusal[] {
    const declared = (this.#parts.worker["config.providers"] ?? "").split(",").map((name) => name.trim());
    const refusals: Refusal[] = [];
    for (const [setting, value] of Object.entries(written))
      replacePlaceholders(value, ({ key, path, provider }) => {
        const name = [provider, ...(path === "" ? [] : [path]), key].join(":");
        const right = { operation: "read", type: "config-provider", name } as const;
        if (declared.includes(provider) && !this.#allows(rights, right))
          refusals.push(lacking(setting, rights.name, right));
        return null;
      });
    return refusals;
  }

  #allows(rights: UserRights, right: PlatformRight): boolean {
    if (rights.isAdministrator) return true;
    // A path with `..` could leave the prefix that a right or the operator's list names.
    if (right.name.split(/[:/\\]/).includes("..")) return false;
    const list =
      right.type === "config-provider" ? commaList(this.#parts.worker["blumfeld.connector.placeholders"]) : [];
    const isListed = list.some((one) =>
      one.endsWith("*") ? right.name.startsWith(one.slice(0, -1)) : one === right.name,
    );
    const verdict = rights.verdict(right);
    return verdict === "allow" || (verdict === "none" && isListed);
  }

  async #placeRefusals(check: Check, config: Config, places: readonly Place[]): Promise<Refusal[]> {
    const known = places.filter(({ setting }) => check.isStarting || !hasPlaceholder(config[setting] ?? ""));
    return (await Promise.all(known.map((place) => this.#refusalsOf(place, check)))).flat();
  }

  async #refusalsOf(place: Place, check: Check): Promise<Refusal[]> {
    const { cluster, isStarting, rights, user } = check;
    const { setting } = place;
    if (place.kind === "kafka") {
      if (cluster.loginFor(place.client, this.#parts.cluster) === null) return [];
      const { hint = "", names, operation, type } = place;
      const refused = await refusedNames(await user.admin(), place);
      const lacks = (name: string): Refusal => lacking(setting, user.name, { operation, type, name }, hint);
      return names.filter((name) => refused.includes(name)).map(lacks);
    }
    // The operator's lists also limit administrators. Validation and the runtime check that for every connector.
    if (rights.isAdministrator) return [];
    if (place.kind === "worker") {
      const message = `${setting} ${place.use}, which only an administrator's connector may do`;
      return [{ setting, access: administering, message }];
    }
    if (place.kind === "config-provider" || place.kind === "function") {
      const right = { operation: "read", type: place.kind, name: place.name } as const;
      return this.#allows(rights, right) ? [] : [lacking(setting, user.name, right)];
    }
    if (place.kind === "host" && place.isBroker === true && cluster.has(place)) return [];
    const refusal = await this.#places.refusal(place, rights, isStarting);
    // After a link, `..` leads elsewhere than the path suggests.
    if (refusal === null && place.kind === "file" && place.path.split(/[/\\]/).includes(".."))
      return this.#refusalsOf({ setting, kind: "worker", use: "has .. in a path" }, check);
    return refusal === null ? [] : [{ setting, access: refusal.right, message: `${setting} ${refusal.complaint}` }];
  }
}

/** The names of the settings whose type is PASSWORD. */
export function passwordsOf(plugins: Pick<PluginLibrary, "settingsOf">, config: Config): ReadonlySet<string> {
  const parts = [{ name: config["connector.class"] ?? "", prefix: "" }, ...partsOf(config)];
  return new Set(
    parts.flatMap(({ name, prefix }) =>
      (plugins.settingsOf(name) ?? []).flatMap((facts) => (facts.type === "PASSWORD" ? prefix + facts.name : [])),
    ),
  );
}

function lacking(setting: string, user: string | null, access: Access, hint = ""): Refusal {
  const problem = `User:${user} has no ${access.operation} permission on ${access.type} ${access.name}`;
  return { setting, access, message: `${setting}: ${problem}; ${hint || grantingStep(user, access)}` };
}

/** A 401 is about the owner here, and not about whoever has sent the request. */
function ofDeleted({ name }: Owner, error: unknown): unknown {
  if (!(error instanceof HttpError) || error.status !== 401) return error;
  const nextStep =
    "a user with write on the connector can take it over with its offsets, by sending its configuration again";
  return new HttpError(403, `The connector's owner User:${name} has been deleted; ${nextStep}`, { code: 40301 });
}

/** Of a resource that does not exist yet, the brokers only say whether the user may describe it. They decide the rest later. */
async function refusedNames(admin: Admin, place: Extract<Place, { kind: "kafka" }>): Promise<string[]> {
  const { names, operation, type } = place;
  const described: readonly Described[] =
    type === "topic"
      ? await admin.describeTopics(names)
      : type === "group"
        ? await admin.describeGroups(names, { includeAuthorizedOperations: true })
        : await Promise.all(names.map((id) => admin.describeTransaction(id).catch(asResult)));
  return names.filter((_, at) => {
    const { authorizedOperations, error } = described[at]!;
    if (error !== null) return error.code.endsWith("_AUTHORIZATION_FAILED");
    return ((authorizedOperations ?? -1) & (1 << aclOperations[operation])) === 0;
  });
}

interface Described {
  readonly error: { readonly code: string } | null;
  readonly authorizedOperations?: number | null;
}

function asResult(error: unknown): Described {
  if (error instanceof KafkaError) return { error };
  throw error;
}
