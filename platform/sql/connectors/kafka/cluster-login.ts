// The login with which a query or job reaches the gateway's own cluster and registry as its user. It is never among a
// table's options, and it is sent only to the gateway's own addresses, whichever other ones the table lists.
import {
  adminOptionsFromProperties,
  type ClientKind,
  type ClientOptions,
  consumerOptionsFromProperties,
  type FromProperties,
  producerOptionsFromProperties,
  type SaslOptions,
  settingsFor,
} from "@blumfeld/client";
import type { RegistryConnection } from "@blumfeld/registry/client";
import { isAmong } from "../addresses.ts";

type Properties = ReadonlyMap<string, string>;

/** A login at one moment. It has only plain data, so that it can be copied into threads. */
export interface LoginData {
  /** All addresses by which a table may name the cluster, with commas between them. */
  readonly addresses: string;
  readonly bootstrapServers: string;
  readonly tls: ClientOptions["tls"];
  /** As `SaslOptions`, except that a bearer token is a string. */
  readonly sasl: Readonly<Record<string, unknown>> | undefined;
  readonly registry: RegistryConnection | undefined;
  /** The header for the registry. Null: `registry` has the login. */
  readonly authorization: string | null;
}

/** Whether a table with these properties names the cluster at `addresses`, and has no login of its own. */
export const isWithoutOwnLogin = (properties: Properties, addresses: string): boolean =>
  isAmong(properties.get("bootstrap.servers") ?? "", addresses) &&
  ![...properties.keys()].some((name) => /^(sasl\.jaas\.config$|sasl\.oauthbearer\.|ssl\.keystore\.)/.test(name));

/** Clients read `data` at each login and request, so they follow a delegation token that is replaced. */
export class ClusterLogin {
  data: LoginData;

  constructor(data: LoginData) {
    this.data = data;
  }

  get client(): ClientOptions {
    const { bootstrapServers, sasl, tls } = this.data;
    return { bootstrapServers, ...(tls && { tls }), ...(sasl && { sasl: following(() => this.data.sasl!) }) };
  }

  get registry(): RegistryConnection | undefined {
    const { authorization, registry } = this.data;
    if (registry === undefined || authorization === null) return registry;
    const current = (): string => this.data.authorization!;
    return {
      ...registry,
      headers: {
        get authorization() {
          return current();
        },
      },
    };
  }
}

function following(current: () => Readonly<Record<string, unknown>>): SaslOptions {
  const first = current();
  if ("token" in first) return { ...first, token: () => Promise.resolve(current().token) } as SaslOptions;
  if (!("password" in first)) return first as unknown as SaslOptions;
  return {
    ...first,
    get username() {
      return current().username;
    },
    get password() {
      return current().password;
    },
  } as SaslOptions;
}

const optionsFor =
  <Options>(kind: ClientKind, convert: (properties: Properties) => FromProperties<Options>) =>
  (properties: Properties, login: ClusterLogin | undefined): Options => {
    if (login === undefined || !isWithoutOwnLogin(properties, login.data.addresses))
      return convert(settingsFor(kind, properties).settings).options;
    const others = new Map([...properties].filter(([name]) => !/^(security|sasl|ssl)\./.test(name)));
    return { ...convert(settingsFor(kind, others).settings).options, ...login.client };
  };

/** The options of the clients for a table with these properties. */
export const adminOptionsOf = optionsFor("admin", adminOptionsFromProperties);
export const consumerOptionsOf = optionsFor("consumer", consumerOptionsFromProperties);
export const producerOptionsOf = optionsFor("producer", producerOptionsFromProperties);
