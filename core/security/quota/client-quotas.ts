// Decides how much of a resource a client may use, and how long it must wait after it has exceeded its quota (KIP-13, KIP-55, KIP-124, KIP-599). Each type of
// quota has its own object, because a client may, for example, share its byte quota with other clients of its user, but have a request quota for its own client
// id. The caller passes in the time and the cluster's quotas; this code never throttles a connection itself.
//
// The first quota that exists applies:
//   user + client id · user + any client id · user · any user + client id · any user + any client id · any user · client id · any client id
// A quota for a user without a client id is shared by all clients of that user. A quota for a client id without a user is shared by all users of that client
// id. A quota for "any" applies to each one separately, not to all together.
import { RecentMap } from "../../base/index.ts";
import type { QuotaEntity, QuotaEntry } from "../../controller/index.ts";
import { type QuotaWindow, SampledRate } from "./sampled-rate.ts";
import { TokenBucket } from "./token-bucket.ts";

export type ClientQuotaKind =
  "producer_byte_rate" | "consumer_byte_rate" | "request_percentage" | "controller_mutation_rate";

/** The cluster's quotas, as in the metadata image. */
export interface StoredQuotas {
  readonly byEntity: ReadonlyMap<string, QuotaEntry>;
  get(entity: QuotaEntity): ReadonlyMap<string, number> | undefined;
}

/** The most clients that a node tracks at the same time, for each type of quota. */
const quotaClientCountMax = 20_000;

/**
 * How long the debt of a client is remembered after its last change, as in Kafka. A client has a debt if it has created and deleted partitions faster than its
 * quota allows; it must then wait.
 */
const mutationDebtKeptMs = 3_600_000;

interface Account<Usage> {
  readonly perSecondMax: number;
  readonly usage: Usage;
  /** The key of `usage` in the map `usages`. Clients that share a quota have the same key, and so the same usage. */
  readonly usageKey: string;
}

type Level = readonly [user: "own" | "any" | null, client: "own" | "any" | null];

const levels: readonly Level[] = [
  ["own", "own"],
  ["own", "any"],
  ["own", null],
  ["any", "own"],
  ["any", "any"],
  ["any", null],
  [null, "own"],
  [null, "any"],
];

class QuotaAccounts<Usage> {
  private readonly kind: ClientQuotaKind;
  private readonly createUsage: () => Usage;
  private readonly byClient: RecentMap<string, Account<Usage> | "unlimited">;
  /** The usage of each group of clients that share a quota. Kept when the quota's value changes. */
  private readonly usages: RecentMap<string, Usage>;
  private quotas: StoredQuotas | null = null;

  constructor(kind: ClientQuotaKind, keptMs: number, createUsage: () => Usage) {
    this.kind = kind;
    this.createUsage = createUsage;
    this.byClient = new RecentMap(quotaClientCountMax / 2, keptMs);
    this.usages = new RecentMap(quotaClientCountMax / 2, keptMs);
  }

  /** True if the cluster has no quota of this type for any client. */
  get isEmpty(): boolean {
    return this.quotas === null;
  }

  get size(): number {
    return this.usages.size;
  }

  /** Called with the cluster's quotas at the start and after each change. */
  follow(quotas: StoredQuotas): void {
    const isAny = [...quotas.byEntity.values()].some(({ values }) => values.has(this.kind));
    this.quotas = isAny ? quotas : null;
    this.byClient.clear();
  }

  /** The quota that applies to the client, with the usage that counts towards it. Null if the client has no quota. */
  of(user: string, clientId: string, nowMs: number): Account<Usage> | null {
    if (this.quotas === null) return null;
    const key = accountKey(user, clientId);
    let account = this.byClient.get(key, nowMs);
    if (account === undefined) {
      account = this.find(this.quotas, user, clientId, nowMs) ?? "unlimited";
      this.byClient.set(key, account, nowMs);
    }
    if (account === "unlimited") return null;
    // All clients that share a quota are counted in one entry of `usages`. The map may have dropped this entry, although this client still uses it. Then the
    // entry is put back. Otherwise the next client with the same quota would get a new entry, and would be counted separately.
    if (this.usages.get(account.usageKey, nowMs) === undefined) {
      this.usages.set(account.usageKey, account.usage, nowMs);
    }
    return account;
  }

  private find(quotas: StoredQuotas, user: string, clientId: string, nowMs: number): Account<Usage> | null {
    for (const [userLevel, clientLevel] of levels) {
      const entity = new Map<string, string | null>();
      if (userLevel !== null) entity.set("user", userLevel === "own" ? user : null);
      if (clientLevel !== null) entity.set("client-id", clientLevel === "own" ? clientId : null);
      const perSecondMax = quotas.get(entity)?.get(this.kind);
      if (perSecondMax === undefined) continue;
      const key = accountKey(userLevel === null ? null : user, clientLevel === null ? null : clientId);
      return { perSecondMax, usage: this.usageOf(key, nowMs), usageKey: key };
    }
    return null;
  }

  private usageOf(key: string, nowMs: number): Usage {
    const known = this.usages.get(key, nowMs);
    if (known !== undefined) return known;
    const usage = this.createUsage();
    this.usages.set(key, usage, nowMs);
    return usage;
  }
}

/** The key for a user name, a client id or both. Different combinations always have different keys. */
function accountKey(user: string | null, clientId: string | null): string {
  return `${user?.length ?? ""}:${user ?? ""}${clientId === null ? "" : "/"}${clientId ?? ""}`;
}

/** Quotas for bytes per second, and for the percentage of a node's time that requests may take. */
export class RateQuotas {
  private readonly window: QuotaWindow;
  private readonly accounts: QuotaAccounts<SampledRate>;

  constructor(kind: Exclude<ClientQuotaKind, "controller_mutation_rate">, window: QuotaWindow) {
    this.window = window;
    // Usage from before the quota's window does not count any more, so it can be forgotten after this time.
    const keptMs = (window.sampleCount + 1) * window.sampleMs;
    this.accounts = new QuotaAccounts(kind, keptMs, () => new SampledRate(window));
  }

  get isEmpty(): boolean {
    return this.accounts.isEmpty;
  }
  get accountCount(): number {
    return this.accounts.size;
  }

  follow(quotas: StoredQuotas): void {
    this.accounts.follow(quotas);
  }

  /** Records the usage, and returns how long the client must wait, in ms. */
  use(user: string, clientId: string, amount: number, nowMs: number): number {
    const account = this.accounts.of(user, clientId, nowMs);
    if (account === null) return 0;
    account.usage.add(amount, nowMs);
    return account.usage.throttleMs(account.perSecondMax, nowMs);
  }

  /** Subtracts `amount` from the recorded usage, because the client did not use that much after all. */
  giveBack(user: string, clientId: string, amount: number, nowMs: number): void {
    this.accounts.of(user, clientId, nowMs)?.usage.add(-amount, nowMs);
  }

  /**
   * The largest amount that the client's quota allows within one window. A single response must not exceed this amount. Otherwise the client could never get
   * the response.
   */
  amountMax(user: string, clientId: string, nowMs: number): number {
    const account = this.accounts.of(user, clientId, nowMs);
    if (account === null) return Number.POSITIVE_INFINITY;
    return (account.perSecondMax * (this.window.sampleCount - 1) * this.window.sampleMs) / 1_000;
  }
}

export interface MutationOutcome {
  /** True if the client must not make the change, because its earlier changes have exceeded the quota. It may try again after `throttleMs`. */
  readonly isRefused: boolean;
  readonly throttleMs: number;
}

/** Quotas for the partitions created and deleted per second. */
export class MutationQuotas {
  private readonly accounts: QuotaAccounts<TokenBucket>;

  constructor(window: QuotaWindow) {
    this.accounts = new QuotaAccounts("controller_mutation_rate", mutationDebtKeptMs, () => new TokenBucket(window));
  }

  follow(quotas: StoredQuotas): void {
    this.accounts.follow(quotas);
  }

  /**
   * Counts `count` partitions, which the client wants to create or delete, towards the client's quota. If the client must wait first, refuses the change and
   * counts nothing. `isStrict`: the client understands a refusal and tries again. For an older client the change is always made, and the client is throttled
   * afterwards.
   */
  take(user: string, clientId: string, count: number, isStrict: boolean, nowMs: number): MutationOutcome {
    const account = this.accounts.of(user, clientId, nowMs);
    if (account === null) return { isRefused: false, throttleMs: 0 };
    const { perSecondMax, usage } = account;
    const owedMs = isStrict ? usage.throttleMs(perSecondMax, nowMs) : 0;
    if (owedMs > 0) return { isRefused: true, throttleMs: owedMs };
    usage.take(count, perSecondMax, nowMs);
    return { isRefused: false, throttleMs: isStrict ? 0 : usage.throttleMs(perSecondMax, nowMs) };
  }
}
