// Sends a user's requests to a service around the cluster, so that the user never gets more rights than their own.
//
// A service that checks the cluster's users gets the user's own login, and decides itself. Any other service cannot tell
// the users apart: it has no logins, or the console has one fixed login for it. Only administrators may use such a
// service in full.
import type { Clock } from "@blumfeld/core/base";
import { callHttp, type HttpFetch } from "@blumfeld/host/http";
import type { ServiceContext, User } from "@blumfeld/service";

export type NeighbourName = "registry" | "catalog" | "connect" | "sql" | "ksql" | "rest" | "mqtt";

/** A user of the console. */
export interface Person {
  readonly user: User;
  /** The header `Authorization` with the user's password or token. Null for a user with a certificate. */
  authorization(): Promise<string | null>;
}

export interface NeighbourOptions {
  readonly name: NeighbourName;
  /** The addresses of the service's instances, without logins. */
  readonly urls: readonly string[];
  /** The header `Authorization` with the console's fixed login. Null: it has none. */
  readonly fixed: string | null;
  /** Whether the console shows the service a certificate, which is a fixed login too. */
  readonly hasCertificate: boolean;
  /** Whether the settings say that users' logins are passed on, even if the service does not ask for them. */
  readonly isInherited: boolean;
  readonly fetch: HttpFetch;
}

export type NeighbourParts = Pick<ServiceContext, "rights" | "owners"> & { readonly clock: Clock };

/** How a service refuses a request without a login. */
interface Challenge {
  /** The header `WWW-Authenticate`. */
  readonly header: string;
  /** Whether the service is one of ours, which check the cluster's users and take delegation tokens. */
  readonly isBlumfeld: boolean;
}

/** For each service, a path that reads little, and needs a login if the service has logins. */
const probePaths = {
  registry: "/config",
  catalog: "/v1/config",
  connect: "/connector-plugins",
  sql: "/jobs/overview",
  ksql: "/info",
  rest: "/metrics",
  mqtt: "/metrics",
} as const;
const titles = {
  registry: "The Schema Registry",
  catalog: "The Iceberg catalog",
  connect: "Connect",
  sql: "The SQL gateway",
  ksql: "ksqlDB",
  rest: "The REST proxy",
  mqtt: "The MQTT gateway",
} as const;
/** How long the console remembers that a service asks for logins, and that it does not. */
const challengeMsMax = 3_600_000;
const noChallengeMsMax = 10_000;
const probeMsMax = 10_000;

/** Whether a request to the Schema Registry changes nothing. */
export const isRegistryRead = (method: string, path: string): boolean =>
  method === "GET" || (method === "POST" && /^\/(compatibility\/|subjects\/[^/]+$)/.test(path));

export class Neighbour {
  readonly #options: NeighbourOptions;
  readonly #parts: NeighbourParts;
  readonly #probes = new Map<string, { readonly challenge: Promise<Challenge | null>; untilMs: number }>();

  constructor(options: NeighbourOptions, parts: NeighbourParts) {
    this.#options = options;
    this.#parts = parts;
  }

  /**
   * `person`: null in a console without logins. `isDecoding`: the requests only fetch the schemas of records that the
   * cluster has let this user read.
   */
  fetchFor(person: Person | null, isDecoding = false): HttpFetch {
    const { fetch, fixed, isInherited, urls } = this.#options;
    const send = (url: string, init: Parameters<HttpFetch>[1], authorization: string | null) =>
      fetch(url, authorization === null ? init : { ...init, headers: { ...init.headers, authorization } });
    if (person === null) return (url, init) => send(url, init, fixed);
    return async (url, init) => {
      const base = urls.find((one) => url.startsWith(`${one}/`)) ?? urls[0]!;
      const challenge = await this.#challengeOf(base);
      // A service with a fixed login may belong to somebody else, who must not get the passwords of the cluster's users.
      if (challenge !== null && (fixed === null || challenge.isBlumfeld))
        return send(url, init, await this.#loginOf(person, challenge));
      const path = url.slice(base.length).split("?", 1)[0]!;
      if (isDecoding || (await this.#mayShare(person.user, init.method, path)))
        return send(url, init, fixed ?? (isInherited ? await person.authorization() : null));
      return this.#refusal(person.user);
    };
  }

  /** The user's own login. If the service asks for another kind, a delegation token stands for the user. */
  async #loginOf({ authorization, user }: Person, challenge: Challenge): Promise<string | null> {
    const own = await authorization();
    if (!challenge.isBlumfeld) return own;
    if (own === null) return user.authorization();
    if (new RegExp(`\\b${own.split(" ", 1)[0]}\\b`, "i").test(challenge.header)) return own;
    const owner = { name: user.name!, isScramUser: user.isScramUser === true };
    return (await this.#parts.owners.userOf(owner).authorization()) ?? own;
  }

  async #mayShare(user: User, method: string, path: string): Promise<boolean> {
    const { fixed, hasCertificate, name } = this.#options;
    const { rights } = this.#parts;
    const isOpen = fixed === null && !hasCertificate;
    if (isOpen && (name === "rest" || name === "mqtt" || (name === "registry" && isRegistryRead(method, path))))
      return true;
    const [, area, subject] =
      (name === "registry" && /^\/(subjects|config|compatibility\/subjects)\/([^/]+)/.exec(path)) || [];
    if (subject === undefined) return (await rights.of(user)).isAdministrator;
    const change = area === "config" ? "alter" : method === "DELETE" ? "delete" : "write";
    const operation = isRegistryRead(method, path) ? "read" : change;
    return rights.allows(user, { type: "subject", name: decodeURIComponent(subject), operation });
  }

  /** A refusal in the format of the services, so that their clients report it as they report others. */
  #refusal(user: User): Response {
    const { fixed, hasCertificate, name } = this.#options;
    const [reason, nextStep] =
      fixed === null && !hasCertificate
        ? ["asks for no login", "start it with authentication.method=BASIC"]
        : ["knows only the console's fixed login", "let it check the cluster's users, and remove that login"];
    const who = name === "registry" ? "administrators and users with an ACL for the subject" : "administrators";
    const message = `${titles[name]} ${reason}, so only ${who} may do this through the console, not User:${user.name}; ${nextStep}`;
    if (name === "catalog") return Response.json({ error: { message } }, { status: 403 });
    return Response.json({ error_code: 40301, message, errors: [message] }, { status: 403 });
  }

  /** Null if the service answers without a login. */
  #challengeOf(base: string): Promise<Challenge | null> {
    const nowMs = this.#parts.clock.monotonicMs();
    const known = this.#probes.get(base);
    if (known !== undefined && nowMs < known.untilMs) return known.challenge;
    const probe = { challenge: this.#probe(base), untilMs: nowMs + noChallengeMsMax };
    this.#probes.set(base, probe);
    probe.challenge.then(
      (challenge) => {
        if (challenge !== null) probe.untilMs = nowMs + challengeMsMax;
      },
      () => this.#probes.delete(base),
    );
    return probe.challenge;
  }

  async #probe(base: string): Promise<Challenge | null> {
    const { fetch, name } = this.#options;
    const probe = { fetch, redirect: "manual", timeoutMs: probeMsMax, bytesMax: 1024, isCutOff: true } as const;
    const { headers, status } = await callHttp(base + probePaths[name], probe);
    if (status >= 500) throw new Error(`it responded with ${status}`);
    if (status !== 401) return null;
    const isBlumfeld = (await callHttp(`${base}/live`, probe)).text() === "ok\n";
    return { header: headers.get("www-authenticate") ?? "", isBlumfeld };
  }
}
