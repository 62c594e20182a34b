// Finds what the topics lack although the change stream is read: the documents of collections that join the capture,
// collections that are dropped, renamed or replaced, and those of which MongoDB sends no changes.
//
// It reports to `resyncs`, which remembers the collections, raises a notice for each *loss* (a way in which a topic
// differs from its collection), and reads collections again. A remembered collection has the `shape` `captured`, or
// null if it is no longer captured. `facts` has the settings that choose the collections and that shape the records.
import type { Config } from "@blumfeld/connect";
import { choiceText } from "../../cdc/choice/table-choice.ts";
import { type SettingChange, settingChangeOf, topicLosses } from "../../cdc/reconfiguration/row-settings.ts";
import { columnLoss, type Loss, logLost, tableGone, tableReplaced } from "../../cdc/resync/losses.ts";
import { capturedIn, type KnownTable, type Resyncs } from "../../cdc/resync/resyncs.ts";
import { type TableId, tableText } from "../../cdc/table.ts";
import type { Notices } from "../../cdc/task/notices.ts";
import type { ListedCollection, Namespace } from "../base/change-stream-follower.ts";
import type { RawBson } from "../base/raw-document.ts";
import { excludedPaths } from "./excluded-fields.ts";

export const idOf = ({ coll, db }: Namespace): TableId => ({ namespace: db, name: coll });

export const namespaceOfTable = ({ name, namespace }: TableId): Namespace => ({ db: namespace, coll: name });

/** Reads the field `ns` or `to` of a change event. A part that is missing becomes an empty name. */
export function namespaceOf(ns: RawBson | undefined): Namespace {
  return { db: ns?.get("db")?.text ?? "", coll: ns?.get("coll")?.text ?? "" };
}

export interface CollectionWatchOptions {
  readonly config: Config;
  readonly resyncs: Resyncs;
  readonly notices: Notices;
  readonly isCaptured: (namespace: Namespace) => boolean;
}

/** Collections have no definition to compare, so this shape only says that one is captured. */
const captured = 1;

export class CollectionWatch {
  readonly #options: CollectionWatchOptions;
  readonly #facts: { readonly choice: string; readonly rowSettings: string };

  constructor(options: CollectionWatchOptions) {
    const { config } = options;
    this.#options = options;
    const choice = choiceText(config, ["database", "collection"]) + (config["capture.target"] ?? "");
    this.#facts = { choice, rowSettings: options.resyncs.rowSettings };
  }

  /**
   * Compares the server's collections and the settings with what the connector remembers, and reports the differences.
   * Call this before the snapshot or the change stream.
   */
  async begin(listed: readonly ListedCollection[], isSnapshot: boolean): Promise<void> {
    const { isCaptured, resyncs } = this.#options;
    this.noticeUnwatchable(listed);
    const before = resyncs.known();
    const settingChange = settingChangeOf(before, resyncs.rowSettings);
    const stillCaptured = capturedIn(before).filter((id) => isCaptured(namespaceOfTable(id)));
    const losses = settingChange === null ? [] : stillCaptured.flatMap((id) => settingLosses(settingChange, id));
    // If the settings that choose the collections are the same, the server's list is not needed: the change stream will
    // tell of each collection that was created meanwhile.
    if (before?.facts.choice === this.#facts.choice && !isSnapshot)
      return resyncs.report({ known: { ...before, facts: this.#facts }, losses });
    const tables = this.#tables();
    for (const [name, { id }] of tables) if (!isCaptured(namespaceOfTable(id))) tables.set(name, { id, shape: null });
    const present = this.#capturedAmong(listed);
    // At the first start, and before a snapshot, no collection counts as having joined.
    const joined = before === null || isSnapshot ? [] : present.filter((id) => !tables.get(tableText(id))?.shape);
    for (const id of present) tables.set(tableText(id), { id, shape: captured });
    await resyncs.report({ known: { tables, facts: this.#facts }, losses, joined });
  }

  /**
   * Sets the notice about captured collections of which MongoDB sends no changes. A view has no documents of its own,
   * so it is mentioned only if the settings name collections.
   */
  noticeUnwatchable(listed: readonly ListedCollection[]): void {
    const { config, isCaptured, notices } = this.#options;
    const settingsNameCollections =
      Boolean(config["collection.include.list"]?.trim()) || config["capture.target"]?.includes(".");
    const names = listed
      .filter(
        (each) => (each.type === "timeseries" || (each.type === "view" && settingsNameCollections)) && isCaptured(each),
      )
      .map((each) => tableText(idOf(each)));
    const text = `MongoDB sends no changes of time series collections and views, so no topic has the documents of ${names.join(", ")}. Leave them out with collection.include.list or collection.exclude.list.`;
    notices.set("unwatchable", names.length === 0 ? null : text, names);
  }

  isKnown({ coll, db }: Namespace): boolean {
    return Boolean(this.#options.resyncs.known()?.tables.get(`${db}.${coll}`)?.shape);
  }

  /** Remembers a new collection, before its first change. It need not be read, as the stream has all its documents. */
  onCreated(namespace: Namespace): Promise<void> {
    const id = idOf(namespace);
    const tables = this.#tables().set(tableText(id), { id, shape: captured });
    return this.#options.resyncs.report({ known: { tables, facts: this.#facts } });
  }

  /**
   * Handles a `drop` of the collection `from`, or with `to` its `rename`. The old name's topic keeps documents that are
   * gone, which is a loss. The new name's topic lacks the documents, because a rename sends no changes for them. An
   * aggregation with `$out` ends with a `rename` too.
   */
  async onRemoved(from: Namespace, to: Namespace | null): Promise<void> {
    const { isCaptured, resyncs } = this.#options;
    const tables = this.#tables();
    const losses: Loss[] = [];
    const joined: TableId[] = [];
    const fromId = idOf(from);
    // Nobody expects a copy of the temporary collection that `$out` fills.
    const isTemporary = from.coll.startsWith("tmp.agg_out.") && tables.has(tableText(fromId));
    if (isTemporary) tables.delete(tableText(fromId));
    else if (this.isKnown(from)) {
      tables.set(tableText(fromId), { id: fromId, shape: null });
      losses.push(tableGone(fromId, to === null ? "was dropped" : `was renamed to ${tableText(idOf(to))}`));
    }
    if (to !== null && isCaptured(to)) {
      const id = idOf(to);
      if (tables.has(tableText(id))) losses.push(tableReplaced(id));
      else joined.push(id);
      tables.set(tableText(id), { id, shape: captured });
    }
    if (isTemporary || losses.length > 0 || joined.length > 0)
      await resyncs.report({ known: { tables, facts: this.#facts }, losses, joined });
  }

  /**
   * Call this when the oplog no longer has the connector's position. It reports a possible loss for every captured
   * collection, including those in `listed` that were created during the gap.
   */
  onLogLost(reason: string, listed: readonly ListedCollection[]): Promise<void> {
    const tables = this.#tables();
    for (const id of this.#capturedAmong(listed)) tables.set(tableText(id), { id, shape: captured });
    const known = { tables, facts: this.#facts };
    return this.#options.resyncs.report({ known, losses: capturedIn(known).map((id) => logLost(id, reason)) });
  }

  #capturedAmong(listed: readonly ListedCollection[]): TableId[] {
    return listed.filter((each) => each.type === "collection" && this.#options.isCaptured(each)).map(idOf);
  }

  /** Returns a copy of the known collections, which the caller may change and then report. */
  #tables(): Map<string, KnownTable> {
    return new Map(this.#options.resyncs.known()?.tables);
  }
}

/** Returns how the existing records of a collection are outdated by a change of the connector's settings. */
function settingLosses(change: SettingChange, id: TableId): Loss[] {
  const excludedBy = (config: Config): string[] =>
    excludedPaths(config["field.exclude.list"] ?? "", namespaceOfTable(id)).map((path) => path.join("."));
  const former = excludedBy(change.former);
  const present = excludedBy(change.present);
  const lossOf = (path: string, news: string): Loss =>
    columnLoss(id, path, `The field ${path} of ${tableText(id)} ${news}.`);
  return [
    ...topicLosses(change, "mongodb", id),
    ...present
      .filter((path) => !former.includes(path))
      .map((path) => lossOf(path, "is omitted now, but the records of existing documents still have it")),
    ...former
      .filter((path) => !present.includes(path))
      .map((path) => lossOf(path, "is no longer omitted, but the records of existing documents lack it")),
  ];
}
