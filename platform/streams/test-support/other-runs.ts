// Runs a golden case in the ways of production, and compares each result with that of a plain run: with the state on
// disk, with a restart after each step, and with the cache. All these runs have this package's default differences.
import { isDeepStrictEqual } from "node:util";
import type { Disk } from "@blumfeld/core/base";
import { cacheBytesDefault } from "../options.ts";
import type { GoldenCase, Outcome } from "./golden-case.ts";
import { comparable, type RunOptions, runCase, runCaseWith } from "./run-case.ts";

export const ways = ["on disk", "restarts", "restarts without files", "cache", "cache with one commit"] as const;
export type Way = (typeof ways)[number];

export interface Verdict {
  readonly way: Way;
  /** Why the results differ by design. Null if they are the same, or if there is no such reason. */
  readonly exemption: string | null;
  /** The two outcomes if they differ without a reason. */
  readonly difference: { readonly plain: unknown; readonly other: unknown } | null;
}

export interface Files {
  readonly stateDirectory: string;
  readonly disk?: Disk;
}

/** The last value of each key in each topic, and the rows of the stores. */
function finalResults({ error, out = [], stores = {} }: Outcome): unknown {
  // A group of a table whose rows came and went between two commits has no count, instead of the count 0.
  const isThere = (value: unknown) => value !== null && value !== 0;
  const last = new Map(out.map(({ k, topic, v }) => [JSON.stringify([topic, k]), v]));
  const rows = Object.entries(stores).map(([name, all]) => {
    if (!Array.isArray(all)) return [name, "changes that wait"];
    // A row's time, and the instruction in a subscription, are those of the last change, and a cache leaves changes out.
    const kept = (all as unknown[][]).filter(([, value]) => isThere(value));
    return [name, kept.map(([key, value]) => JSON.stringify([key, value]).replace(/instruction=\w+/, ""))];
  });
  const values = [...last].filter(([, value]) => isThere(value));
  return { last: Object.fromEntries(values), stores: Object.fromEntries(rows), hasError: error !== undefined };
}

/** State that a program keeps outside of logged stores is lost at a restart, as the manual says. */
function restartExemption({ config = {}, topology }: GoldenCase, losesFiles: boolean): string | null {
  const isInMemory = config["default.dsl.store"] === "in_memory";
  const isLost = (operation: string) =>
    operation.includes('"logging":false') && (losesFiles || isInMemory || /"memory"|"suppress"/.test(operation));
  if (topology.some((operation) => isLost(JSON.stringify(operation)))) return "a store has neither changelog nor files";
  const text = JSON.stringify(topology);
  if (/\["(set|cancel)",/.test(text)) return "a processor keeps state in its fields";
  if (text.includes('"by":"wall"') || Number(config["max.task.idle.ms"]) > 0)
    return "a wait by the wall clock starts over";
  return text.includes('"max":') ? "a changelog does not have the order in which keys were read" : null;
}

/** The operations whose results depend on how many changes of a table they get, or on when they get them. */
function cacheExemption({ expect, topology }: GoldenCase, hasOneCommit: boolean): string | null {
  const ids = new Map<string, Set<string>>();
  let last = new Set<string>();
  for (const operation of topology) {
    const { from, id, on, op } = operation;
    const partner = ids.get(String(operation.with).split("/")[0]!) ?? new Set<string>();
    const own = from === undefined ? last : (ids.get(from.split("/")[0]!) ?? last);
    const isSource = ["stream", "table", "globalTable"].includes(op);
    const marks = new Set(isSource ? [] : [...own, ...partner]);
    const isJoin = op.toLowerCase().endsWith("join");
    if (op === "suppress" && operation.limit !== undefined) return "a time limit counts from the changes that arrive";
    const usesChanges = marks.has("changes") && !["to", "peek", "foreach", "repartition"].includes(op);
    if (usesChanges || (op === "toStream" && operation.fn !== undefined))
      return "the changes of a table are used as a stream";
    if (hasOneCommit) {
      if (isJoin && !own.has("table") && partner.has("derived")) return "a stream reads a table that is behind a cache";
      if (op === "groupBy" && own.has("table")) marks.add("regrouped");
      if (marks.has("regrouped") && ["reduce", "aggregate"].includes(op)) return "an aggregate shows its subtractions";
      if (marks.has("table") && operation.as !== undefined && "versioned" in (operation.as as object))
        return "a versioned table keeps the changes that it gets";
      if (expect.error !== undefined) return "the program fails before its commit";
    }
    if (op === "toStream") marks.add("changes").delete("table");
    else if (own.has("table") && !isSource && (operation.as !== undefined || on !== undefined || op === "groupBy"))
      marks.add("derived");
    if (isJoin && !own.has("table")) marks.delete("table");
    if (["table", "toTable", "count", "reduce", "aggregate"].includes(op)) marks.add("table");
    if (id !== undefined) ids.set(id, marks);
    if (op !== "to" && op !== "foreach" && op !== "store") last = marks;
  }
  return null;
}

export async function compareWays(recorded: GoldenCase, files: Files): Promise<Verdict[]> {
  const given = { ...recorded, internal: false };
  const options = (driver: RunOptions["driver"], isBatch = false) => ({ differences: {}, driver, isBatch });
  const plain = runCase(given, options({ cacheBytesMax: 0 }));
  const onDisk = options({ cacheBytesMax: 0, ...files });
  const cached = { cacheBytesMax: cacheBytesDefault, ...files };
  const nothing = async () => {};
  const runs: Record<Way, readonly [exemption: string | null, run: () => Promise<Outcome>]> = {
    "on disk": [null, () => runCaseWith(given, onDisk, nothing)],
    restarts: [restartExemption(given, false), () => runCaseWith(given, onDisk, (driver) => driver.restart())],
    "restarts without files": [
      restartExemption(given, true),
      () => runCaseWith(given, onDisk, (driver) => driver.restart({ losesFiles: true })),
    ],
    cache: [cacheExemption(given, false), () => runCaseWith(given, options(cached), nothing)],
    "cache with one commit": [cacheExemption(given, true), () => runCaseWith(given, options(cached, true), nothing)],
  };
  const verdicts: Verdict[] = [];
  for (const way of ways) {
    const [exemption, run] = runs[way];
    // Without a cache, not only the final results are the same, but every record, every read and every drop.
    const form = way.startsWith("cache") ? finalResults : comparable;
    const both = { plain: form(plain), other: form(await run()) };
    if (isDeepStrictEqual(both.plain, both.other)) verdicts.push({ way, exemption: null, difference: null });
    else verdicts.push({ way, exemption, difference: exemption === null ? both : null });
  }
  return verdicts;
}
