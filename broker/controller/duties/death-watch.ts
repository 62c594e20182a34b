// Notices on the active controller that a broker's process is gone, long before its session ends: the connection of its
// heartbeats has ended, and its port refuses new ones. A broker that is slow or cut off shows neither sign.
//
// A firewall can fake both. That costs an election and no record, since leader and broker epochs keep the old leader
// from committing anything.
import { type Network, sleep, type Timers } from "@blumfeld/core/base";
import type { BrokerRegistration } from "@blumfeld/core/controller";
import type { ControllerOrigin } from "../../base/interfaces.ts";

/** The system closes a dead process's sockets one by one, so its port may accept a connection for a moment longer. */
const probePausesMs = [0, 50, 250];
const probeMsMax = 1_000;

export interface DeathWatchOptions {
  readonly network: Network;
  readonly timers: Timers;
  /** The listener to probe. A broker without one of this name is probed at its first. */
  readonly listenerName: string | null;
  readonly onGone: (broker: BrokerRegistration) => void;
}

export class DeathWatch {
  private readonly options: DeathWatchOptions;
  /** By the broker's id. A probe whose entry was replaced or removed is out of date. */
  private readonly watched = new Map<number, { readonly forget?: (() => void) | undefined }>();
  /** The epoch in which a broker was taken for dead. If it is still alive in it, its port says nothing about it. */
  private readonly reportedEpochs = new Map<number, number>();

  constructor(options: DeathWatchOptions) {
    this.options = options;
  }

  onHeartbeat(broker: BrokerRegistration, { connection }: ControllerOrigin): void {
    this.watched.get(broker.id)?.forget?.();
    this.watched.set(broker.id, { forget: connection?.whenClosed(() => void this.probe(broker)) });
  }

  /** For the broker of a controller that the quorum has seen die. The other brokers of its host may have died with it. */
  onControllerGone(gone: BrokerRegistration, brokers: Iterable<BrokerRegistration>): void {
    for (const other of brokers)
      if (other !== gone && !other.fenced && this.addressOf(other)?.host === this.addressOf(gone)?.host)
        void this.probe(other);
    this.options.onGone(gone);
  }

  stop(): void {
    for (const { forget } of this.watched.values()) forget?.();
    this.watched.clear();
  }

  private async probe(broker: BrokerRegistration): Promise<void> {
    const address = this.addressOf(broker);
    if (address === undefined || this.reportedEpochs.get(broker.id) === broker.epoch) return;
    const entry = {};
    this.watched.set(broker.id, entry);
    const isCurrent = (): boolean => this.watched.get(broker.id) === entry;
    for (const pauseMs of probePausesMs) {
      if (pauseMs > 0) await sleep(this.options.timers, pauseMs);
      const isRefused = isCurrent() && (await this.isRefused(address));
      if (!isCurrent()) return;
      if (!isRefused) continue;
      this.reportedEpochs.set(broker.id, broker.epoch);
      return this.options.onGone(broker);
    }
  }

  private addressOf({ endpoints }: BrokerRegistration): { host: string; port: number } | undefined {
    return endpoints.get(this.options.listenerName ?? "") ?? [...endpoints.values()][0];
  }

  private async isRefused({ host, port }: { host: string; port: number }): Promise<boolean> {
    const deaf = { frameBytesMax: () => 0, onFrame() {}, onClose() {} };
    try {
      (await this.options.network.connect({ host, port, timeoutMs: probeMsMax }, () => deaf)).close();
      return false;
    } catch (error) {
      return (error as { code?: unknown }).code === "ECONNREFUSED";
    }
  }
}
