// Follows moves of replicas between brokers: waits until they are done, shows a progress bar at a terminal, and sets and removes the throttle that limits their
// speed.

import type { Admin } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import type { PlannedMove } from "@blumfeld/operations/cluster/balance-plan";
import type { SingleBar } from "cli-progress";
import type { CliIo } from "./io.ts";

const pollMs = 300;
const rateSettings = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
const replicaSettings = ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

export class MoveWatch {
  readonly #io: CliIo;
  readonly #admin: Admin;
  readonly #wanted: readonly PlannedMove[];

  constructor(io: CliIo, admin: Admin, wanted: readonly PlannedMove[]) {
    this.#io = io;
    this.#admin = admin;
    this.#wanted = wanted;
  }

  /**
   * Throttles the replication of the topics whose partitions move. On every broker that loses or gets a replica, the limit applies to all replicas of these
   * topics.
   */
  async throttle(bytesPerSecond: number): Promise<void> {
    await this.#alter(String(bytesPerSecond), "*");
  }

  async liftThrottle(): Promise<void> {
    await this.#alter(null, null);
  }

  async #alter(rate: string | null, replicas: string | null): Promise<void> {
    const topics = new Set(this.#wanted.map(({ topic }) => topic));
    const brokers = new Set(this.#wanted.flatMap(({ from, replicas: to }) => [...from, ...to]));
    const changes = (names: readonly string[], value: string | null) =>
      names.map((name) =>
        value === null ? { name, operation: "delete" as const } : { name, operation: "set" as const, value },
      );
    const altered = await this.#admin.alterConfigs([
      ...[...brokers].map((id) => ({
        type: "broker" as const,
        name: String(id),
        changes: changes(rateSettings, rate),
      })),
      ...[...topics].map((name) => ({ type: "topic" as const, name, changes: changes(replicaSettings, replicas) })),
    ]);
    const refused = altered.find(({ error }) => error !== null);
    if (refused !== undefined) throw refused.error!;
  }

  /** Resolves with true when all moves are done, or with false if `stopped` aborts before that. */
  async untilDone(stopped: AbortSignal): Promise<boolean> {
    const total = this.#wanted.length;
    let bar: SingleBar | null = null;
    if (this.#io.isTerminal) {
      const { default: cliProgress } = await import("cli-progress");
      bar = new cliProgress.SingleBar(
        {
          format: "moving partitions {bar} {value} of {total}, {eta_formatted} left; Ctrl-C gives them up",
          clearOnComplete: true,
        },
        cliProgress.Presets.shades_classic,
      );
      bar.start(total, 0);
    }
    try {
      for (;;) {
        const ongoing = new Set(
          (await this.#admin.listReassignments()).map(({ partition, topic }) => `${topic}-${partition}`),
        );
        const left = this.#wanted.filter(({ partition, topic }) => ongoing.has(`${topic}-${partition}`)).length;
        bar?.update(total - left);
        if (left === 0) return true;
        if (stopped.aborted) return false;
        await sleep(systemTimers, pollMs);
      }
    } finally {
      bar?.stop();
    }
  }
}
