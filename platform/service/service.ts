// What a service is: a name, a table of settings, and a function that starts it with everything a service needs.
import type { Admin, ClientOptions } from "@blumfeld/client";
import type { Clock, Logger, Meter, Random, Timers } from "@blumfeld/core/base";
import type { Settings } from "@blumfeld/core/model/settings";
import type { HttpFetch, OtherProtocol } from "@blumfeld/host/http";
import type { BrokerLoggers } from "@blumfeld/host/logging";
import type { CertificateWatch } from "@blumfeld/host/security";
import type { HttpError } from "./http/http-error.ts";
import type { HttpService } from "./http/http-service.ts";
import type { MediaTypes } from "./http/media-type.ts";
import type { LoginExchange, ScramMechanism } from "./login/login-exchange.ts";
import type { Credentials } from "./login/logins.ts";
import type { User } from "./login/user.ts";
import type { Audit } from "./rights/audit.ts";
import type { Owners } from "./rights/owners.ts";
import type { Rights } from "./rights/rights.ts";
import type { ServiceDefinitions } from "./settings/definition.ts";
import type { HttpSettings } from "./settings/http-settings.ts";
import type { SettingsSources } from "./settings/read-settings.ts";

export interface Service<D extends ServiceDefinitions = ServiceDefinitions> {
  /** The name in commands such as `blum start --with registry` and `blum registry start`. */
  readonly name: string;
  /** The service's name in messages for users, such as "Schema Registry". */
  readonly title: string;
  /** The default port. It is that of the program that this service replaces, such as Confluent's Schema Registry. */
  readonly port: number;
  /** Another protocol that the service speaks on the same addresses as HTTP. The service accepts it after a call of `ServiceContext.serve`. */
  readonly protocol?: ServiceProtocol;
  /** The definitions of the service's own settings. Every service also has the settings of HTTP and TLS. */
  readonly settings: D;
  /** The present name for each earlier name of a setting. Existing files still use the earlier ones. */
  readonly olderNames?: Readonly<Record<string, string>>;
  /** The older settings for the host and the port of the listener. They apply if `listeners` is not set. */
  readonly olderListener?: { readonly host: string; readonly port: string };
  /** The prefix of the settings for the service's Kafka clients, such as `kafkastore.`; empty if they have none. */
  readonly clusterPrefix: string;
  /**
   * Settings with these prefixes are not in `settings`, because parts of the service read them. For example, Connect's converters read `value.converter.…`. The
   * user is not warned that such settings are unknown.
   */
  readonly partPrefixes?: readonly string[];
  /** The prefix of the service's environment variables, such as `SCHEMA_REGISTRY_`. */
  readonly environmentPrefix: string;
  /**
   * For a service whose settings `ssl.…` belong to its Kafka clients: the prefix of the TLS settings for its HTTPS listeners, such as `listeners.https.`. Other
   * services leave this out.
   */
  readonly listenerPrefix?: string;
  /** The setting that names the Kafka group in which the service's instances share their work, if they have one. */
  readonly groupSetting?: string;
  /** That group itself, if no setting changes it. */
  readonly groupId?: string;
  /** Whether the service stores state in its cluster. It then waits while the cluster is a standby. */
  readonly followsRole?: boolean;
  /** For a service that serves the readers of a standby: the setting that names its topic. It waits only while that is empty. */
  readonly copiedTopicSetting?: string;
  /** The media types of JSON responses, the default first. Default: application/json. */
  readonly mediaTypes?: MediaTypes;
  /** Returns the body of the response to a request that has failed. Default: `{"error_code": 404, "message": "…"}`. */
  readonly errorBody?: (error: HttpError) => unknown;
  /** Declares the routes, and resolves when the service can answer. Until then requests get 503. */
  start(context: ServiceContext<D>): Promise<StartedService>;
}

export interface ServiceProtocol {
  /** The protocol's names in addresses, without and with TLS, such as `mqtt` and `mqtts`. */
  readonly plain: string;
  readonly secure: string;
  /** The default port with TLS. */
  readonly securePort: number;
  /** The most connections, unless the setting `server.connection.limit` says otherwise. There is no separate limit for the clients behind one address. */
  readonly connectionCountMax: number;
}

export interface ServiceContext<D extends ServiceDefinitions = ServiceDefinitions> {
  readonly settings: Settings<D & HttpSettings>;
  readonly http: Pick<HttpService, "route" | "guard" | "acceptsHost">;
  /**
   * Accepts connections with the service's other protocol, on the same addresses as HTTP. The first byte of a connection shows which protocol it has. The other
   * protocol may also come in WebSockets.
   */
  readonly serve: (protocol: OtherProtocol) => Promise<void>;
  /** Finds the Kafka user of a client that does not use HTTP. Fails with an HttpError: 401 if the login is wrong, 503 if the cluster cannot check it. */
  readonly logIn: (credentials: Credentials) => User | Promise<User>;
  /**
   * Finds the Kafka user with this name and password, for a service that asks for them itself, as on a page of its own. Fails like `logIn`. The cluster has to
   * check logins, so `cluster.sasl` must be set.
   */
  readonly logInWithPassword: (name: string, password: string) => User | Promise<User>;
  /** Finds the Kafka user with this OAuth access token, for a service that fetches tokens itself. Fails like `logIn`. */
  readonly logInWithToken: (token: string) => User | Promise<User>;
  /**
   * Begins a login with SCRAM, in which a broker checks the client's messages. This works only if the brokers require logins, and issue delegation tokens to
   * the service for its users. Throws an HttpError 503 if too many logins are being checked.
   */
  readonly logInByExchange: (mechanism: ScramMechanism) => LoginExchange;
  /** Whether requests need a login or a client certificate. */
  readonly hasLogin: boolean;
  /** Decides what a user may do, and watches work that outlasts a request. */
  readonly rights: Omit<Rights, "close">;
  /** Lets stored work run as its owner. */
  readonly owners: Omit<Owners, "close">;
  /** The audit log. Refused HTTP requests and those that change something are written to it without the service's help. */
  readonly audit: Pick<Audit, "access" | "change" | "failedLogin">;
  /** The service's addresses for clients on this machine. */
  readonly urls: readonly string[];
  /** The service's addresses for clients on other machines, in the same order as `urls`. */
  readonly remoteUrls: readonly string[];
  /** `fetch` for other instances of this service: trusts `ssl.truststore.…`, and shows this service's certificate to those that ask for one. */
  readonly peerFetch: HttpFetch;
  /** Options for clients that act as the service itself. */
  readonly cluster: ClientOptions;
  /** An admin client that acts as the service itself. It is closed after the service. */
  readonly admin: Admin;
  /**
   * Whether the service must change nothing outside its cluster. The result holds until the service closes, and is
   * always false without `followsRole`. It may have to wait for the cluster.
   */
  readonly isRehearsal: () => Promise<boolean>;
  readonly logger: Logger;
  /** The levels of the process's loggers, for a service whose users may change them. Null if the logger has no levels. */
  readonly loggers: Pick<BrokerLoggers, "levelOf" | "setLevel"> | null;
  readonly meter: Meter;
  /** Announces the ends of certificates. It has those of the listeners and of the connection to the cluster. */
  readonly certificates: CertificateWatch;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Empty, or the path below which this instance answers, such as `/clusters/test`. */
  readonly basePath: string;
  /**
   * Starts a further instance with settings of its own, which answers below `path` on this one's listeners and stops
   * with it. The environment's variables for settings do not apply to it. Call this while the service starts.
   */
  readonly startBelow: <E extends ServiceDefinitions>(
    path: string,
    service: Service<E>,
    sources: Omit<SettingsSources, "environment"> & { readonly bootstrapServers?: string | undefined },
  ) => Promise<void>;
  /** Stops the service. Call this if it has lost something that it cannot work without. */
  readonly fail: (error: unknown) => void;
  /** Stops the service because nobody needs it any more. Its program then ends without an error. */
  readonly end: () => void;
}

export interface StartedService {
  /** Called when the service begins to stop, while requests are still being handled. Answers that would go on for long have to end now. */
  stopping?(): void;
  /** Ends what the service has started itself. Called when no request is being handled any more. */
  close(): Promise<void> | void;
  /** The reason why the service cannot work now, for /health; null if it can. */
  trouble?(): string | null;
  /** Takes the text of /metrics, and returns the part that this user may see. Default: all of it. */
  metricsFor?(user: User, text: string): Promise<string>;
}

/** Returns the service unchanged, with the exact types of its settings. */
export function defineService<const D extends ServiceDefinitions>(service: Service<D>): Service<D> {
  return service;
}
