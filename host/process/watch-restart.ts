// `node --watch` ends a program with SIGTERM at each save. This lets a library notify its peers first.

type Process = Pick<NodeJS.Process, "env" | "kill" | "listenerCount" | "off" | "pid" | "prependListener">;

const cleanupMsMax = 1000;

export class WatchRestart {
  readonly #process: Process;
  readonly #cleanups = new Set<() => Promise<void>>();

  constructor(own: Process) {
    this.#process = own;
  }

  /** Does nothing outside of watch mode, or if the program handles SIGTERM. The returned function removes the cleanup. */
  before(cleanup: () => Promise<void>): () => void {
    // Node sets this variable for the watched process.
    if (this.#process.env.WATCH_REPORT_DEPENDENCIES === undefined) return () => {};
    // The listener goes first, because one that the program has added with `once` is removed when it is called.
    if (this.#cleanups.size === 0) this.#process.prependListener("SIGTERM", this.#onSignal);
    this.#cleanups.add(cleanup);
    return () => {
      this.#cleanups.delete(cleanup);
      if (this.#cleanups.size === 0) this.#process.off("SIGTERM", this.#onSignal);
    };
  }

  readonly #onSignal = async (): Promise<void> => {
    this.#process.off("SIGTERM", this.#onSignal);
    if (this.#process.listenerCount("SIGTERM") > 0) return;
    const end = (): void => void this.#process.kill(this.#process.pid, "SIGTERM");
    const timer = setTimeout(end, cleanupMsMax);
    await Promise.allSettled([...this.#cleanups].map((cleanup) => cleanup()));
    clearTimeout(timer);
    end();
  };
}

export const watchRestart = new WatchRestart(process);
