// Stand-ins for what the console's logins get from outside: the time, the cluster's checks of users, and requests.
import type { Admin } from "@blumfeld/client";
import { type Logger, seededRandom, type Timers } from "@blumfeld/core/base";
import { parseSettings } from "@blumfeld/core/settings";
import { HttpError, httpSettings, type User } from "@blumfeld/service";
import type { PeopleOptions, PersonRequest } from "../../requests/people.ts";
import { consoleSettings } from "../../requests/settings.ts";

export const idleMsMax = 60_000;
export const allLogins: PeopleOptions = {
  isLoginNeeded: true,
  sessionIdleMsMax: idleMsMax,
  takesPasswords: true,
  takesTokens: true,
  takesCertificates: true,
};

/** The parts of a service's context that logins use. Time passes only when a test says so, and no timer fires. */
export class LoginLab {
  /** It does not begin at 0, so that a sum of two times differs from their difference. */
  nowMs = 5_000_000;
  readonly basePath: string;
  readonly clock = { monotonicMs: () => this.nowMs, wallMs: () => 1_700_000_000_000 + this.nowMs };
  readonly timers: Timers = { after: () => ({ cancel() {} }), atTurnEnd() {}, nextTurn() {} };
  readonly random = seededRandom(1);
  /** The fields and the message of each line in the log, by level. */
  readonly logged: Record<"debug" | "warn", unknown[][]> = { debug: [], warn: [] };
  readonly logger: Logger = {
    debug: (...line) => void this.logged.debug.push(line),
    info() {},
    warn: (...line) => void this.logged.warn.push(line),
    error() {},
    child: () => this.logger,
  };
  /** The cluster's passwords by user, and its users by token. */
  readonly passwords = new Map([
    ["ann", "ann-secret"],
    ["bob", "bob-secret"],
  ]);
  readonly tokens = new Map([["ann-token", "ann"]]);
  /** If it is set, every check of a login fails with it, as when no broker responds. */
  outage: Error | null = null;
  /** Like a service, the lab returns the same object for a user until it forgets that user's login. */
  readonly users = new Map<string, User>();

  constructor(basePath = "") {
    this.basePath = basePath;
  }

  userNamed(name: string): User {
    const user = this.users.get(name) ?? {
      name,
      admin: async () => ({ actsAs: name }) as unknown as Admin,
      // No test sends a request with these options, and a client connects only for a request.
      clientOptions: async () => ({ bootstrapServers: "127.0.0.1:9092", clientId: name }),
      authorization: async () => null,
    };
    this.users.set(name, user);
    return user;
  }

  readonly logInWithPassword = (name: string, password: string): Promise<User> =>
    this.#check(this.passwords.get(name) === password ? name : undefined);

  readonly logInWithToken = (token: string): Promise<User> => this.#check(this.tokens.get(token));

  /** The bytes of a certificate are the name of its user. */
  readonly logIn = ({ certificate }: PersonRequest["credentials"]): Promise<User> =>
    this.#check(certificate === null ? undefined : Buffer.from(certificate).toString());

  async #check(name: string | undefined): Promise<User> {
    if (this.outage !== null) throw this.outage;
    if (name === undefined) throw new HttpError(401, "Unauthorized");
    return this.userNamed(name);
  }
}

export interface LabRequest extends PersonRequest {
  /** What the audit log was told about the request's user. */
  readonly identified: (User | string)[];
}

export function requestWith(parts: { cookie?: string; authorization?: string; certificate?: string } = {}): LabRequest {
  const { authorization, certificate, cookie } = parts;
  const identified: LabRequest["identified"] = [];
  return {
    headers: cookie === undefined ? {} : { cookie },
    credentials: { authorization, certificate: certificate === undefined ? null : Buffer.from(certificate) },
    identified,
    identify: (user) => void identified.push(user),
  };
}

/** What a browser sends back after this header `Set-Cookie`. */
export const cookieOf = (setCookie: string | undefined): string => setCookie?.split(";")[0] ?? "";

export function settingsWith(properties: Readonly<Record<string, string>>) {
  const outcome = parseSettings({ ...httpSettings, ...consoleSettings }, properties);
  if (!outcome.ok) throw new Error(outcome.problems.map(({ message }) => message).join("\n"));
  return outcome.settings;
}
