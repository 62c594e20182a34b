// Finds out who has sent a request: by a session's cookie, a password or a token in the header `Authorization`, or a
// client certificate. The cluster checks each of them, and checks them again every 10 to 20 s.

import type { TlsOptions } from "@blumfeld/client";
import { basicAuthorization } from "@blumfeld/host/http";
import { HttpError, type HttpRequest, type ServiceContext, type User } from "@blumfeld/service";
import { ConsoleError } from "../base/console-error.ts";
import type { Person } from "./neighbour-fetch.ts";
import { type SessionLogin, Sessions } from "./sessions.ts";

export type PersonRequest = Pick<HttpRequest, "headers" | "credentials" | "identify">;

export interface PeopleOptions {
  readonly isLoginNeeded: boolean;
  readonly sessionIdleMsMax: number;
  /** The kinds of login that the console accepts. */
  readonly takesPasswords: boolean;
  readonly takesTokens: boolean;
  readonly takesCertificates: boolean;
}

export interface Found {
  /** Null in a console without logins. */
  readonly person: Person | null;
  /** Plans, queries, downloads and limits belong to a session. A user without a cookie has one for all requests. */
  readonly session: string;
}

type Parts = Pick<ServiceContext, "basePath" | "clock" | "random" | "logIn" | "logInWithPassword" | "logInWithToken">;

export const isUnauthorized = (error: unknown): boolean => error instanceof HttpError && error.status === 401;

export const hasCertificate = (tls: TlsOptions | boolean | undefined): boolean =>
  typeof tls === "object" &&
  (tls.cert !== undefined ||
    Object.keys(tls.settings ?? {}).some((name) => /^ssl\.keystore\.(location|key)$/.test(name)));

export class People {
  readonly sessions: Sessions;
  readonly #parts: Parts;
  readonly #options: PeopleOptions;

  constructor(parts: Parts, options: PeopleOptions) {
    this.#parts = parts;
    this.#options = options;
    this.sessions = new Sessions(parts, options.sessionIdleMsMax, parts.basePath);
  }

  /** Throws a ConsoleError with `LOGIN_NEEDED` if the request has no valid login. `ended` gets the user of a session that ends. */
  async of(request: PersonRequest, ended: (user: User) => void): Promise<Found> {
    const { cookie } = request.headers;
    const session = this.sessions.find(cookie);
    let person: Person | null;
    try {
      person = await (session?.login.person() ?? this.#byCredentials(request));
    } catch (error) {
      if (!isUnauthorized(error)) throw error;
      this.sessions.end(cookie);
      if (session !== null) {
        request.identify(session.user.name!);
        ended(session.user);
      }
      throw loginNeeded();
    }
    if (person === null && this.#options.isLoginNeeded) throw loginNeeded();
    if (person === null) return { person, session: "" };
    request.identify(person.user);
    if (session !== null) session.user = person.user;
    return { person, session: session?.id ?? `user ${person.user.name}` };
  }

  /** A login whose password the cluster checks whenever it is used. */
  passwordLogin(name: string, password: string): SessionLogin {
    const authorization = async (): Promise<string> => basicAuthorization(`${name}:${password}`);
    return {
      person: async () => {
        if (!this.#options.takesPasswords) throw new HttpError(401, "Unauthorized");
        return { user: await this.#parts.logInWithPassword(name, password), authorization };
      },
    };
  }

  /** Lets the cluster check a login, and begins a session. Returns the HTTP header that sets its cookie. */
  async begin(request: PersonRequest, login: SessionLogin): Promise<Found & { readonly cookie: string }> {
    const person = await login.person();
    request.identify(person.user);
    const { cookie, id } = this.sessions.begin(person.user, login);
    return { person, session: id, cookie };
  }

  async #byCredentials({ credentials }: PersonRequest): Promise<Person | null> {
    const { isLoginNeeded, takesCertificates, takesTokens } = this.#options;
    const { authorization = "", certificate } = credentials;
    const [, scheme = "", rest = ""] = (isLoginNeeded && /^(\S+) +(\S+) *$/.exec(authorization)) || [];
    if (scheme.toLowerCase() === "basic") {
      const [, name = "", password = ""] = /^([^:]*):(.*)$/s.exec(Buffer.from(rest, "base64").toString()) ?? [];
      return this.passwordLogin(name, password).person();
    }
    if (scheme.toLowerCase() === "bearer" && takesTokens)
      return { user: await this.#parts.logInWithToken(rest), authorization: async () => `Bearer ${rest}` };
    if (certificate === null || !takesCertificates) return null;
    const user: User = await this.#parts.logIn({ authorization: undefined, certificate });
    return { user, authorization: async () => null };
  }
}

const loginNeeded = (): ConsoleError => new ConsoleError("LOGIN_NEEDED", "log in as a user of the cluster");
