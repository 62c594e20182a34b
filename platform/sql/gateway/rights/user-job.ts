// The guard of one query or job: checks its tables, folders and functions against the rights of its user.
import type { ServiceContext, User, UserRights } from "@blumfeld/service";
import { isWithoutOwnLogin, type LoginData } from "../../connectors/kafka/cluster-login.ts";
import { kafkaTableOptions } from "../../connectors/kafka/kafka-options.ts";
import type { JobGuard, JobNeeds, Ownership, TableUse } from "../../jobs/job-guard.ts";
import type { GatewaySettings } from "../gateway-settings.ts";
import { type GatewayPlaces, moduleOf } from "./gateway-places.ts";
import type { HomeCluster } from "./home-cluster.ts";
import { isKafkaTable, optionsBelow, placeholdersIn, placesOf, type TablePlace } from "./table-places.ts";

export interface GuardParts {
  readonly context: ServiceContext<GatewaySettings>;
  readonly places: GatewayPlaces;
  readonly home: HomeCluster;
}

export class UserJob implements JobGuard {
  readonly ownership: Ownership;
  readonly #parts: GuardParts;
  readonly #user: User;
  readonly #needs: JobNeeds;

  /** `user`: as whom the job runs. If that user has no name, the job gets no login, and only the lists limit it. */
  constructor(parts: GuardParts, ownership: Ownership, user: User, needs: JobNeeds) {
    this.ownership = ownership;
    this.#parts = parts;
    this.#user = user;
    this.#needs = needs;
  }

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
    const { folders, modules, tables } = this.#needs;
    for (const place of modules) places.require(rights, "function", moduleOf(place));
    for (const [setting, path] of folders) await places.requireFile(rights, setting, path, "write");
    const topics = { read: [] as string[], write: [] as string[] };
    let hasTransaction = false;
    for (const use of tables) {
      for (const name of placeholdersIn(use.table.table.options)) places.require(rights, "config-provider", name);
      const isAsUser = await this.#isAsUser(use);
      for (const place of placesOf(use, !isAsUser)) await this.#require(rights, place, asksNames);
      const plugin = await use.connector.plugin?.(use.table);
      if (plugin !== undefined) await places.requirePlugin(rights, plugin, use.operation, asksNames);
      if (!isAsUser) continue;
      const { delivery, topics: names } = kafkaTableOptions(use.table, use.connector.name !== "kafka");
      topics[use.operation].push(...names);
      if (use.operation === "read" || delivery !== "exactly-once" || hasTransaction) continue;
      // The transaction stores its checkpoint as an offset in this topic, which brokers allow only to its readers.
      hasTransaction = true;
      topics.read.push(names[0]!);
    }
    if (this.#user.name === null) return null;
    await context.rights.requireTopics(this.#user, "write", topics.write);
    await context.rights.requireTopics(this.#user, "read", topics.read);
    return home.loginOf(this.#user);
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
    return places.requireHosts(rights, what, foreign, asksNames);
  }
}
