// Stand-ins for the topic, the election and the store of a catalog, which a test controls.
import type { Properties, Store } from "@blumfeld/iceberg/format";
import { memoryStore } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import {
  type Leader,
  LeaderElection,
  type LeaderElectionOptions,
  type TableRecord,
  TopicTable,
  type TopicTableOptions,
} from "@blumfeld/service";
import { vi } from "vitest";
import { Stores } from "../stores/index.ts";

type Step = "claim" | "write" | "confirm" | "read" | "join" | "store write" | "store read" | "store remove";

export class Parts {
  /** Two catalogs may be given the same map before they start. */
  files = new Map<string, Buffer>();
  /** The transactions in the topic. A test may add those of another instance. */
  readonly log: (readonly TableRecord[])[] = [];
  readonly steps: string[] = [];
  topicOptions!: TopicTableOptions;
  electionOptions!: LeaderElectionOptions;
  storeProperties!: () => Promise<Properties> | Properties;
  readonly #hooks = new Map<string, () => unknown>();
  #appliedCount = 0;
  #generation = 0;

  /** Acts once, before the next such step. `confirm` follows a `write` that is in the topic. */
  before(step: Step, act: () => unknown): void {
    this.#hooks.set(step, act);
  }

  /** Makes this instance the leader, or the one at `url`. */
  elect(url = "self"): void {
    this.#generation++;
    const { signal } = new AbortController();
    this.#tell({ url, isSelf: url === "self", generation: this.#generation, signal });
  }

  revoke(): void {
    this.#tell(null);
  }

  /** Runs the start of a catalog, which gets these parts. Nothing stays replaced afterwards. */
  async during<Result>(start: () => Promise<Result>): Promise<Result> {
    const parts = this;
    const spies = [
      vi.spyOn(TopicTable, "open").mockImplementation(async (options) => this.#topic(options)),
      vi.spyOn(LeaderElection, "join").mockImplementation((options) => this.#election(options)),
      vi.spyOn(Stores.prototype, "open").mockImplementation(function (this: Stores, propertiesFor) {
        this.close = () => void parts.steps.push("close stores");
        parts.storeProperties = () => propertiesFor("");
        return parts.#store();
      }),
    ];
    try {
      return await start();
    } finally {
      for (const spy of spies) spy.mockRestore();
    }
  }

  #tell(leader: Leader | null): void {
    void this.electionOptions.onLeader?.(leader);
  }

  async #step(step: string): Promise<void> {
    const act = this.#hooks.get(step);
    this.#hooks.delete(step);
    this.steps.push(step);
    await act?.();
  }

  #store(): Store {
    return memoryStore(this.files, (what, work) => this.#step(`store ${what}`).then(work));
  }

  async #election(options: LeaderElectionOptions): Promise<LeaderElection> {
    this.electionOptions = options;
    await this.#step("join");
    this.elect();
    return { close: () => this.#step("close election") } as LeaderElection;
  }

  #topic(options: TopicTableOptions): TopicTable {
    this.topicOptions = options;
    const apply = (): void => {
      for (const { key, value } of this.log.slice(this.#appliedCount).flat())
        options.onRecord({ keyText: () => key, valueText: () => value } as Parameters<typeof options.onRecord>[0]);
      this.#appliedCount = this.log.length;
    };
    apply();
    const write = async (records: readonly TableRecord[]): Promise<void> => {
      await this.#step("write");
      this.log.push(records);
      await this.#step("confirm");
      apply();
    };
    const readToEnd = () => this.#step("read").then(apply);
    const claimWrites = () => this.#step("claim").then(apply);
    return { write, readToEnd, claimWrites, close: () => this.#step("close topic") } as TopicTable;
  }
}
