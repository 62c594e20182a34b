// What brokers have said in their heartbeats about their disks, and about the brokers that they cannot reach. Only the
// active controller has these reports, and every heartbeat repeats them.
import type { Uuid } from "../base/index.ts";
import type { BrokerHealth, HealthSpan } from "./decide/decision.ts";

export interface HealthReport {
  /** The broker's log directories that are full or do not respond; all of them while its metadata is stale. */
  readonly sickDirectories: readonly Uuid[];
  readonly unreachableBrokers: readonly number[];
  readonly damagedReplicas?: readonly { readonly topicId: Uuid; readonly partitionId: number }[];
}

export interface ReportedHealthOptions {
  readonly monotonicMs: () => number;
  /** How long a trouble counts as recent after its last report. */
  readonly cooldownMs: number;
}

/** A directory's id, or the id of a broker that cannot be reached. */
type Trouble = Uuid | number;

export class ReportedHealth implements BrokerHealth {
  readonly #options: ReportedHealthOptions;
  /** By the reporting broker: its recent troubles, and whether its last heartbeat has named them. */
  readonly #troubles = new Map<number, Map<Trouble, { readonly reportedMs: number; isCurrent: boolean }>>();
  /** By the reporting broker. Damage needs no cooldown, and does not end while its broker is away. */
  readonly #damaged = new Map<number, ReadonlySet<string>>();

  constructor(options: ReportedHealthOptions) {
    this.#options = options;
  }

  /** Returns whether a replica may have been repaired: one is no longer named, or this is the first report. */
  onHeartbeat(brokerId: number, { damagedReplicas = [], sickDirectories, unreachableBrokers }: HealthReport): boolean {
    const before = this.#damaged.get(brokerId);
    const damaged = new Set(damagedReplicas.map(({ partitionId, topicId }) => `${topicId} ${partitionId}`));
    this.#damaged.set(brokerId, damaged);
    const troubles = this.#troubles.get(brokerId) ?? new Map();
    for (const [trouble, entry] of troubles) {
      entry.isCurrent = false;
      if (!this.#has(brokerId, trouble, "recently")) troubles.delete(trouble);
    }
    const reportedMs = this.#options.monotonicMs();
    for (const trouble of [...sickDirectories, ...unreachableBrokers])
      troubles.set(trouble, { reportedMs, isCurrent: true });
    if (troubles.size === 0) this.#troubles.delete(brokerId);
    else this.#troubles.set(brokerId, troubles);
    return before === undefined || [...before].some((name) => !damaged.has(name));
  }

  isDirectorySick(brokerId: number, directory: Uuid, span: HealthSpan): boolean {
    return this.#has(brokerId, directory, span);
  }

  isUnreachable(brokerId: number, from: number, span: HealthSpan): boolean {
    return this.#has(from, brokerId, span);
  }

  hasReported(brokerId: number): boolean {
    return this.#damaged.has(brokerId);
  }

  isDamaged(brokerId: number, topicId: Uuid, partitionId: number): boolean {
    return this.#damaged.get(brokerId)?.has(`${topicId} ${partitionId}`) === true;
  }

  /** The brokers that cannot reach this one. */
  cutOffFrom(brokerId: number): number[] {
    return [...this.#troubles.keys()]
      .filter((from) => this.#has(from, brokerId, "now"))
      .sort((one, other) => one - other);
  }

  /** A text that changes whenever an answer of this object does, also by the end of a cooldown. */
  get fingerprint(): string {
    const entries = [...this.#troubles].flatMap(([reporter, troubles]) =>
      [...troubles.keys()]
        .filter((trouble) => this.#has(reporter, trouble, "recently"))
        .map((trouble) => `${reporter} ${trouble} ${this.#has(reporter, trouble, "now")}`),
    );
    const damaged = [...this.#damaged].flatMap(([reporter, names]) => [...names].map((name) => `${reporter} ${name}`));
    return [...entries, ...damaged].join();
  }

  clear(): void {
    this.#troubles.clear();
    this.#damaged.clear();
  }

  #has(reporter: number, trouble: Trouble, span: HealthSpan): boolean {
    const entry = this.#troubles.get(reporter)?.get(trouble);
    const { cooldownMs, monotonicMs } = this.#options;
    // The last report of a broker that has died must end too.
    if (entry === undefined || monotonicMs() - entry.reportedMs >= cooldownMs) return false;
    return span === "recently" || entry.isCurrent;
  }
}
