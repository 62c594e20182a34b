// Turns the settings that every service has into the options of its parts: limits, CORS, logins, audit log.
import type { ClientOptions } from "@blumfeld/client";
import type { Clock, Logger } from "@blumfeld/core/base";
import { problem, type Settings, SettingsRefused } from "@blumfeld/core/model/settings";
import { parseSuperUsers } from "@blumfeld/core/security";
import { HttpClient, type HttpFetch } from "@blumfeld/host/http";
import { type CertificateUser, storesNamedIn, TlsSource, tlsForClient } from "@blumfeld/host/security";
import { certificateNames, type Listener, tlsTextOf } from "./http/listeners.ts";
import type { LoginMethod, LoginParts } from "./login/logins.ts";
import type { ServiceProtocol } from "./service.ts";
import type { HttpSettings } from "./settings/http-settings.ts";

/** `headersMsMax`: how long a client may take to send a request's headers. `unreadMsMax`: how long it may read nothing of a response. */
const headersMsMax = 10_000;
const unreadMsMax = 60_000;
const connectionCountMax = 10_000;
const connectionCountPerPeerMax = 2_000;

export const factsFrom = (settings: Settings<HttpSettings>) => ({
  gracefulMs: settings.get("shutdown.graceful.ms"),
  hasLogin:
    settings.get("authentication.method") !== "NONE" || tlsTextOf(settings, "")("ssl.client.auth") === "required",
});

export const auditFrom = (settings: Settings<HttpSettings>) => ({
  isOn: settings.isGiven("blumfeld.audit.enable") ? settings.get("blumfeld.audit.enable") : null,
  topic: settings.get("blumfeld.audit.topic"),
});

export function limitsFrom(settings: Settings<HttpSettings>, protocol: ServiceProtocol | undefined) {
  const given = settings.isGiven("server.connection.limit") ? settings.get("server.connection.limit") : 0;
  const connections = given === 0 ? (protocol?.connectionCountMax ?? connectionCountMax) : given;
  return {
    headersMsMax,
    unreadMsMax,
    connectionCountPerPeerMax: protocol === undefined ? connectionCountPerPeerMax : connections,
    idleMsMax: settings.get("idle.timeout.ms"),
    headerBytesMax: settings.get("max.request.header.size"),
    connectionCountMax: connections,
  };
}

export function corsFrom(settings: Settings<HttpSettings>) {
  const origins = settings.get("access.control.allow.origin") ?? "";
  if (origins.trim() === "") return null;
  return {
    origins: origins.split(",").map((origin) => origin.trim()),
    methods: settings.get("access.control.allow.methods") || "GET,POST,PUT,PATCH,DELETE,HEAD",
    headers: settings.get("access.control.allow.headers") ?? "",
  };
}

/** Reads from the settings how users log in to the service. Throws SettingsRefused if the service asks for logins that the cluster could not check. */
export function loginFrom(
  settings: Settings<HttpSettings>,
  cluster: ClientOptions,
): Pick<LoginParts, "method" | "realm" | "mechanism" | "cluster" | "nameIn" | "nameClaim" | "superUsers"> {
  const method = settings.get("authentication.method") as LoginMethod;
  if (method !== "NONE" && cluster.sasl === undefined) {
    const nextStep =
      "let the service log in to the cluster itself, with security.protocol=SASL_SSL and sasl.jaas.config";
    const complaint = "needs a cluster that checks logins, and the service connects without one";
    throw new SettingsRefused([problem("authentication.method", method, complaint, nextStep)]);
  }
  const superUsers = parseSuperUsers(settings.get("super.users") ?? "");
  if ("wrong" in superUsers)
    throw new SettingsRefused([
      problem("super.users", superUsers.wrong, "is not a principal", "write User:alice;User:bob"),
    ]);
  const own = cluster.sasl?.mechanism;
  const isPassword = own === "PLAIN" || own === "SCRAM-SHA-256" || own === "SCRAM-SHA-512";
  const mechanism = settings.get("blumfeld.authentication.mechanism") ?? (isPassword ? own : "SCRAM-SHA-512");
  return {
    method,
    cluster,
    mechanism: mechanism as LoginParts["mechanism"],
    realm: settings.get("authentication.realm") ?? "",
    superUsers,
    nameClaim: settings.get("sasl.oauthbearer.sub.claim.name") ?? "sub",
    nameIn: certificateNames(settings),
  };
}

/**
 * Returns the `fetch` with which this instance sends requests to the other instances of the service. Throws SettingsRefused if a certificate file cannot be
 * used.
 */
export function peerFetchFrom(
  settings: Settings<HttpSettings>,
  parts: { readonly clock: Clock; readonly logger: Logger },
): HttpFetch {
  const names = ["ssl.keystore.location", "ssl.keystore.key", "ssl.truststore.location", "ssl.truststore.certificates"];
  if (names.every((name) => !settings.isGiven(name as keyof HttpSettings & string))) return new HttpClient().fetch;
  const text = tlsTextOf(settings, "");
  const tls = TlsSource.from({ ...parts, text, side: "client", what: "the connection to other instances" });
  if ("problem" in tls) throw new SettingsRefused([problem(tls.setting, null, tls.problem, tls.nextStep)]);
  return new HttpClient({ tls: () => tls.now() }).fetch;
}

/** The parts of a service whose certificates can expire. */
export function certificateUsersOf(
  listeners: readonly Listener[],
  cluster: ClientOptions,
  parts: { readonly clock: Clock; readonly logger: Logger },
): CertificateUser[] {
  const users = new Map(listeners.map(({ host, name, port, tls }) => [`the listener ${name}://${host}:${port}`, tls]));
  if (typeof cluster.tls !== "object" || cluster.tls === null) return [...users];
  const what = "the connection to the cluster";
  const tls = tlsForClient(cluster.tls, { ...parts, what });
  if ("problem" in tls) throw new SettingsRefused([problem(tls.setting, null, tls.problem, tls.nextStep)]);
  return [...users, [what, tls]];
}

/** The stores with which the service's parts connect to a registry, or to Kafka with settings of their own. */
export function clientStoresOf(settings: ReadonlyMap<string, string>) {
  return storesNamedIn(Object.fromEntries(settings)).filter(({ setting }) =>
    /\b(registry|producer|consumer|admin)\.ssl\./.test(setting),
  );
}
