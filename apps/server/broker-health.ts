// What is wrong with a running broker, for the controller and for the health pages.
import type { Broker } from "@blumfeld/broker";
import type { MetadataNode } from "@blumfeld/broker/metadata";
import type { Uuid } from "@blumfeld/core/base";
import type { HealthReport } from "@blumfeld/core/controller";

interface Directory {
  readonly path: string;
  readonly directoryId: Uuid;
}

export class BrokerHealth {
  readonly #broker: Broker;
  readonly #node: MetadataNode;
  readonly #directories: readonly Directory[];

  constructor(broker: Broker, node: MetadataNode, directories: readonly Directory[]) {
    this.#broker = broker;
    this.#node = node;
    this.#directories = directories;
  }

  report(): HealthReport {
    const sick = this.#directories.filter(({ path }) => this.#troubleOf(path) !== null);
    return {
      sickDirectories: sick.map(({ directoryId }) => directoryId),
      unreachableBrokers: this.#broker.parts.replication?.unreachableLeaders.ids ?? [],
    };
  }

  /** One sentence for each trouble. */
  troubles(): string[] {
    const { cutOffFrom, isWithoutController } = this.#node;
    return [
      ...(isWithoutController ? ["no controller has accepted this broker's heartbeats for a session"] : []),
      ...(cutOffFrom.length > 0 ? [`the brokers ${cutOffFrom.join(", ")} cannot reach this one`] : []),
      ...this.#directories.flatMap(({ path }) => this.#troubleOf(path) ?? []),
    ];
  }

  #troubleOf(path: string): string | null {
    const waitedMs = this.#broker.parts.partitions.writeTurn.waitedMs(path);
    const isHung = waitedMs >= this.#node.settings.get("broker.session.timeout.ms");
    return isHung ? `a write to ${path} has not ended for ${Math.round(waitedMs / 1000)} s` : null;
  }
}
