// The Kafka users of MQTT clients. The cluster checks their logins, says what they may read and write, and sets their quotas. Answers about permissions are
// remembered for a short time, and clients with the same user share them.
import { type Admin, KafkaError } from "@blumfeld/client";
import type { Clock, Logger, TimerHandle, Timers } from "@blumfeld/core/base";
import { QuotasImage, quotaEntityKey } from "@blumfeld/core/controller";
import { RateQuotas } from "@blumfeld/core/security";
import { HttpError, type ScramMechanism, type LoginExchange as ServiceExchange, type User } from "@blumfeld/service";
import type { ClientUser, LoginExchange, LoginRequest, LoginStep, Operation } from "../gateway/ports.ts";
import { reason } from "../packets/reason-codes.ts";

export interface UsersOptions {
  readonly admin: Admin;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** How clients log in: not at all, by name and password, or with a token as the password. */
  readonly method: "NONE" | "BASIC" | "BEARER";
  /** The name of the Kafka user for clients that do not log in. */
  readonly ownName: string;
  readonly logIn: (credentials: {
    authorization: string | undefined;
    certificate: Uint8Array | null;
  }) => User | Promise<User>;
  readonly logInByExchange: (mechanism: ScramMechanism) => ServiceExchange;
}

const scramMethods: ReadonlySet<string> = new Set(["SCRAM-SHA-256", "SCRAM-SHA-512"] satisfies ScramMechanism[]);

/** A changed permission takes effect after this time at the latest. */
const permissionMsMax = 30_000;
/** Permissions that are older than this are asked for again while the old answer still counts, so that no client waits. */
const permissionMsFresh = 20_000;
const usersRememberedMax = 10_000;
const quotasReadMs = 30_000;
/** Kafka's defaults: quota.window.num and quota.window.size.seconds. */
const quotaWindow = { sampleCount: 11, sampleMs: 1_000 };
/** The bit that each operation has in the authorized operations that a broker reports. */
const operationBits: Readonly<Record<Operation, number>> = { READ: 1 << 3, WRITE: 1 << 4 };

const isRefusedLogin = (error: unknown): boolean =>
  (error instanceof HttpError && error.status === 401) ||
  (error instanceof KafkaError && error.code === "SASL_AUTHENTICATION_FAILED");

interface Permission {
  readonly operations: number;
  readonly askedMs: number;
}

class KafkaUser implements ClientUser {
  readonly name: string;
  private readonly users: Users;
  /**
   * Returns an admin client that acts as this Kafka user. It uses the login with which an MQTT client of this user has connected last, and repeats that login
   * if it was a while ago.
   */
  adminOf: () => Promise<Admin>;
  private readonly permissions = new Map<string, Permission>();
  /** Requests that are under way, by their topics. While the cluster does not answer, further messages wait for the same request. */
  private readonly asking = new Map<string, Promise<void>>();

  constructor(name: string, users: Users, adminOf: () => Promise<Admin>) {
    this.name = name;
    this.users = users;
    this.adminOf = adminOf;
  }

  allows(
    operation: Operation,
    topics: readonly string[],
    done: (allowed: readonly boolean[] | null, isLoginRefused?: boolean) => void,
  ): readonly boolean[] | null {
    const nowMs = this.users.nowMs();
    const ageMs = (topic: string): number => nowMs - (this.permissions.get(topic)?.askedMs ?? Number.NEGATIVE_INFINITY);
    const isAllowed = (topic: string): boolean =>
      ((this.permissions.get(topic)?.operations ?? 0) & operationBits[operation]) !== 0;
    const old = topics.filter((topic) => ageMs(topic) > permissionMsFresh);
    if (old.length === 0) return topics.map(isAllowed);
    const asked = this.ask(old);
    if (!topics.some((topic) => ageMs(topic) > permissionMsMax)) {
      asked.catch(() => {
        // If the broker cannot be asked for the user's permissions now, the last known ones count for a few more seconds. After that the client waits for a new
        // answer, and an error is reported.
      });
      return topics.map(isAllowed);
    }
    asked.then(
      () => done(topics.map(isAllowed)),
      (error: unknown) => {
        this.users.noteFailure(error);
        done(null, isRefusedLogin(error));
      },
    );
    return null;
  }

  use(operation: Operation, clientId: string, bytes: number): number {
    return this.users.use(operation, this.name, clientId, bytes);
  }

  private ask(topics: readonly string[]): Promise<void> {
    const key = topics.join(" ");
    let asked = this.asking.get(key);
    if (asked === undefined) {
      asked = this.describe(topics).finally(() => this.asking.delete(key));
      this.asking.set(key, asked);
    }
    return asked;
  }

  private async describe(topics: readonly string[]): Promise<void> {
    const admin = await this.adminOf();
    const askedMs = this.users.nowMs();
    for (const { authorizedOperations, error, name } of await admin.describeTopics(topics)) {
      if (error !== null && error.code !== "TOPIC_AUTHORIZATION_FAILED") throw error;
      // A cluster that does not report permissions has no access control, so everything is allowed.
      this.permissions.set(name, { operations: error === null ? (authorizedOperations ?? -1) : 0, askedMs });
    }
  }
}

export class Users {
  private readonly options: UsersOptions;
  private readonly self: KafkaUser;
  private readonly known = new Map<string, KafkaUser>();
  private readonly quotas = {
    READ: new RateQuotas("consumer_byte_rate", quotaWindow),
    WRITE: new RateQuotas("producer_byte_rate", quotaWindow),
  };
  private timer: TimerHandle | null = null;
  private isQuotaFailureLogged = false;
  private isClosed = false;

  constructor(options: UsersOptions) {
    this.options = options;
    this.self = new KafkaUser(options.ownName, this, () => Promise.resolve(options.admin));
  }

  nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** Reads the cluster's quotas, now and from time to time. */
  async followQuotas(): Promise<void> {
    try {
      const image = new QuotasImage();
      for (const { entity, values } of await this.options.admin.describeQuotas()) {
        const parts = new Map<string, string | null>();
        if (entity.user !== undefined) parts.set("user", entity.user);
        if (entity.clientId !== undefined) parts.set("client-id", entity.clientId);
        if (entity.ip === undefined)
          image.byEntity.set(quotaEntityKey(parts), { entity: parts, values: new Map(Object.entries(values)) });
      }
      for (const quotas of Object.values(this.quotas)) quotas.follow(image);
      this.isQuotaFailureLogged = false;
    } catch (error) {
      if (!this.isQuotaFailureLogged && !this.isClosed)
        this.options.logger.warn({ err: error }, "the cluster's quotas cannot be read, so those known until now hold");
      this.isQuotaFailureLogged = true;
    }
    if (!this.isClosed) this.timer = this.options.timers.after(quotasReadMs, () => void this.followQuotas());
  }

  use(operation: Operation, user: string, clientId: string, bytes: number): number {
    const quotas = this.quotas[operation];
    return quotas.isEmpty ? 0 : quotas.use(user, clientId, bytes, this.nowMs());
  }

  logIn(
    { certificate, password, username }: LoginRequest,
    done: (user: ClientUser | null, code: number) => void,
  ): void {
    const authorization = this.authorizationOf(username, password);
    this.find(authorization, certificate).then(
      (user) => done(user, reason.success),
      (error: unknown) => done(null, this.codeOf(error)),
    );
  }

  /** Begins a login by SCRAM, whose messages the cluster checks. Null for all other methods, and if clients do not log in with passwords. */
  beginLogin(method: string): LoginExchange | null {
    if (this.options.method !== "BASIC" || !scramMethods.has(method)) return null;
    let exchange: ServiceExchange | null = null;
    return {
      next: (data, done) => {
        const answer = async (): Promise<LoginStep> => {
          exchange ??= this.options.logInByExchange(method as ScramMechanism);
          const { bytes, user } = await exchange.next(data);
          return { data: bytes, user: user === null ? null : this.userOf(user().name!, async () => user().admin()) };
        };
        answer().then(done, (error: unknown) => done({ code: this.codeOf(error) }));
      },
      close: () => exchange?.close(),
    };
  }

  /** The reason code for a login that has failed. Logs the error if it is not the client's fault. */
  private codeOf(error: unknown): number {
    if (isRefusedLogin(error)) return reason.badLogin;
    this.noteFailure(error);
    return reason.serverUnavailable;
  }

  noteFailure(error: unknown): void {
    this.options.logger.warn({ err: error }, "the cluster could not be asked about a user");
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
  }

  private async find(authorization: string | undefined, certificate: Uint8Array | null): Promise<KafkaUser> {
    const credentials = { authorization, certificate };
    const found = await this.options.logIn(credentials);
    if (found.name === null) return this.self;
    return this.userOf(found.name, async () => (await this.options.logIn(credentials)).admin());
  }

  private userOf(name: string, adminOf: () => Promise<Admin>): KafkaUser {
    const known = this.known.get(name);
    if (known !== undefined) {
      known.adminOf = adminOf;
      return known;
    }
    const user = new KafkaUser(name, this, adminOf);
    if (this.known.size >= usersRememberedMax) this.known.delete(this.known.keys().next().value!);
    this.known.set(name, user);
    return user;
  }

  private authorizationOf(username: string | null, password: Buffer | null): string | undefined {
    const { method } = this.options;
    if (method === "NONE" || password === null) return undefined;
    if (method === "BEARER") return `Bearer ${password.toString("latin1")}`;
    const login = Buffer.concat([Buffer.from(`${username ?? ""}:`), password]);
    return `Basic ${login.toString("base64")}`;
  }
}
