// A table in a catalog: loads it, and commits to it. A commit that conflicts with another writer's is tried again.
import { backoffMs, OneAtATime, rareBranch, sleep, withJitter } from "@blumfeld/core/base";
import {
  type Commit,
  CommitConflict,
  historyOf,
  LakeUnavailable,
  type LoadedTable,
  refOf,
  type Schema,
  type Snapshot,
  type SnapshotId,
  schemaCommit,
  snapshotOf,
  type TableMetadata,
  TableProblem,
  unchangedRefs,
} from "../format/index.ts";
import { expiredAncestor } from "./expired-history.ts";
import { decidesProgress } from "./progress.ts";
import { type Change, nextSnapshot } from "./snapshot.ts";
import { hasStaged, storedCommit, withStaged } from "./staging.ts";
import { type ManifestCache, type TablePorts, type TableUse, TableView, type TracedTable } from "./table-view.ts";

export type { TablePorts };

/** One snapshot, through all attempts to commit it. */
export interface Intent {
  readonly snapshotId: SnapshotId;
  /** Whether a request has no clear response yet. It may have been applied or may still be, so its files must stay. */
  isInDoubt: boolean;
  /**
   * True hides the snapshot from readers, and all later commits of this writer too. False shows them all at once.
   * Without it, the snapshot is hidden if the one before it is.
   */
  readonly isStaged?: boolean;
}

const conflictsMax = 20;

export class Table {
  /** The table as it was seen last. */
  view: TableView;
  readonly #use: TableUse;
  readonly #ports: TablePorts;
  readonly #cache: ManifestCache = new Map();
  /**
   * The writer's commits and those of maintenance run one at a time, so that frequent commits
   * cannot starve a merge.
   */
  readonly #commits = new OneAtATime();
  /** The last search for an expired ancestor. The ancestors of a snapshot never change. */
  #expiredSearch: { readonly from: SnapshotId; readonly expired: Snapshot } | null = null;
  /** The metadata as the catalog has it, by that of the views, which show the staged commits as the table's. */
  readonly #stored = new WeakMap<TableMetadata, TableMetadata>();

  private constructor(loaded: LoadedTable, use: TableUse, ports: TablePorts) {
    this.#use = use;
    this.#ports = ports;
    this.view = this.#viewOf(loaded);
  }

  /** Null if the table does not exist. */
  static async open(use: TableUse, ports: TablePorts): Promise<Table | null> {
    const loaded = await ports.catalog.load(use.name);
    if (loaded === null) return null;
    const table = new Table(loaded, use, ports);
    await table.#updateView(loaded);
    return table;
  }

  /**
   * Reads the table from the catalog again. Throws a TableProblem if its name is gone or belongs to another table now.
   */
  async load(): Promise<TableView> {
    const loaded = await this.#ports.catalog.load(this.#use.name);
    if (loaded?.metadata["table-uuid"] !== this.view.metadata["table-uuid"])
      throw new TableProblem(
        `the table ${this.#use.name} was dropped or renamed while ${this.#use.writer} wrote it; restore it, or fill a new table from the beginning`,
      );
    return this.#updateView(loaded);
  }

  /** Begins a commit with a random snapshot id. The id is too large for a number, so it is always a bigint. */
  newIntent(): Intent {
    // Bit 62 is always set and the 62 bits below it are random, which gives a positive long above 2^53.
    return { snapshotId: (this.#ports.random.bytes(8).readBigUInt64BE() >> 2n) | (1n << 62n), isInDoubt: false };
  }

  /**
   * Commits a snapshot. `plan` gets the newest table before each attempt, and may give up by returning null. Resolves
   * with a view that has the snapshot, or with null. The `intent` fixes the snapshot's id, so that a commit whose
   * response was lost is recognized and not made twice: after a LakeUnavailable, call it again with the same intent.
   */
  commit(intent: Intent, plan: (view: TableView) => Promise<Change | null>): Promise<TableView | null> {
    let filesOfConflictedAttempt: readonly string[] = [];
    return this.#retryOnConflict(async (view) => {
      if (snapshotOf(view.metadata, intent.snapshotId) !== undefined) {
        rareBranch("sim-lake", "a commit whose response was lost is found in the table");
        return view;
      }
      await view.discard(filesOfConflictedAttempt);
      const change = await plan(view);
      if (change === null) return null;
      const { commit, written } = await nextSnapshot(view, intent.snapshotId, change);
      filesOfConflictedAttempt = written;
      return this.#sendSnapshot(view, commit, intent);
    });
  }

  /** Commits a change of the metadata alone, unless `plan` returns null. */
  update(plan: (view: TableView) => Commit | null): Promise<TableView> {
    return this.#retryOnConflict(async (view) => {
      const commit = plan(view);
      return commit === null ? view : this.#send(view, commit);
    });
  }

  /** Commits the schema that `plan` makes for the newest metadata, unless it returns null. */
  evolve(plan: (metadata: TableMetadata) => Schema | null): Promise<TableView> {
    return this.update(({ metadata }) => {
      const schema = plan(metadata);
      if (schema === null) return null;
      const { requirements, updates } = schemaCommit(metadata, schema);
      return { requirements: [...unchangedRefs(metadata, []), ...requirements], updates };
    });
  }

  /**
   * Waits for this table's earlier commits, and calls `attempt` with a freshly loaded view. After a conflict it does so
   * again, with exponential backoff.
   */
  #retryOnConflict<Result>(attempt: (view: TableView) => Promise<Result>): Promise<Result> {
    const { random, timers } = this.#ports;
    const run = async (): Promise<Result> => {
      for (let conflicts = 0; ; conflicts++) {
        try {
          return await attempt(await this.load());
        } catch (error) {
          if (!(error instanceof CommitConflict)) throw error;
          rareBranch("sim-lake", "another writer has committed first");
          if (conflicts === conflictsMax)
            throw new LakeUnavailable(
              `other writers of ${this.#use.name} came first ${conflicts} times: ${error.message}`,
            );
        }
        await sleep(timers, withJitter(backoffMs(50, 1000, conflicts), random, 1));
      }
    };
    return this.#commits.run(run);
  }

  /** Sends the commit of a snapshot. The intent is in doubt from then on, until the outcome is certain. */
  async #sendSnapshot(view: TableView, commit: Commit, intent: Intent): Promise<TableView> {
    const wasInDoubt = intent.isInDoubt;
    intent.isInDoubt = true;
    const committed = await this.#send(view, commit, intent.isStaged).catch(async (error: unknown) => {
      if (!(error instanceof CommitConflict)) throw error;
      // A request that a proxy has repeated conflicts with itself, so only the table can tell that it has failed.
      const latest = await this.load();
      if (snapshotOf(latest.metadata, intent.snapshotId) !== undefined) return latest;
      intent.isInDoubt = wasInDoubt;
      throw error;
    });
    intent.isInDoubt = wasInDoubt;
    return committed;
  }

  async #send({ metadata, store }: TableView, planned: Commit, isStaged?: boolean): Promise<TableView> {
    const stored = this.#stored.get(metadata) ?? metadata;
    const commit = storedCommit(stored, this.#use, planned, isStaged ?? hasStaged(stored, this.#use));
    return this.#updateView({ store, metadata: await this.#ports.catalog.commit(this.#use.name, commit) });
  }

  /**
   * Makes `view` show the loaded table. The view needs the writer's offsets, which are found by walking back through
   * the branch's snapshots. If the unexpired ones do not settle that search, it continues in earlier metadata files.
   */
  async #updateView(stored: LoadedTable): Promise<TableView> {
    const loaded = { ...stored, metadata: withStaged(stored.metadata, this.#use) };
    if (loaded.metadata !== stored.metadata) this.#stored.set(loaded.metadata, stored.metadata);
    const { branch, writer } = this.#use;
    const endsSearch = (snapshot: Snapshot): boolean => decidesProgress(snapshot, loaded.metadata, branch, writer);
    const history = historyOf(loaded.metadata, branch, endsSearch);
    const continueFrom = history.some(endsSearch) ? undefined : history.at(-1);
    // `#expiredSearch` caches the result for as long as the search would continue from the same snapshot.
    if (continueFrom !== undefined && this.#expiredSearch?.from !== continueFrom["snapshot-id"])
      this.#expiredSearch = {
        from: continueFrom["snapshot-id"],
        expired: await expiredAncestor(loaded, continueFrom, endsSearch),
      };
    this.view = this.#viewOf({ ...loaded, expired: continueFrom && this.#expiredSearch?.expired });
    return this.view;
  }

  /** Wraps the loaded table for this writer. Throws a TableProblem if the table cannot be written. */
  #viewOf(loaded: TracedTable): TableView {
    const { branch, name } = this.#use;
    const { "format-version": version, properties } = loaded.metadata;
    const refuse = (why: string) => new TableProblem(`the table ${name} ${why}`);
    if (version !== 2)
      throw refuse(
        `has format version ${version}, and only version 2 can be written; ${version < 2 ? "set its property format-version to 2" : "create a table with format-version=2"}`,
      );
    if (properties["encryption.key-id"] !== undefined)
      throw refuse("is encrypted, which is not supported; let the store encrypt it");
    if (refOf(loaded.metadata, branch)?.type === "tag") throw refuse(`has a tag ${branch}; commit to a branch`);
    return new TableView(loaded, this.#use, this.#ports, this.#cache);
  }
}
