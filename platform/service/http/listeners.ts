// The addresses on which a service listens. They come from `listeners` and the `ssl.*` settings, which mean the same as in Confluent's programs.
import type { Clock, Logger, TlsMaterial } from "@blumfeld/core/base";
import {
  formatHostAndPort,
  parseListener,
  problem,
  type SettingProblem,
  type Settings,
  SettingsRefused,
} from "@blumfeld/core/model/settings";
import { parsePrincipalMapping, subjectOf } from "@blumfeld/core/security";
import { type BoundPlace, type HttpServer, PageGuard, reachableHosts } from "@blumfeld/host/http";
import { machineName } from "@blumfeld/host/process";
import { TlsSource } from "@blumfeld/host/security";
import type { HttpSettings } from "../settings/http-settings.ts";
import { ServiceRefused } from "./service-refused.ts";

export interface Listener {
  readonly scheme: "http" | "https";
  /** The protocol's name in this address, such as `mqtt`, if the service speaks another protocol than HTTP here. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** Whether 127.0.0.1 means only that address, because the user has named it. */
  readonly isExact?: boolean;
  readonly tls: (() => TlsMaterial) | null;
}

/** The URL schemes of a service's addresses: one without TLS and one with TLS, such as `http` and `https`. */
export interface ProtocolNames {
  readonly plain: string;
  readonly secure: string;
}

const httpNames: ProtocolNames = { plain: "http", secure: "https" };

/**
 * The addresses on which to listen: those of the setting `listeners`, or the host and port in `place` if `listeners` is not set. If `place.isGiven` is true,
 * `place` is used in any case. Throws a SettingsRefused that lists every mistake.
 */
export function listenersFrom(
  settings: Settings<HttpSettings>,
  place: { readonly host: string; readonly port: number; readonly isGiven: boolean },
  parts: { readonly clock: Clock; readonly logger: Logger },
  protocol: ProtocolNames = httpNames,
): readonly Listener[] {
  const given = settings.get("listeners");
  const hasKey = settings.isGiven("ssl.keystore.location") || settings.isGiven("ssl.keystore.key");
  const own = `${hasKey ? protocol.secure : protocol.plain}://${formatHostAndPort(place.host, place.port)}`;
  const texts = place.isGiven || given.length === 0 ? [own] : given;
  const problems: SettingProblem[] = [];
  const schemes = new Map([
    ["http", "http"],
    ["https", "https"],
    [protocol.plain, "http"],
    [protocol.secure, "https"],
  ]);
  for (const entry of settings.get("listener.protocol.map")) {
    const [name = "", scheme = ""] = entry
      .toLowerCase()
      .split(":")
      .map((part) => part.trim());
    if (scheme === "http" || scheme === "https") schemes.set(name, scheme);
    else
      problems.push(
        problem(
          "listener.protocol.map",
          entry,
          "is not of the form NAME:PROTOCOL",
          "write http or https as the protocol",
        ),
      );
  }
  const listeners: Listener[] = [];
  for (const text of texts) {
    const parsed = parseListener((text.includes("://") ? text : `${protocol.plain}://${text}`).replace(/\/$/, ""));
    const name = parsed?.listenerName.toLowerCase() ?? "";
    const scheme = schemes.get(name);
    if (parsed === null || scheme === undefined || parsed.port < 0 || parsed.port > 65_535) {
      problems.push(
        problem(
          "listeners",
          text,
          "is not a valid listener address",
          `write it as ${protocol.plain}://HOST:PORT or ${protocol.secure}://HOST:PORT`,
        ),
      );
      continue;
    }
    const source = scheme === "http" ? null : tlsFrom(settings, name, parts);
    if (source !== null && "problem" in source)
      problems.push(problem(source.setting, null, source.problem, source.nextStep));
    else
      listeners.push({
        scheme: scheme as Listener["scheme"],
        name: scheme === "http" ? protocol.plain : protocol.secure,
        host: parsed.host,
        port: parsed.port,
        isExact: texts === given,
        tls: source && (() => source.now()),
      });
  }
  if (problems.length > 0) throw new SettingsRefused(problems);
  return listeners;
}

function tlsFrom(
  settings: Settings<HttpSettings>,
  listener: string,
  parts: { readonly clock: Clock; readonly logger: Logger },
) {
  return TlsSource.from({
    ...parts,
    text: tlsTextOf(settings, `listener.name.${listener}.`),
    side: "server",
    what: `the listener ${listener}`,
  });
}

/**
 * Returns a function that finds the text of a TLS setting by its name. If the setting also exists with `prefix` before its name, such as
 * `listener.name.internal.`, that one is used.
 */
export function tlsTextOf(settings: Settings<HttpSettings>, prefix: string): (name: string) => string | null {
  const own = (name: string): string | null =>
    settings.unknown.get(prefix + name) ??
    (Object.hasOwn(settings.definitions, name) ? settings.formatValue(name as keyof HttpSettings & string) : null);
  return (name) => {
    if (name !== "ssl.client.auth") return own(name);
    const isOlderForm = own("ssl.client.authentication") === "NONE" && own("ssl.client.auth") === "true";
    return isOlderForm ? "required" : (own("ssl.client.authentication") ?? "none").toLowerCase();
  };
}

/** The settings in which services say how other instances and clients address them. */
const advertisingSettings = ["host.name", "rest.advertised.host.name", "advertised.listeners"];

export function pageGuardFrom(settings: Settings<HttpSettings>, listeners: readonly Listener[], hasLogin: boolean) {
  const advertised = advertisingSettings
    .filter((name) => Object.hasOwn(settings.definitions, name))
    .flatMap((name) => (settings.formatValue(name as never) ?? "").split(","))
    .map((text) => text.replace(/^.*:\/\//, "").replace(/\/.*$/, ""));
  return new PageGuard({
    listed: settings.get("blumfeld.hosts"),
    own: [machineName(), ...advertised],
    listening: listeners.map(({ host }) => host),
    hasLogin,
  });
}

export interface BoundUrls {
  /** The addresses for clients on this machine. */
  readonly urls: readonly string[];
  /** The addresses for clients on other machines. They contain this machine's name if the service listens on all addresses. */
  readonly remoteUrls: readonly string[];
}

export interface BindOptions {
  /** The ports to try in turn if a listener's own port is taken. */
  readonly otherPorts: readonly number[];
  /** The name under which the user writes the setting `listeners`. */
  readonly setting: string;
  /** Where the parent process has bound the only listener. Nothing is bound here then. */
  readonly held?: BoundPlace | undefined;
}

/** Binds the listeners and returns their addresses. Rejects with ServiceRefused if an address is in use or cannot be used. */
export async function bind(
  server: HttpServer,
  listeners: readonly Listener[],
  { held, otherPorts, setting }: BindOptions = { otherPorts: [], setting: "listeners" },
): Promise<BoundUrls> {
  const listen = (listener: Listener, [next, ...rest]: readonly number[]): ReturnType<HttpServer["listen"]> =>
    server.listen(listener).catch((error: unknown) => {
      // Windows reports a port that another program has reserved as EACCES.
      const isTaken = ["EADDRINUSE", "EACCES"].includes((error as { code?: string }).code ?? "");
      if (isTaken && next !== undefined) return listen({ ...listener, port: next }, rest);
      throw addressRefused(error, `${listener.name}://${formatHostAndPort(listener.host, listener.port)}`, setting);
    });
  const urls: string[] = [];
  const remoteUrls: string[] = [];
  for (const listener of listeners) {
    const bound = held ?? (await listen(listener, otherPorts));
    const urlWith = (host: string): string => `${listener.name}://${formatHostAndPort(host, bound.port)}`;
    const { local, remote } = reachableHosts(bound.host);
    urls.push(urlWith(local));
    remoteUrls.push(urlWith(remote));
  }
  return { urls, remoteUrls };
}

const complaints: Readonly<Record<string, string>> = {
  EADDRINUSE: "is taken: another process listens there",
  EACCES: "may not be bound by this user",
  EADDRNOTAVAIL: "is not an address of this machine",
  ENOTFOUND: "is not an address of this machine",
};

function addressRefused(error: unknown, address: string, setting: string): unknown {
  const complaint = complaints[(error as { code?: string }).code ?? ""];
  if (complaint === undefined) return error;
  return new ServiceRefused(`${address} ${complaint}`, `choose another address in the setting ${setting}`, error);
}

/**
 * Returns a function that finds the Kafka user of a client certificate by the rules in `ssl.principal.mapping.rules`. Throws SettingsRefused if the rules are
 * not valid.
 */
export function certificateNames(settings: Settings<HttpSettings>): (certificate: Uint8Array) => string | null {
  const name = "ssl.principal.mapping.rules";
  const rules = settings.get(name) ?? "DEFAULT";
  const mapping = parsePrincipalMapping(rules);
  if ("problem" in mapping)
    throw new SettingsRefused([
      problem(name, rules, mapping.problem, "write rules as RULE:pattern/replacement/ or DEFAULT"),
    ]);
  return (certificate) => mapping(subjectOf(certificate));
}
