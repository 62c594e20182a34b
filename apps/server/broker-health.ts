// What is wrong with a running broker, for the controller and for the health pages.
import type { Broker } from "@blumfeld/broker";
import type { MetadataNode } from "@blumfeld/broker/metadata";
import type { Clock, Uuid } from "@blumfeld/core/base";
import type { HealthReport } from "@blumfeld/core/controller";

export interface Trouble {
  readonly kind: "no controller" | "stale metadata" | "unreachable" | "hung disk" | "full disk" | "repair" | "damage";
  readonly text: string;
}

export interface BrokerHealthParts {
  readonly broker: Broker;
  readonly node: MetadataNode;
  readonly directories: readonly { readonly path: string; readonly directoryId: Uuid }[];
  readonly clock: Clock;
}

/** Retention and the eviction of tiered segments often make room within seconds, which is not worth an election. */
const fullMsMin = 3_000;

export class BrokerHealth {
  readonly #parts: BrokerHealthParts;
  /** Since when each look has found a directory full. Every heartbeat looks. */
  readonly #fullSinceMs = new Map<string, number>();

  constructor(parts: BrokerHealthParts) {
    this.#parts = parts;
  }

  report(): HealthReport {
    const { broker, directories, node } = this.#parts;
    // Without current metadata a broker can neither lead nor follow in any directory, just as if all its disks hung.
    const sick = directories.filter(({ path }) => this.#troubleOf(path) !== null || node.hasStaleMetadata);
    return {
      sickDirectories: sick.map(({ directoryId }) => directoryId),
      unreachableBrokers: broker.parts.replication?.unreachableLeaders.ids ?? [],
      damagedReplicas: broker.parts.healing.repairs.unfit.map(({ index, topicId }) => ({
        topicId,
        partitionId: index,
      })),
    };
  }

  troubles(): Trouble[] {
    const { directories, node } = this.#parts;
    const troubles = directories.flatMap(({ path }) => this.#troubleOf(path) ?? []);
    if (node.isWithoutController)
      troubles.push({
        kind: "no controller",
        text: "no controller has accepted this broker's heartbeats for a session",
      });
    if (node.hasStaleMetadata)
      troubles.push({
        kind: "stale metadata",
        text: "this broker's metadata has been behind the controller's for a session",
      });
    const { cutOffFrom } = node;
    const others = `${cutOffFrom.length === 1 ? "broker" : "the brokers"} ${cutOffFrom.join(", ")}`;
    if (cutOffFrom.length > 0) troubles.push({ kind: "unreachable", text: `${others} cannot reach this one` });
    return [...troubles, ...this.#damage()];
  }

  /** The pages need no login, so they name no topic. */
  #damage(): Trouble[] {
    const ranges = this.#parts.broker.parts.healing.repairs.ranges();
    const troubles: Trouble[] = [];
    if (ranges.some(({ state }) => state === "repairing"))
      troubles.push({ kind: "repair", text: "damaged records are being repaired" });
    if (ranges.some(({ state }) => state !== "repairing"))
      troubles.push({ kind: "damage", text: "damaged records cannot be repaired now; `blum doctor` names them" });
    return troubles;
  }

  #troubleOf(path: string): Trouble | null {
    const { broker, node } = this.#parts;
    const waitedMs = broker.parts.partitions.writeTurn.waitedMs(path);
    if (waitedMs >= node.settings.get("broker.session.timeout.ms"))
      return { kind: "hung disk", text: `a write to ${path} has not ended for ${Math.round(waitedMs / 1000)} s` };
    return this.#staysFull(path) ? { kind: "full disk", text: `${path} is full and refuses producers` } : null;
  }

  #staysFull(path: string): boolean {
    const { broker, clock } = this.#parts;
    if (!broker.parts.logManager.isRefusingProducers(path)) {
      this.#fullSinceMs.delete(path);
      return false;
    }
    const sinceMs = this.#fullSinceMs.get(path) ?? clock.monotonicMs();
    this.#fullSinceMs.set(path, sinceMs);
    return clock.monotonicMs() - sinceMs >= fullMsMin;
  }
}
