// Keeps a standby supplied with the files of its source's local warehouse.
import { isBelow } from "@blumfeld/catalog/stores";
import { counted } from "@blumfeld/core/base";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { type FileSource, versionOf } from "@blumfeld/iceberg/format";
import type { Cluster, Problem } from "../base/index.ts";
import { catalogTopic, LocalTables, localDisk, omission } from "./local-tables.ts";
import type { FileTarget } from "./table-copier.ts";
import { TopicTarget } from "./topic-target.ts";
import { type TableOutcome, WarehouseReader } from "./warehouse-reader.ts";

class TimeIsUp extends Error {}

/** How many commits of a table a running standby may be behind. */
const commitsBehindMax = 30;

export class WarehouseCopy {
  readonly #source: Cluster;
  readonly #reader: WarehouseReader;
  readonly #target: TopicTarget;
  #problems: Problem[] = [];

  constructor(source: Cluster, target: Cluster, disk: FileSource = localDisk()) {
    this.#source = source;
    this.#reader = new WarehouseReader(source, disk);
    this.#target = new TopicTarget(target);
  }

  /** Returns the tables that cannot be copied. After `msMax` it begins no further file, and the next call continues. */
  async sync(msMax = Number.POSITIVE_INFINITY): Promise<Problem[]> {
    const { clock, topics } = this.#source;
    if (!topics.has(catalogTopic)) return [];
    const target = this.#target;
    let firstMs: number | null = null;
    const limited: FileTarget = {
      has: (location) => target.has(location),
      put(file) {
        firstMs ??= clock.monotonicMs();
        return clock.monotonicMs() - firstMs > msMax ? Promise.reject(new TimeIsUp()) : target.put(file);
      },
    };
    try {
      await target.use(async () => {
        const outcomes = await this.#reader.copyTo(limited);
        this.#problems = outcomes.flatMap(({ problem }) => problem ?? []);
        await this.#removeUnused(outcomes);
      });
    } catch (error) {
      if (!(error instanceof TimeIsUp)) throw error;
    }
    return this.#problems;
  }

  /** Names the tables whose files the standby lacks. It asks only the two clusters, and so works on any machine. */
  async compare(): Promise<Finding[]> {
    const tables = await new LocalTables(this.#source).read();
    if (tables.length === 0) return [];
    const { locations } = await this.#target.delivery.update();
    const delivered = locations.filter((location) => location.endsWith(".metadata.json"));
    const findings = tables.flatMap(({ location, "metadata-location": current, name }) => {
      const isRecent = (file: string) =>
        isBelow(file, location) && versionOf(current) - versionOf(file) <= commitsBehindMax;
      if (delivered.some(isRecent)) return [];
      const { repair = null, text } = omission(name, "the standby has no recent state of it");
      return warning("lake", text, repair);
    });
    return findings.length > 0
      ? findings
      : [ok("lake", `The standby has the files of ${counted(tables.length, "lake table")}.`)];
  }

  /** A table that cannot be read keeps all its files: its disk may just have been lost. */
  async #removeUnused(outcomes: readonly TableOutcome[]): Promise<void> {
    const { delivery } = this.#target;
    const needed = new Set(outcomes.flatMap(({ copied }) => [...(copied?.locations ?? [])]));
    const failed = outcomes.filter(({ problem }) => problem !== null);
    const unused = delivery.locations.filter(
      (file) => !needed.has(file) && !failed.some(({ table }) => isBelow(file, table.location)),
    );
    if (unused.length > 0) await delivery.remove(await this.#target.writer(), unused);
  }
}
