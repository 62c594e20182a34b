// The Kafka users of MQTT clients. The cluster checks their logins, says what they may read and write, and sets their quotas.
import type { Admin } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { QuotasImage, quotaEntityKey } from "@blumfeld/core/controller";
import { RateQuotas } from "@blumfeld/core/security";
import type { ScramMechanism, LoginExchange as ServiceExchange, User } from "@blumfeld/service";
import type { ClientUser, LoginExchange, LoginRequest, LoginStep, Operation } from "../gateway/ports.ts";
import { reason } from "../packets/reason-codes.ts";
import type { SessionUser } from "../session/session.ts";
import { NameRights } from "../topics/name-rights.ts";
import { ClusterAccess } from "./cluster-access.ts";
import { isRefusedLogin, KafkaUser, type Login, type UserParts } from "./kafka-user.ts";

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

const quotasReadMs = 30_000;
/** Kafka's defaults: quota.window.num and quota.window.size.seconds. */
const quotaWindow = { sampleCount: 11, sampleMs: 1_000 };
/** A user is forgotten when none of its clients has been connected for this long. */
const unusedMsMax = 60_000;
/** With more users than this, the gateway asks again only for the permissions of those whose ACLs have changed. */
const crowdCount = 500;
/** How many users' requests are in flight at once. Each may need a login, and those of new clients must find room. */
const requestCountMax = 32;

export class Users implements UserParts {
  readonly access: ClusterAccess;
  readonly #options: UsersOptions;
  readonly #self: KafkaUser;
  readonly #known = new Map<string, KafkaUser>();
  readonly #quotas = {
    READ: new RateQuotas("consumer_byte_rate", quotaWindow),
    WRITE: new RateQuotas("producer_byte_rate", quotaWindow),
  };
  readonly #waiting: (() => void)[] = [];
  #requestCount = 0;
  #timer: TimerHandle | null = null;
  #isQuotaFailureLogged = false;
  #isClosed = false;

  constructor(options: UsersOptions) {
    this.#options = options;
    this.access = new ClusterAccess(options);
    const login: Login = async () => ({ admin: async () => options.admin });
    this.#self = new KafkaUser({ name: options.ownName, isAnonymous: true }, login, this);
  }

  get isCrowded(): boolean {
    return this.#known.size > crowdCount;
  }

  get isBusy(): boolean {
    return this.#requestCount >= requestCountMax;
  }

  async inTurn(request: () => Promise<void>): Promise<void> {
    if (this.isBusy) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#requestCount++;
    try {
      await request();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#requestCount--;
      else next();
    }
  }

  /** Goes by the ACLs and the list of users alone, because the gateway may have no login of this user. */
  maySendWill(user: SessionUser, clientId: string, name: string, topic: string): boolean {
    const { access } = this;
    if (!Number.isFinite(access.readMs)) return true;
    if (user.isListed === true && access.hasUser(user.name) === false) return false;
    if (user.isWillGranted === true && !access.grants(user.name, "topic", topic, "write")) return false;
    const rules = user.isAdministrator === true ? null : access.rulesFor(user.name);
    return rules === null || new NameRights(rules, user.name, clientId).writable.has(name);
  }

  nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  /** Reads the cluster's quotas, now and from time to time. Forgets unused users on that occasion. */
  async followQuotas(): Promise<void> {
    try {
      const image = new QuotasImage();
      for (const { entity, values } of await this.#options.admin.describeQuotas()) {
        const parts = new Map<string, string | null>();
        if (entity.user !== undefined) parts.set("user", entity.user);
        if (entity.clientId !== undefined) parts.set("client-id", entity.clientId);
        if (entity.ip === undefined)
          image.byEntity.set(quotaEntityKey(parts), { entity: parts, values: new Map(Object.entries(values)) });
      }
      for (const quotas of Object.values(this.#quotas)) quotas.follow(image);
      this.#isQuotaFailureLogged = false;
    } catch (error) {
      if (!this.#isQuotaFailureLogged && !this.#isClosed)
        this.#options.logger.warn({ err: error }, "the cluster's quotas cannot be read, so those known until now hold");
      this.#isQuotaFailureLogged = true;
    }
    for (const [key, { usedMs }] of this.#known) if (this.nowMs() - usedMs > unusedMsMax) this.#known.delete(key);
    if (!this.#isClosed)
      this.#timer = this.#options.timers.after(
        housekeepingMs(this.#options.timers, quotasReadMs),
        () => void this.followQuotas(),
      );
  }

  use(operation: Operation, user: string, clientId: string, bytes: number): number {
    const quotas = this.#quotas[operation];
    return quotas.isEmpty ? 0 : quotas.use(user, clientId, bytes, this.nowMs());
  }

  logIn(
    { certificate, password, username }: LoginRequest,
    done: (user: ClientUser | null, code: number) => void,
  ): void {
    const authorization = this.#authorizationOf(username, password);
    this.#find(authorization, certificate).then(
      (user) => done(user, reason.success),
      (error: unknown) => done(null, this.#codeOf(error)),
    );
  }

  /** Begins a login by SCRAM, whose messages the cluster checks. Null for all other methods, and if clients do not log in with passwords. */
  beginLogin(method: string): LoginExchange | null {
    if (this.#options.method !== "BASIC" || !scramMethods.has(method)) return null;
    let exchange: ServiceExchange | null = null;
    return {
      next: (data, done) => {
        const answer = async (): Promise<LoginStep> => {
          exchange ??= this.#options.logInByExchange(method as ScramMechanism);
          const { bytes, user } = await exchange.next(data);
          return { data: bytes, user: user === null ? null : await this.#userOf(user(), async () => user()) };
        };
        answer().then(done, (error: unknown) => done({ code: this.#codeOf(error) }));
      },
      close: () => exchange?.close(),
    };
  }

  /** The reason code for a login that has failed. Logs the error if it is not the client's fault. */
  #codeOf(error: unknown): number {
    if (isRefusedLogin(error)) return reason.badLogin;
    this.noteFailure(error);
    return reason.serverUnavailable;
  }

  noteFailure(error: unknown): void {
    this.#options.logger.warn({ err: error }, "the cluster could not be asked about a user");
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.access.close();
  }

  async #find(authorization: string | undefined, certificate: Uint8Array | null): Promise<KafkaUser> {
    const credentials = { authorization, certificate };
    const found = await this.#options.logIn(credentials);
    if (found.name === null) return this.#self;
    return this.#userOf(found, async () => this.#options.logIn(credentials));
  }

  async #userOf({ isScramUser = false, name }: User, login: Login): Promise<KafkaUser> {
    await this.access.refresh();
    const key = `${isScramUser} ${name}`;
    const known = this.#known.get(key);
    const user = known?.isEnded === false ? known : new KafkaUser({ name: name!, isScramUser }, login, this);
    user.onLogin(login);
    this.#known.set(key, user);
    return user;
  }

  #authorizationOf(username: string | null, password: Buffer | null): string | undefined {
    const { method } = this.#options;
    if (method === "NONE" || password === null) return undefined;
    if (method === "BEARER") return `Bearer ${password.toString("latin1")}`;
    const login = Buffer.concat([Buffer.from(`${username ?? ""}:`), password]);
    return `Basic ${login.toString("base64")}`;
  }
}
