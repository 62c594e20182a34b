// Notices a broker that has stopped answering without closing its connections, as after a power failure. A request's
// timeout is far longer than the cluster needs to replace such a broker. So while an answer is overdue, the client asks
// another broker, and gives up the connections as soon as the cluster no longer lists the silent one. A broker that is
// only slow keeps its connections.
import type { TimerHandle } from "@blumfeld/core/base";
import type { Deadlines } from "./deadlines.ts";

/** How long an answer must be overdue before another broker is asked. */
export const silenceCheckMs = 1000;
/** The time between two such questions. */
const intervalMs = 500;

export interface SilenceWatchOptions {
  readonly deadlines: Deadlines;
  /** For each node with an open request or connection attempt: for how long its answer is overdue. */
  readonly overdueMs: () => ReadonlyMap<string, number>;
  /** The nodes that may be asked, the best first. */
  readonly nodes: () => readonly string[];
  /** Resolves with the ids of the cluster's brokers, as this node knows them. */
  readonly askBrokers: (node: string) => Promise<ReadonlySet<string>>;
  readonly giveUp: (node: string) => void;
}

export class SilenceWatch {
  readonly #options: SilenceWatchOptions;
  readonly #asked = new Set<string>();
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

  #check(): void {
    const { askBrokers, giveUp, nodes, overdueMs } = this.#options;
    const overdue = overdueMs();
    if (overdue.size > 0) this.arm(Math.max(intervalMs, silenceCheckMs - Math.max(...overdue.values())));
    const silent = silentNodes(overdue);
    if (silent.length === 0) return;
    const witness = nodes().find((node) => !silent.includes(node) && !this.#asked.has(node));
    if (witness === undefined) return;
    this.#asked.add(witness);
    askBrokers(witness)
      .then(
        (listed) => {
          for (const node of silentNodes(overdueMs())) if (silent.includes(node) && !listed.has(node)) giveUp(node);
        },
        // The next check asks again. Until then, the timeouts of the requests apply.
        () => {},
      )
      .finally(() => this.#asked.delete(witness));
  }
}

function silentNodes(overdue: ReadonlyMap<string, number>): string[] {
  return [...overdue].filter(([, ms]) => ms >= silenceCheckMs).map(([node]) => node);
}
