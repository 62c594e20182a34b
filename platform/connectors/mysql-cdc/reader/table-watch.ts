// Finds what the topics lack although the binlog is read: the rows of tables that join the capture, and what statements
// such as ALTER TABLE do to existing rows.
import type { Config } from "@blumfeld/connect";
import {
  ColumnRules,
  capturedIn,
  choiceText,
  KeyChoice,
  type KnownTable,
  keyChanged,
  type Loss,
  logLost,
  type NamePatterns,
  type Resyncs,
  settingChangeOf,
  settingLosses,
  staleRows,
  type TableChoice,
  type TableId,
  tableGone,
  tableReplaced,
  tableText,
  withKey,
} from "../../cdc/index.ts";
import type { SchemaChange, StatementEffect, TableChange } from "../ddl/statements.ts";
import { type Circumstances, columnLosses } from "../tables/definition-changes.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { RowFormats } from "../values/table-format.ts";
import { valueModes } from "../values/value-modes.ts";
import { idOf } from "./schema-store.ts";

/** The schema history has the definitions, so the connector's offset only says which tables are captured. */
type Captured = 1;
const captured: Captured = 1;

/** Collects what the changes of one statement mean, before it is reported. */
interface Found {
  readonly tables: Map<string, KnownTable<Captured>>;
  readonly losses: Loss[];
  readonly joined: TableId[];
}

export class TableWatch {
  readonly #resyncs: Resyncs;
  readonly #choice: TableChoice;
  readonly #rules: ColumnRules;
  readonly #keys: KeyChoice;
  readonly #connector: string;
  /** `cascading` has the names of the tables that a foreign key may change, as JSON. */
  #facts: { readonly choice: string; readonly rowSettings: string; readonly cascading: string };
  /** Why the binlog before the next snapshot is lost. Null if it is not. */
  #gapReason: string | null = null;
  /** The captured tables at the place that the connector has reached in the binlog, by their names. */
  readonly #definitions = new Map<string, TableDefinition>();
  /**
   * The tables that the stored offset knows, although they do not exist yet at its place in the binlog. A crash came
   * after their statement was reported, and before the place behind it was stored.
   */
  readonly #reportedEarly = new Set<string>();

  constructor(resyncs: Resyncs, choice: TableChoice, config: Config, connector: "mysql" | "mariadb") {
    this.#resyncs = resyncs;
    this.#connector = connector;
    this.#choice = choice;
    this.#rules = new ColumnRules(config);
    this.#keys = new KeyChoice(config["message.key.columns"]);
    const cascading = String(resyncs.known()?.facts.cascading ?? "[]");
    this.#facts = { cascading, choice: choiceText(config, ["table", "database"]), rowSettings: resyncs.rowSettings };
  }

  /** Whether the settings that choose the tables have changed since the stored offset. */
  get hasOtherChoice(): boolean {
    return (this.#resyncs.known()?.facts.choice ?? this.#facts.choice) !== this.#facts.choice;
  }

  /**
   * Compares the tables and the settings with what the connector remembers, and reports the differences. Call this with
   * all definitions at the place where the connector begins. `isSnapshot` says that the rows are read next.
   * `undefinedTables` are chosen tables that exist, and that the schema history does not have.
   */
  async begin(
    definitions: readonly TableDefinition[],
    { isSnapshot = false, undefinedTables = [] as readonly TableId[] } = {},
  ): Promise<void> {
    const before = this.#resyncs.known<Captured>();
    this.#definitions.clear();
    for (const each of definitions)
      if (this.#choice.has(idOf(each))) this.#definitions.set(tableText(idOf(each)), each);
    const tables = new Map(before?.tables);
    for (const [name, { id }] of tables) if (!this.#choice.has(id)) tables.set(name, { id, shape: null });
    const present = [...[...this.#definitions.values()].map(idOf), ...undefinedTables];
    // At the first start, and before a snapshot, no table counts as having joined.
    const joined = before === null || isSnapshot ? [] : present.filter((id) => !tables.get(tableText(id))?.shape);
    this.#reportedEarly.clear();
    for (const [name, { shape }] of tables) if (shape !== null) this.#reportedEarly.add(name);
    for (const id of present) {
      tables.set(tableText(id), { id, shape: captured });
      this.#reportedEarly.delete(tableText(id));
    }
    const losses = await this.#settingLosses();
    if (isSnapshot) {
      // No statement will be read that drops the tables which the snapshot has not found.
      for (const name of this.#reportedEarly) {
        const { id } = tables.get(name)!;
        tables.set(name, { id, shape: null });
        losses.push(tableGone(id, "no longer exists"));
      }
      this.#reportedEarly.clear();
    }
    // The lost binlog may have created tables, which `onLogLost` could not know.
    for (const id of present)
      if (this.#gapReason !== null && !before?.tables.get(tableText(id))?.shape)
        losses.push(logLost(id, this.#gapReason));
    this.#gapReason = null;
    await this.#resyncs.report({ known: { tables, facts: this.#facts }, losses, joined });
  }

  /**
   * Takes the names of the tables that a foreign key may change now, and of some that it could for a while. When such a
   * key is gone, its warning ends, but the topic still lacks what it has done.
   */
  async onCascades(present: readonly string[], passing: readonly string[]): Promise<void> {
    const former = new Set([...(JSON.parse(this.#facts.cascading) as string[]), ...passing]);
    this.#facts = { ...this.#facts, cascading: JSON.stringify(present) };
    const known = this.#resyncs.known();
    if (known === null) return;
    const losses = capturedIn(known)
      .filter((id) => former.has(tableText(id)) && !present.includes(tableText(id)))
      .map((id) => {
        const text = `${tableText(id)} had a foreign key with CASCADE or SET NULL, and the binlog does not have the rows that it changed.`;
        return staleRows(id, "foreign key", text, "doubtful");
      });
    await this.#resyncs.report({ known: { tables: known.tables, facts: this.#facts }, losses });
  }

  /** What the records of the tables that were captured before lack, because the settings have changed. */
  async #settingLosses(): Promise<Loss[]> {
    const known = this.#resyncs.known();
    const change = settingChangeOf(known, this.#resyncs.rowSettings);
    if (change === null) return [];
    const kept = [...this.#definitions].filter(([name]) => known?.tables.get(name)?.shape);
    return settingLosses(change, this.#connector, (config) => {
      const formats = new RowFormats(valueModes(config, this.#connector === "mariadb"));
      return kept.map(([, definition]) => formats.of(definition).table);
    });
  }

  /**
   * Call this after a snapshot of the tables in `read` that had begun before, for example until a migration came. The
   * automatic mode then replaces the copies of tables without a key. In the other mode the task raises their notices.
   */
  async onSnapshotRepeated(read: NamePatterns): Promise<void> {
    if (!this.#resyncs.isAutomatic) return;
    const losses = [...this.#definitions]
      .filter(([name]) => read.isEmpty || read.matches(name))
      .filter(([, table]) => (this.#keys.chosenFor(idOf(table)) ?? table.keyColumns).length === 0)
      .map(([name, table]) =>
        staleRows(idOf(table), "snapshot", `${name} has no key, and its rows may have been sent twice.`, "doubtful"),
      );
    await this.#resyncs.report({ losses });
  }

  /** Reports that changes of all tables may be lost. */
  onLogLost(reason: string): Promise<void> {
    this.#gapReason = reason;
    return this.#resyncs.report({ losses: capturedIn(this.#resyncs.known()).map((id) => logLost(id, reason)) });
  }

  /** Call this with what a statement of the binlog has done, and wait for it before the next change. */
  async onStatement(effects: readonly StatementEffect[], circumstances: Circumstances): Promise<void> {
    const isChosen = ({ table, ...change }: TableChange): boolean => {
      const previous = "previous" in change ? change.previous : null;
      return [table, previous].some((each) => each && this.#choice.has(idOf(each)));
    };
    const changes = effects.flatMap((effect) =>
      effect.kind === "schema" ? effect.changes.filter(isChosen).map((change) => ({ effect, change })) : [],
    );
    const moved = effects
      .filter((effect) => effect.kind === "moved")
      .filter(({ table }) => this.#choice.has(idOf(table)));
    if (changes.length + moved.length === 0) return;
    const found: Found = { tables: new Map(this.#resyncs.known<Captured>()?.tables), losses: [], joined: [] };
    for (const { change, effect } of changes) this.#apply(found, change, effect, circumstances);
    for (const { operation, table } of moved) {
      const text = `${operation} has removed or added rows of ${tableText(idOf(table))}, which the binlog does not have, so its topic lacks these changes. An incremental snapshot would bring only the added ones.`;
      found.losses.push(staleRows(idOf(table), "partitions", text));
    }
    await this.#resyncs.report({ ...found, known: { tables: found.tables, facts: this.#facts } });
  }

  /**
   * Applies one table's CREATE, ALTER or DROP to the definitions, and adds what it does to existing rows to `found`.
   */
  #apply(found: Found, change: TableChange, { ddl }: SchemaChange, circumstances: Circumstances): void {
    const id = idOf(change.table);
    if (change.type === "DROP") return this.#remove(found, id, "was dropped");
    const previous = change.type === "ALTER" && change.previous !== null ? idOf(change.previous) : id;
    const isRenamed = tableText(previous) !== tableText(id);
    if (isRenamed) this.#remove(found, previous, `was renamed to ${tableText(id)}`);
    if (!this.#choice.has(id)) return;
    const name = tableText(id);
    const before = this.#definitions.get(name);
    const known = found.tables.get(name);
    this.#definitions.set(name, change.table);
    found.tables.set(name, { id, shape: captured });
    const wasReported = this.#reportedEarly.delete(name);
    if (wasReported && isRenamed) return;
    if (isRenamed && known === undefined) found.joined.push(id);
    else if (isRenamed || (change.type === "CREATE" && before !== undefined)) found.losses.push(tableReplaced(id));
    else if (before !== undefined)
      found.losses.push(...this.#alterationLosses(id, before, change.table, circumstances));
    if (/^\s*ALTER\s+(ONLINE\s+)?IGNORE\b/i.test(ddl))
      found.losses.push(
        staleRows(id, "ignore", `ALTER IGNORE TABLE may have deleted rows of ${name} without a record.`, "doubtful"),
      );
  }

  /** Notes that a captured table no longer exists under this name. `fate` says why, such as `was dropped`. */
  #remove(found: Found, id: TableId, fate: string): void {
    const name = tableText(id);
    this.#reportedEarly.delete(name);
    if (!this.#definitions.has(name)) return;
    this.#definitions.delete(name);
    found.tables.set(name, { id, shape: null });
    found.losses.push(tableGone(id, fate));
  }

  /**
   * Returns how an ALTER TABLE has outdated the records of existing rows, in their key and in the columns that are
   * sent.
   */
  #alterationLosses(id: TableId, before: TableDefinition, after: TableDefinition, circumstances: Circumstances) {
    const chosenKey = this.#keys.chosenFor(id);
    const oldKey = chosenKey ?? before.keyColumns;
    const key = chosenKey ?? after.keyColumns;
    const isSent = (column: string): boolean => this.#rules.includes(id, column) || key.includes(column);
    const keyLosses = oldKey.join("\0") === key.join("\0") ? [] : [keyChanged(id, oldKey, key)];
    return [...keyLosses, ...withKey(columnLosses(id, { ...circumstances, before, after, isSent }), key)];
  }
}
