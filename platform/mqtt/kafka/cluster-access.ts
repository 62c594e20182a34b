// The cluster's ACLs and its list of SCRAM users, which the gateway reads every few seconds with its own login. Two
// requests serve for any number of users: they give the rights by topic name, and show who was deleted and whose
// permissions have to be asked for again. The brokers still decide about their own topics and groups.
import { type Acl, type Admin, KafkaError } from "@blumfeld/client";
import { type Clock, housekeepingMs, type Logger, type TimerHandle, type Timers } from "@blumfeld/core/base";
import { coversName, PlatformAcls, platformPattern } from "@blumfeld/core/security";
import { RecentAnswer } from "@blumfeld/service";
import type { NameRules } from "../topics/name-rights.ts";

export interface ClusterAccessParts {
  readonly admin: Pick<Admin, "describeAcls" | "describeUsers">;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

const readEveryMs = 5_000;
const call = { timeoutMs: 5_000 };
/** How much later than the broker that was asked another broker may know a change. */
const brokerLagMs = 1_000;
/** A login reads everything again, unless that was done a moment ago. The moment is 1 ms for this many rows. */
const rowsPerMs = 10;
const everybody = "User:*";
/** The errors of clusters that have no such list, or do not show it to the gateway. */
const withoutList: ReadonlySet<string> = new Set([
  "SECURITY_DISABLED",
  "UNSUPPORTED_VERSION",
  "CLUSTER_AUTHORIZATION_FAILED",
]);

/** The entries of one principal. */
interface Entries {
  readonly acls: readonly Acl[];
  readonly text: string;
  /** From when on all brokers had the entries as they are now. */
  readonly sinceMs: number;
}

const formatAcls = (acls: readonly Acl[]): string =>
  acls
    .map((acl) => [acl.permission, acl.operation, acl.resourceType, acl.patternType, acl.host, acl.resourceName].join())
    .sort()
    .join("\n");

export class ClusterAccess {
  /** When the last reading began. */
  readMs = Number.NEGATIVE_INFINITY;
  /** Changes whenever an entry has changed. */
  revision = 0;
  readonly #parts: ClusterAccessParts;
  readonly #reading: RecentAnswer<void>;
  readonly #byPrincipal = new Map<string, Entries>();
  #platform = new PlatformAcls([]);
  #isAllowNeeded = false;
  #isAclListKnown = false;
  #scramUsers: ReadonlySet<string> | null = null;
  #rowCount = 0;
  #timer: TimerHandle | null = null;
  #isWarned = false;
  #isClosed = false;

  constructor(parts: ClusterAccessParts) {
    this.#parts = parts;
    this.#reading = new RecentAnswer(parts.clock, () => this.#read());
  }

  /** Reads the cluster now, and from then on regularly. Rejects only if it has never been read. */
  async refresh(): Promise<void> {
    if (this.#isClosed) return;
    this.#timer ??= this.#parts.timers.after(housekeepingMs(this.#parts.timers, readEveryMs), () => {
      this.#timer = null;
      this.refresh().catch((err: unknown) => this.#parts.logger.warn({ err }, "the cluster's ACLs cannot be read yet"));
    });
    try {
      await this.#reading.get(Math.min(this.#rowCount / rowsPerMs, readEveryMs / 2));
    } catch (error) {
      if (!Number.isFinite(this.readMs)) throw error;
      this.#parts.logger.debug({ err: error }, "the cluster's ACLs cannot be read, so those known until now hold");
    }
  }

  /** Whether the cluster has this SCRAM user. Null if it does not say. */
  hasUser(name: string): boolean | null {
    return this.#scramUsers?.has(name) ?? null;
  }

  /** Since when the entries that apply to a user are as they are now. Null if the cluster does not show them. */
  unchangedSinceMs(name: string): number | null {
    if (!this.#isAclListKnown) return null;
    return Math.max(...this.#entriesOf(name).map(({ sinceMs }) => sinceMs));
  }

  /** Whether the entries alone allow an operation, or any if it is null. Super users need none, so false is no refusal. */
  grants(name: string, type: "topic" | "group", resource: string, operation: "read" | "write" | null): boolean {
    const found = this.#entriesOf(name)
      .flatMap(({ acls }) => acls)
      .filter((acl) => acl.resourceType === type && coversName(acl as Parameters<typeof coversName>[0], resource))
      .filter((acl) => operation === null || acl.operation === operation || acl.operation === "all");
    const isDenied = operation !== null && found.some(({ host, permission }) => permission === "deny" && host === "*");
    return !isDenied && found.some(({ permission }) => permission === "allow");
  }

  /** The user's entries for topic names. Null: every name is allowed. */
  rulesFor(name: string): NameRules | null {
    const READ = this.#platform.entriesFor(`User:${name}`, "mqtt-topic", "read");
    const WRITE = this.#platform.entriesFor(`User:${name}`, "mqtt-topic", "write");
    const isAllowNeeded = this.#isAllowNeeded;
    return isAllowNeeded || READ.length + WRITE.length > 0 ? { READ, WRITE, isAllowNeeded } : null;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #entriesOf(name: string): Entries[] {
    return [this.#byPrincipal.get(`User:${name}`), this.#byPrincipal.get(everybody)].filter((one) => one !== undefined);
  }

  async #read(): Promise<void> {
    const { admin, clock } = this.#parts;
    const readMs = clock.monotonicMs();
    const [acls, users] = await Promise.all([
      this.#listed(admin.describeAcls({}, call)),
      this.#listed(admin.describeUsers(null, call)),
    ]);
    this.readMs = readMs;
    this.#scramUsers = users === null ? null : new Set(users.map(({ name }) => name));
    this.#isAclListKnown = acls !== null;
    this.#rowCount = (acls?.length ?? 0) + (users?.length ?? 0);
    // If the gateway loses the right to read the entries, those that it knows go on limiting its clients.
    if (acls !== null) this.#follow(acls, this.revision === 0 ? readMs : clock.monotonicMs() + brokerLagMs);
  }

  #follow(all: readonly Acl[], sinceMs: number): void {
    const grouped = new Map<string, Acl[]>([everybody, ...this.#byPrincipal.keys()].map((one) => [one, []]));
    for (const acl of all) {
      if (!grouped.has(acl.principal)) grouped.set(acl.principal, []);
      grouped.get(acl.principal)!.push(acl);
    }
    let isChanged = false;
    for (const [principal, acls] of grouped) {
      const text = formatAcls(acls);
      if (this.#byPrincipal.get(principal)?.text === text) continue;
      this.#byPrincipal.set(principal, { acls, text, sinceMs });
      isChanged = true;
    }
    if (!isChanged) return;
    this.revision++;
    this.#platform = new PlatformAcls(all);
    this.#isAllowNeeded = all.some(
      (acl) => acl.permission === "allow" && platformPattern(acl)?.resourceType === "mqtt-topic",
    );
  }

  async #listed<Row>(rows: Promise<Row[]>): Promise<Row[] | null> {
    try {
      return await rows;
    } catch (error) {
      if (!(error instanceof KafkaError && withoutList.has(error.code))) throw error;
      if (error.code === "CLUSTER_AUTHORIZATION_FAILED" && !this.#isWarned) {
        this.#isWarned = true;
        this.#parts.logger.warn(
          {},
          "permissions by MQTT topic name have no effect: allow the gateway's user to describe the cluster",
        );
      }
      return null;
    }
  }
}
