// Snapshots of a history, so that a start need not apply every command since the service's first day. A snapshot is a
// record of the command topic that looks like the loser of a race, which servers of earlier releases skip.
import { gunzipSync, gzipSync } from "node:zlib";
import { mebibyte } from "@blumfeld/core/base";
import { typeText } from "../../base/types.ts";
import { Catalog, type QueryInputs } from "../../catalog/catalog.ts";
import { sourceOf, storedSource, typeOfText } from "../../catalog/command.ts";
import type { History, StoredCommand } from "./history.ts";

const snapshotBytesMax = 256 * mebibyte;

const storedInputs = ({ sources, types }: QueryInputs) => ({
  sources: [...sources.values()].map(storedSource),
  types: [...types].map(([name, type]) => [name, typeText(type)] as const),
});

const inputsOf = ({ sources, types }: ReturnType<typeof storedInputs>): QueryInputs => ({
  sources: new Map(sources.map((source) => [source.name, sourceOf(source)])),
  types: new Map(types.map(([name, type]) => [name, typeOfText(type)])),
});

const contentsOf = ({ catalog, ...history }: History) => ({
  ...storedInputs(catalog),
  queries: [...catalog.queries.values()].map((query) => ({ ...query, inputs: storedInputs(query.inputs) })),
  paused: [...catalog.paused],
  rebuilds: [...catalog.rebuilds],
  skips: [...catalog.skips],
  last: history.last,
  system: history.system,
  endedAt: history.endedAt,
  highestNumber: history.highestNumber,
  statuses: [...history.statuses],
  createdAt: [...history.createdAt],
  terminated: [...history.terminated],
  sourceOwners: [...history.sourceOwners],
  typeOwners: [...history.typeOwners],
});

/** The history must have a command, or this record would not lose the race. */
export function snapshotOf(history: History): StoredCommand {
  const snapshot = gzipSync(JSON.stringify(contentsOf(history))).toString("base64");
  return { version: 1, after: -1, id: "snapshot", command: null, token: "", snapshot };
}

/** Replaces all that the history has. If the snapshot is damaged, it throws and changes nothing. */
export function restoreSnapshot(history: History, snapshot: string): void {
  const text = gunzipSync(Buffer.from(snapshot, "base64"), { maxOutputLength: snapshotBytesMax }).toString();
  const stored = JSON.parse(text) as ReturnType<typeof contentsOf>;
  const restored: Omit<History, "add" | "queryNumber"> = {
    catalog: new Catalog({
      ...inputsOf(stored),
      queries: new Map(stored.queries.map((query) => [query.id, { ...query, inputs: inputsOf(query.inputs) }])),
      paused: new Set(stored.paused),
      rebuilds: new Map(stored.rebuilds),
      skips: new Map(stored.skips),
    }),
    last: stored.last,
    system: stored.system,
    endedAt: stored.endedAt,
    highestNumber: stored.highestNumber,
    statuses: new Map(stored.statuses),
    createdAt: new Map(stored.createdAt),
    terminated: new Set(stored.terminated),
    sourceOwners: new Map(stored.sourceOwners),
    typeOwners: new Map(stored.typeOwners),
  };
  Object.assign(history, restored);
}
