// Keeps a standby supplied with the files of its source's local warehouse.
import { isBelow } from "@blumfeld/catalog/stores";
import { counted, OneAtATime, sleep } from "@blumfeld/core/base";
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { type FileSource, versionOf } from "@blumfeld/iceberg/format";
import type { Cluster, Problem } from "../base/index.ts";
import { catalogTopic, type LocalTable, LocalTables, localDisk, omission } from "./local-tables.ts";
import type { FileTarget } from "./table-copier.ts";
import { TopicTarget } from "./topic-target.ts";
import { type TableOutcome, TimeIsUp, WarehouseReader } from "./warehouse-reader.ts";

/** How long the drill gives a running standby to copy what the tables had at its start. */
const waitMsMax = 15_000;
const pollMs = 250;

export class WarehouseCopy {
  readonly #source: Cluster;
  readonly #reader: WarehouseReader;
  readonly #target: TopicTarget;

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
    const requireOpen = (): void => {
      if (firstMs !== null && clock.monotonicMs() - firstMs > msMax) throw new TimeIsUp();
    };
    // The time is checked again when a file's turn has come.
    const turns = new OneAtATime();
    const limited: FileTarget = {
      has: (location) => target.has(location),
      requireOpen,
      put: (file) =>
        turns.run(() => {
          firstMs ??= clock.monotonicMs();
          requireOpen();
          return target.put(file);
        }),
    };
    return target.use(async () => {
      const outcomes = await this.#reader.copyTo(limited);
      await this.#removeUnused(outcomes);
      return outcomes.flatMap(({ problem }) => problem ?? []);
    });
  }

  /** Names the tables whose files the standby lacks. It asks only the two clusters, and so works on any machine. */
  async compare(): Promise<Finding[]> {
    const tables = await new LocalTables(this.#source).read();
    if (tables.length === 0) return [];
    const { clock, timers } = this.#source;
    const untilMs = clock.monotonicMs() + waitMsMax;
    let behind = await this.#behind(tables);
    while (behind.some(({ hasOlder }) => hasOlder) && clock.monotonicMs() < untilMs) {
      await sleep(timers, pollMs);
      behind = await this.#behind(tables);
    }
    const findings = behind.map(({ name }) => {
      const { repair = null, text } = omission(name, "the standby has no recent state of it");
      return warning("lake", text, repair);
    });
    return findings.length > 0
      ? findings
      : [ok("lake", `The standby has the files of ${counted(tables.length, "lake table")}.`)];
  }

  async #behind(tables: readonly LocalTable[]): Promise<{ name: string; hasOlder: boolean }[]> {
    const { locations } = await this.#target.delivery.update();
    const delivered = locations.filter((location) => location.endsWith(".metadata.json"));
    return tables.flatMap(({ location, "metadata-location": current, name }) => {
      const files = delivered.filter((file) => isBelow(file, location));
      const isThere = files.some((file) => file === current || versionOf(file) > versionOf(current));
      return isThere ? [] : { name, hasOlder: files.length > 0 };
    });
  }

  /** A table whose copy has not ended keeps all its files: its disk may just have been lost. */
  async #removeUnused(outcomes: readonly TableOutcome[]): Promise<void> {
    const { delivery } = this.#target;
    const needed = new Set(outcomes.flatMap(({ copied }) => [...(copied?.locations ?? [])]));
    const failed = outcomes.filter(({ isCurrent }) => !isCurrent);
    const unused = delivery.locations.filter(
      (file) => !needed.has(file) && !failed.some(({ table }) => isBelow(file, table.location)),
    );
    if (unused.length > 0) await delivery.remove(await this.#target.writer(), unused);
  }
}
