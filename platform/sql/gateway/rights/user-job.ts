// The guard of one query or job: checks its tables, folders and functions against the rights of its user.

import { KafkaError } from "@blumfeld/client";
import { connectorPlaces, type Place } from "@blumfeld/connect";
import {
  homeCatalog,
  hostsIn,
  type SecretStore,
  type ServiceContext,
  type User,
  type UserRights,
} from "@blumfeld/service";
import { storedSecretsIn } from "../../catalog/secret-options.ts";
import { isWithoutOwnLogin, type LoginData } from "../../connectors/kafka/cluster-login.ts";
import { kafkaTableOptions } from "../../connectors/kafka/kafka-options.ts";
import type { JobGuard, JobNeeds, Ownership, TableUse } from "../../jobs/job-guard.ts";
import { shortName } from "../../jobs/job-host.ts";
import type { WorkBudget } from "../../operators/base/work-meter.ts";
import type { GatewaySettings } from "../gateway-settings.ts";
import type { GatewayBudgets } from "./gateway-budgets.ts";
import { type GatewayPlaces, moduleOf } from "./gateway-places.ts";
import type { HomeCluster } from "./home-cluster.ts";
import { isKafkaTable, optionsBelow, placeholdersIn, placesOf, type TablePlace } from "./table-places.ts";

/** How long a new job waits for the coordinators of its transaction. */
const coordinatorMsMax = 5_000;

export interface GuardParts {
  readonly context: ServiceContext<GatewaySettings>;
  readonly places: GatewayPlaces;
  readonly home: HomeCluster;
  readonly secrets: SecretStore;
  readonly budgets: GatewayBudgets;
}

export class UserJob implements JobGuard {
  readonly ownership: Ownership;
  budget: WorkBudget | undefined;
  readonly #parts: GuardParts;
  readonly #user: User;
  readonly #needs: JobNeeds;
  /** That of the transaction in the gateway's cluster, as the last `check` has found it. */
  #transactionalIdPrefix: string | null = null;

  /** `user`: as whom the job runs. If that user has no name, the job gets no login, and only the lists limit it. */
  constructor(parts: GuardParts, ownership: Ownership, user: User, needs: JobNeeds) {
    this.ownership = ownership;
    this.#parts = parts;
    this.#user = user;
    this.#needs = needs;
  }

  readonly gateway = {
    catalog: () => homeCatalog(Object.fromEntries(this.#parts.context.settings.givenTexts()), this.#user),
    requirePlace: async (place: Place) =>
      this.#requireOfPlugin(await this.#parts.context.rights.of(this.#user), place, true),
    secrets: (names: readonly string[]) => this.#parts.secrets.valuesFor(this.#user, names),
  };

  async admit(): Promise<LoginData | null> {
    return this.check(await this.#parts.context.rights.of(this.#user), true);
  }

  watch(name: string, onLogin: (login: LoginData) => void, ended: (error: Error) => void): () => void {
    const { audit, rights } = this.#parts.context;
    const end = (error: Error): void => {
      audit.access(this.#user.name, { operation: "run", type: "job", name }, false);
      ended(error);
    };
    // Names are not looked up again, so that a failure of DNS ends no job.
    return rights.watch(this.#user, end, async () => onLogin((await this.check(await rights.of(this.#user), false))!));
  }

  async checkFile(path: string, operation: "read" | "write"): Promise<void> {
    const { context, places } = this.#parts;
    await places.requireFile(await context.rights.of(this.#user), "A file of the job", path, operation);
  }

  async check(rights: UserRights, asksNames: boolean): Promise<LoginData | null> {
    const { context, home, places } = this.#parts;
    const { bucket, folders, modules, tables } = this.#needs;
    this.budget = this.#parts.budgets.workOf(rights);
    await this.gateway.secrets(tables.flatMap(({ table }) => storedSecretsIn(table.table.options)));
    for (const place of modules) places.require(rights, "function", moduleOf(place));
    for (const [setting, path] of folders) await places.requireFile(rights, setting, path, "write");
    if (bucket !== undefined)
      await context.rights.requireAdministrator(this.#user, "write checkpoints to a bucket with the gateway's keys");
    const topics = { read: [] as string[], write: [] as string[] };
    let hasTransaction = false;
    for (const use of tables) {
      for (const name of placeholdersIn(use.table.table.options)) places.require(rights, "config-provider", name);
      const isAsUser = await this.#isAsUser(use);
      for (const place of placesOf(use, !isAsUser)) await this.#require(rights, place, asksNames);
      const plugin = await use.connector.plugin?.(use.table, use.operation);
      for (const place of plugin === undefined ? [] : connectorPlaces(plugin.connector, plugin.config))
        await this.#requireOfPlugin(rights, place, asksNames);
      if (!isAsUser) continue;
      const {
        delivery,
        topics: names,
        transactionalIdPrefix,
      } = kafkaTableOptions(use.table, use.connector.name !== "kafka");
      topics[use.operation].push(...names);
      if (use.operation === "read" || delivery !== "exactly-once" || hasTransaction) continue;
      // The transaction stores its checkpoint as an offset in this topic, which brokers allow only to its readers.
      hasTransaction = true;
      this.#transactionalIdPrefix = transactionalIdPrefix;
      topics.read.push(names[0]!);
    }
    if (this.#user.name === null) return null;
    await context.rights.requireTopics(this.#user, "write", topics.write);
    await context.rights.requireTopics(this.#user, "read", topics.read);
    return home.loginOf(this.#user);
  }

  /**
   * Refuses a new job at once if its user has no right on its transactional id, or on the group of the same name. The
   * brokers decide everything else when the job runs.
   */
  async checkTransaction(writerName: string): Promise<void> {
    if (this.#transactionalIdPrefix === null) return;
    const name = `${this.#transactionalIdPrefix}-${shortName(writerName)}`;
    const admin = await this.#user.admin();
    const call = { timeoutMs: coordinatorMsMax };
    const codeOf = (error: unknown): string => {
      if (error instanceof KafkaError) return error.code;
      throw error;
    };
    const [ofId, ofGroup] = await Promise.all([
      admin.describeTransaction(name, call).then(() => null, codeOf),
      admin.describeGroups([name], call).then(([group]) => group!.error?.code, codeOf),
    ]);
    const { rights } = this.#parts.context;
    // The end of the name depends on the job's name, so a right by prefix is the useful one.
    const prefix = `${this.#transactionalIdPrefix}-*`;
    if (ofId === "TRANSACTIONAL_ID_AUTHORIZATION_FAILED")
      throw rights.refusal(this.#user, { operation: "write", type: "transactional-id", name: prefix });
    if (ofGroup === "GROUP_AUTHORIZATION_FAILED")
      throw rights.refusal(this.#user, { operation: "read", type: "group", name: prefix });
  }

  async #isAsUser(use: TableUse): Promise<boolean> {
    if (this.#user.name === null || !isKafkaTable(use)) return false;
    const { home } = this.#parts;
    const properties = optionsBelow(use.table.table.options, "properties.");
    await home.learn(properties.get("bootstrap.servers") ?? "");
    return isWithoutOwnLogin(properties, home.addresses);
  }

  #require(rights: UserRights, place: TablePlace, asksNames: boolean): Promise<void> {
    const { context, home, places } = this.#parts;
    if (place.kind === "process") return context.rights.requireAdministrator(this.#user, place.what);
    const what = `The option '${place.option}'`;
    if (place.kind === "file") return places.requireFile(rights, what, place.path, place.operation);
    // The user's own clients reach the gateway's cluster and registry too, so these need no right.
    const { addresses, kind } = place;
    const foreign =
      kind === "brokers"
        ? home.foreignBrokers(addresses)
        : kind === "registry"
          ? home.foreignRegistries(addresses)
          : [addresses];
    return places.requireHosts(rights, what, foreign.flatMap(hostsIn), asksNames);
  }

  async #requireOfPlugin(rights: UserRights, place: Place, asksNames: boolean): Promise<void> {
    const { context, home, places } = this.#parts;
    const what = `The setting ${place.setting}`;
    switch (place.kind) {
      case "file":
        return places.requireFile(rights, what, place.path, place.operation);
      case "host":
        if (place.isBroker === true && home.foreignBrokers(`${place.host}:${place.port}`).length === 0) return;
        return places.requireHosts(rights, what, [place], asksNames);
      case "config-provider":
        return places.require(rights, place.kind, place.name);
      case "function":
        return places.require(rights, place.kind, moduleOf(place.name));
      case "worker":
        return context.rights.requireAdministrator(this.#user, `use a table whose ${place.setting} ${place.use}`);
      case "kafka":
        // The connector's clients have only the login in its settings, which the brokers check.
        return;
    }
  }
}
