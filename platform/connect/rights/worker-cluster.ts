// Recognises the worker's own cluster in the settings of a Kafka client. The owner's login is sent nowhere else.
import type { ClientOptions } from "@blumfeld/client";
import { type Host, hostsIn } from "@blumfeld/service";
import { isSecurityName } from "../runtime/clients/client-settings.ts";

const formatAddress = ({ host, port }: Host): string =>
  `${host.toLowerCase().replace(/^localhost$/, "127.0.0.1")}:${port}`;
const serversIn = (list: string): Host[] => list.split(",").flatMap((server) => hostsIn(server.trim()));

export class WorkerCluster {
  readonly #addresses: ReadonlySet<string>;

  constructor({ bootstrapServers }: ClientOptions, brokers: readonly Host[]) {
    this.#addresses = new Set([...serversIn(String(bootstrapServers)), ...brokers].map(formatAddress));
  }

  has(broker: Host): boolean {
    return this.#addresses.has(formatAddress(broker));
  }

  /** The part of `owner` that a client with these settings gets. Null if it names another cluster, or a login of its own. */
  loginFor(settings: ReadonlyMap<string, string>, owner: ClientOptions): Partial<ClientOptions> | null {
    const servers = settings.get("bootstrap.servers");
    if ([...settings.keys()].some(isSecurityName)) return null;
    if (servers !== undefined && !serversIn(servers).every((server) => this.has(server))) return null;
    const { bootstrapServers, sasl, tls } = owner;
    return { ...(servers === undefined ? {} : { bootstrapServers }), ...(sasl && { sasl }), ...(tls && { tls }) };
  }
}
