// Notices a broker that has stopped answering without closing its connections, as after a power failure. A request's
// timeout is far longer than the cluster needs to replace such a broker. So while an answer is overdue, the client asks
// another broker. It gives up the connections as soon as the cluster no longer lists the silent one, or has given its
// work to another. A broker that is only slow keeps its connections.
import type { Clock, TimerHandle } from "@blumfeld/core/base";
import type { Deadlines } from "./deadlines.ts";

/** How long an answer must be overdue before another broker is asked. */
export const silenceCheckMs = 1000;
/** The time between two such questions. */
const intervalMs = 500;

export interface SilenceWatchOptions {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  /** For each node with an open request or connection attempt: for how long its answer is overdue. */
  readonly overdueMs: () => ReadonlyMap<string, number>;
  /** The nodes that may be asked, the best first. */
  readonly nodes: () => readonly string[];
  /** Asks a witness about the silent nodes. Resolves with the ids of the cluster's brokers, as the witness knows them. */
  readonly askBrokers: (witness: string, silent: readonly string[]) => Promise<ReadonlySet<string>>;
  readonly giveUp: (node: string) => void;
}

export class SilenceWatch {
  readonly #options: SilenceWatchOptions;
  readonly #asked = new Set<string>();
  /** By node: when the client last learnt that another broker has taken over work from it. */
  readonly #replacedMs = new Map<string, number>();
  #timer: TimerHandle | null = null;

  constructor(options: SilenceWatchOptions) {
    this.#options = options;
  }

  /** Call this whenever the client begins to wait for a broker. */
  arm(delayMs = silenceCheckMs): void {
    this.#timer ??= this.#options.deadlines.after(delayMs, () => {
      this.#timer = null;
      this.#check();
    });
  }

  /**
   * Call this when another broker has become the leader or the coordinator in this one's place. A broker that still
   * works has until the next check to refuse its open requests itself.
   */
  onReplaced(node: string): void {
    this.#replacedMs.set(node, this.#options.clock.monotonicMs());
  }

  #check(): void {
    const { askBrokers, giveUp, nodes, overdueMs } = this.#options;
    const overdue = overdueMs();
    if (overdue.size > 0) this.arm(Math.max(intervalMs, silenceCheckMs - Math.max(...overdue.values())));
    const replaced = silentNodes(overdue).filter((node) => this.#isReplacedWithin(node, overdue.get(node)!));
    for (const node of replaced) {
      this.#replacedMs.delete(node);
      giveUp(node);
    }
    const silent = silentNodes(overdue).filter((node) => !replaced.includes(node));
    if (silent.length === 0) return;
    const witness = nodes().find((node) => !silentNodes(overdue).includes(node) && !this.#asked.has(node));
    if (witness === undefined) return;
    this.#asked.add(witness);
    askBrokers(witness, silent)
      .then(
        (listed) => {
          for (const node of silentNodes(overdueMs())) if (silent.includes(node) && !listed.has(node)) giveUp(node);
        },
        // The next check asks again. Until then, the timeouts of the requests apply.
        () => {},
      )
      .finally(() => this.#asked.delete(witness));
  }

  #isReplacedWithin(node: string, overdueMs: number): boolean {
    // A fetch is sent before its answer is due, by as long as it lets the broker wait.
    const sentMs = this.#options.clock.monotonicMs() - overdueMs - silenceCheckMs;
    return (this.#replacedMs.get(node) ?? Number.NEGATIVE_INFINITY) >= sentMs;
  }
}

function silentNodes(overdue: ReadonlyMap<string, number>): string[] {
  return [...overdue].filter(([, ms]) => ms >= silenceCheckMs).map(([node]) => node);
}
