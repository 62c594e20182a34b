// A user for whom the service has nothing with which it could log in to the cluster: one who has shown a certificate, one
// whose SCRAM exchange the service only passed on, or the owner of stored work. The service asks the cluster for a
// delegation token of that user (KIP-373), which the service's own user must be allowed to create. The token stays in
// memory, and is replaced when half of its time is over, or when the cluster refuses it.
import { Admin, type ClientOptions, type DelegationToken, KafkaError } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, sleep, type TimerHandle, type Timers } from "@blumfeld/core/base";
import type { ScramMechanism } from "@blumfeld/core/security";
import { HttpError } from "../http/http-error.ts";
import type { ScramUsers } from "./scram-users.ts";
import type { OpenUser, User } from "./user.ts";

const tokenMsMax = 24 * 3_600_000;
/** A broker knows a new token a moment after the controller. The first login is tried this often, with this delay. */
const loginTryCountMax = 50;
const loginDelayMs = 100;
/** How long a stop waits for the cluster to make a token invalid. */
const expireMsMax = 3_000;
/** How often the token's age is looked at. One long timer would not do, because timers stand still while a machine sleeps. */
const checkIntervalMs = 10_000;
/** How long the login may take that shows whether the cluster still accepts a token. */
const probeMsMax = 3_000;

/**
 * Requests with a delegation token have this scheme in the header `Authorization`. If an instance passes on a request to another one, and the user has logged
 * in with a certificate, it sends such a token. The other instance cannot see the certificate.
 */
const scheme = "KafkaDelegationToken";

const delegationAuthorization = ({ hmac, id }: DelegationToken): string =>
  `${scheme} ${Buffer.from(`${id}:${hmac.toString("base64")}`).toString("base64")}`;

/** Returns the login in an Authorization header that contains a delegation token. Null if the header has another scheme. */
export function delegationLogin(authorization: string, mechanism: ScramMechanism) {
  if (!authorization.startsWith(scheme)) return null;
  const [found, encoded = ""] = authorization.split(" ");
  if (found !== scheme) return null;
  const [username = "", password = ""] = Buffer.from(encoded, "base64").toString("utf8").split(":");
  return { mechanism, username, password, isDelegationToken: true };
}

export interface DelegationParts {
  /** How the service itself connects to the cluster, and its admin client. */
  readonly cluster: ClientOptions;
  readonly service: Admin;
  readonly mechanism: ScramMechanism;
  readonly scramUsers: ScramUsers;
  /** The service's setting `super.users`. These principals act as the service if the cluster has no tokens. */
  readonly superUsers: ReadonlySet<string>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** What an operator can do about each error with which a cluster refuses a delegation token. */
const nextSteps: Readonly<Record<string, string>> = {
  DELEGATION_TOKEN_AUTH_DISABLED: "set delegation.token.secret.key on every node",
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: "allow the service's user the operation create-tokens on user:*",
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: "let the service log in with a password or a certificate of its own",
  UNSUPPORTED_SASL_MECHANISM: "add SCRAM-SHA-256 to the brokers' sasl.enabled.mechanisms",
  ILLEGAL_SASL_STATE: "connect the service to a listener that has SASL with SCRAM",
};

/** The cluster gives the service no delegation token, so the service cannot act as a user. */
export class NoTokenError extends HttpError {}

interface Acting {
  readonly admin: Admin;
  readonly options: ClientOptions;
}

const principals = new WeakMap<Admin, string>();

/** The principal as which a client has logged in. The cluster tells it only as the owner of a token. */
async function principalOf(admin: Admin): Promise<string> {
  if (!principals.has(admin)) principals.set(admin, (await admin.createToken({ lifetimeMsMax: 1_000 })).owner);
  return principals.get(admin)!;
}

export class DelegatedUser implements OpenUser {
  readonly user: User;
  readonly #name: string;
  readonly #parts: DelegationParts;
  #acting: Promise<Acting> | null = null;
  #token!: DelegationToken;
  #timer: TimerHandle | null = null;
  /** When the token has to be replaced, by the wall clock. */
  #dueMs = Number.POSITIVE_INFINITY;
  /** From when on requests wait for the next token, because this one is refused or about to expire. */
  #unusableMs = Number.POSITIVE_INFINITY;
  /** Whether a client has logged in since the last check. It does not tell if it was refused. */
  #wasUsed = false;
  #replacing: Promise<void> | null = null;
  #isClosed = false;

  /** The delegation token is requested when the user's clients are first needed. */
  constructor(name: string, isScramUser: boolean, parts: DelegationParts) {
    this.#name = name;
    this.#parts = parts;
    const act = async () => {
      try {
        if (isScramUser) await parts.scramUsers.confirm(name);
      } catch (error) {
        // Brokers go on accepting the tokens of a deleted user.
        if (error instanceof HttpError) await this.#end();
        throw error;
      }
      this.#acting ??= this.#begin().catch((error: unknown) => {
        this.#acting = null;
        throw error;
      });
      const acting = await this.#acting;
      const replaced = this.#replaceIfDue();
      if (parts.clock.wallMs() >= this.#unusableMs) await replaced;
      return acting;
    };
    this.user = {
      name,
      isScramUser,
      admin: async () => (await act()).admin,
      clientOptions: async () => (await act()).options,
      authorization: () =>
        act().then(({ admin }) => (admin === parts.service ? null : delegationAuthorization(this.#token))),
    };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#end();
  }

  async #end(): Promise<void> {
    const acting = this.#acting;
    this.#acting = null;
    if (acting === null) return;
    try {
      const { admin } = await acting;
      if (admin === this.#parts.service) return;
      this.#timer?.cancel();
      this.#timer = null;
      await Promise.all([admin.close(), this.#parts.service.expireToken(this.#token.hmac, { timeoutMs: expireMsMax })]);
    } catch (error) {
      this.#parts.logger.info({ err: error, user: this.#name }, "the user's delegation token stays until it expires");
    }
  }

  async #begin(): Promise<Acting> {
    const { cluster, service, superUsers } = this.#parts;
    try {
      await this.#replaceToken();
    } catch (error) {
      const nextStep = error instanceof KafkaError ? nextSteps[error.code] : undefined;
      if (nextStep === undefined) throw error;
      if (superUsers.has(`User:${this.#name}`)) return { admin: service, options: cluster };
      const problem = `The service cannot act as User:${this.#name}, because it gets no delegation token for this user`;
      const otherStep = "or name an administrator in the service's super.users";
      throw new NoTokenError(403, `${problem}; ${nextStep}, ${otherStep}`, { code: 40301, cause: error });
    }
    this.#checkLater();
    const options = this.#optionsFor(() => {
      this.#wasUsed = true;
      return this.#token;
    });
    return { admin: new Admin(options), options };
  }

  /** A client reads the name and the password at each login, so it always uses the current token. */
  #optionsFor(token: () => DelegationToken): ClientOptions {
    const { cluster, mechanism } = this.#parts;
    const sasl = {
      mechanism,
      isDelegationToken: true,
      get username() {
        return token().id;
      },
      get password() {
        return token().hmac.toString("base64");
      },
    };
    return { ...cluster, sasl };
  }

  async #replaceToken(): Promise<void> {
    const { service } = this.#parts;
    // Only a token's owner and its renewers may make it invalid.
    const renewers = [await principalOf(service)];
    const askedMs = this.#parts.clock.wallMs();
    const token = await service.createToken({ owner: `User:${this.#name}`, renewers, lifetimeMsMax: tokenMsMax });
    await this.#awaitKnown(token);
    this.#token = token;
    this.#dueMs = askedMs + (token.expiresMs - token.issuedMs) / 2;
    this.#unusableMs = askedMs + (token.expiresMs - token.issuedMs) * 0.9;
  }

  /** Does not reject: the old token may still be valid, and the next check tries again. */
  async #replaceIfDue(): Promise<void> {
    const { clock, logger } = this.#parts;
    if (this.#timer === null || clock.wallMs() < this.#dueMs) return;
    this.#replacing ??= this.#replaceToken()
      .catch((err: unknown) =>
        logger.warn({ err, user: this.#name }, "the user's delegation token cannot be replaced yet"),
      )
      .finally(() => {
        this.#replacing = null;
      });
    await this.#replacing;
  }

  #checkLater(): void {
    if (this.#isClosed) return;
    const { clock, timers } = this.#parts;
    const leftMs = this.#dueMs - clock.wallMs();
    const pauseMs = housekeepingMs(timers, checkIntervalMs);
    const timer = timers.after(leftMs > 0 ? Math.min(leftMs, pauseMs) : pauseMs, async () => {
      if (this.#wasUsed) await this.#probe();
      await this.#replaceIfDue();
      if (this.#timer === timer) this.#checkLater();
    });
    this.#timer = timer;
  }

  /** Makes the token due if the cluster refuses it, for example because the brokers' clocks have leapt. */
  async #probe(): Promise<void> {
    const token = this.#token;
    this.#wasUsed = false;
    try {
      await this.#logIn(token, probeMsMax);
    } catch (err) {
      this.#parts.logger.info({ err, user: this.#name }, "a login with the user's delegation token has failed");
      if (!isRefusal(err) || token !== this.#token) return;
      this.#dueMs = Number.NEGATIVE_INFINITY;
      this.#unusableMs = Number.NEGATIVE_INFINITY;
    }
  }

  async #awaitKnown(token: DelegationToken): Promise<void> {
    for (let count = 1; ; count++) {
      try {
        return await this.#logIn(token);
      } catch (error) {
        if (!isRefusal(error) || count === loginTryCountMax) throw error;
      }
      await sleep(this.#parts.timers, loginDelayMs);
    }
  }

  async #logIn(token: DelegationToken, timeoutMs?: number): Promise<void> {
    await using admin = new Admin(this.#optionsFor(() => token));
    await admin.describeCluster({ timeoutMs });
  }
}

const isRefusal = (error: unknown): boolean =>
  error instanceof KafkaError && error.code === "SASL_AUTHENTICATION_FAILED";
