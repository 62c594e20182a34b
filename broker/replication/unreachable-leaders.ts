// Finds the leaders that this broker cannot reach, so that the controller can let another replica lead. A silent fetch
// may only mean a dead connection or a long transfer, so a request on a connection of its own has to fail too.
//
// A broker is probed until it responds, also when it leads nothing any more. Otherwise it would get its partitions
// back while it is still cut off.
import type { Logger, TimerHandle, Timers } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import type { PeerAddress, Peers } from "../peers/peers.ts";

export interface UnreachableLeadersParts {
  /** The leaders that have not answered a fetch for this long. */
  readonly silentLeaders: (silentMs: number) => Iterable<number>;
  /** Null for a broker that is not active. The controller already knows that such a one cannot lead. */
  readonly addressOf: (brokerId: number) => PeerAddress | null;
  /** How long a leader may be silent: half of it for a fetch, and half for the probe. */
  readonly timeoutMs: number;
  readonly peers: Pick<Peers, "request">;
  readonly timers: Timers;
  readonly logger: Logger;
}

const checksInTimeout = 8;

export class UnreachableLeaders {
  /** Is called when a broker is added to `ids`. */
  onFound: () => void = () => {};
  readonly #parts: UnreachableLeadersParts;
  readonly #unreachable = new Set<number>();
  readonly #probed = new Set<number>();
  #timer: TimerHandle | null = null;
  #isClosed = false;

  constructor(parts: UnreachableLeadersParts) {
    this.#parts = parts;
  }

  get ids(): number[] {
    return [...this.#unreachable];
  }

  /** Call this when the broker follows a leader. A broker that never does needs no timer. */
  start(): void {
    const { timeoutMs, silentLeaders, timers } = this.#parts;
    if (this.#isClosed) return;
    this.#timer ??= timers.after(timeoutMs / checksInTimeout, () => {
      this.#timer = null;
      for (const id of new Set([...silentLeaders(timeoutMs / 2), ...this.#unreachable])) void this.#probe(id);
      this.start();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #probe(leader: number): Promise<void> {
    const { addressOf, logger, peers, timeoutMs } = this.#parts;
    const address = addressOf(leader);
    if (address === null) this.#unreachable.delete(leader);
    if (address === null || this.#probed.has(leader)) return;
    this.#probed.add(leader);
    try {
      await peers.request(address, ApiKey.Metadata, { topics: [] }, { timeoutMs: timeoutMs / 2, lane: "probe" });
      if (this.#unreachable.delete(leader)) logger.info({ leader }, "a broker can be reached again");
    } catch (error) {
      if (this.#isClosed || this.#unreachable.has(leader) || addressOf(leader) === null) return;
      logger.warn({ leader, error: String(error) }, "a leader cannot be reached, and the controller is told so");
      this.#unreachable.add(leader);
      this.onFound();
    } finally {
      this.#probed.delete(leader);
    }
  }
}
