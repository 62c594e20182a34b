// The gateway's own cluster and registry: by which addresses tables name them, and how a user logs in there.

import type { RegistryConnection } from "@blumfeld/registry/client";
import { withoutLogins, withoutOwnLogin } from "@blumfeld/registry/client/from-settings";
import { authorizationOf, type ServiceContext, type User } from "@blumfeld/service";
import { defaultRegistryUrl } from "../../catalog/registered-schemas.ts";
import { addressesIn } from "../../connectors/addresses.ts";
import type { LoginData } from "../../connectors/kafka/cluster-login.ts";
import { withProtocol } from "./table-places.ts";

/** How long the cluster may take to name its brokers. */
const clusterMsMax = 10_000;

export class HomeCluster {
  readonly #context: Pick<ServiceContext, "admin" | "cluster">;
  readonly #registry: RegistryConnection | undefined;
  readonly #bootstrapServers: string;
  /** The addresses of the brokers. They are never forgotten, because a broker that is down is not listed. */
  readonly #addresses: Set<string>;

  constructor(context: Pick<ServiceContext, "admin" | "cluster">, registry: RegistryConnection | undefined) {
    this.#context = context;
    this.#registry = registry;
    this.#bootstrapServers = [context.cluster.bootstrapServers].flat().join(",");
    this.#addresses = new Set(addressesIn(this.#bootstrapServers));
  }

  get addresses(): string {
    return [...this.#addresses].join(",");
  }

  /** Asks the cluster for its brokers, if a table lists an address that is not known to be one of them. */
  async learn(list: string): Promise<void> {
    if (this.foreignBrokers(list).length === 0) return;
    for (const { host, port } of (await this.#context.admin.describeCluster({ timeoutMs: clusterMsMax })).nodes)
      this.#addresses.add(addressesIn(`${host.includes(":") ? `[${host}]` : host}:${port}`)[0]!);
  }

  foreignBrokers(list: string): string[] {
    return list
      .split(",")
      .flatMap((one) => (addressesIn(one).every((each) => this.#addresses.has(each)) ? [] : one.trim()));
  }

  foreignRegistries(list: string): string[] {
    const urls = String(this.#registry?.url ?? defaultRegistryUrl)
      .split(",")
      .map(withProtocol)
      .join(",");
    const own = ["", ...addressesIn(withoutLogins(urls))];
    return list.split(",").flatMap((one) => (own.includes(addressesIn(withoutLogins(one))[0] ?? "") ? [] : one.trim()));
  }

  /** Rejects with an HttpError 401 if the user was deleted. */
  async loginOf(user: User): Promise<LoginData> {
    const { sasl, tls } = await user.clientOptions();
    const plain = sasl && { ...sasl, ...(sasl.mechanism === "OAUTHBEARER" && { token: await sasl.token() }) };
    const cluster = { addresses: this.addresses, bootstrapServers: this.#bootstrapServers, tls, sasl: plain };
    const registry = this.#registry;
    if (registry === undefined || sasl === this.#context.cluster.sasl)
      return { ...cluster, registry, authorization: null };
    const authorization = await authorizationOf(user);
    return { ...cluster, registry: withoutOwnLogin(registry), authorization };
  }
}
