// Writes one generation of a backup: collects the batches of a round in files, each with a header that says what has
// changed.
//
// A *generation* is a full copy of the cluster with the changes that follow it. A *round* copies up to the ends that
// the source's partitions have when it begins. If it reaches them all, its last file is a *checkpoint*. A *cursor*
// tracks how far one partition is copied, and a topic's `row` is its entry in the headers, where a number identifies
// it.
import { mebibyte, OneAtATimeUntilFailure, rareBranch, sleep, sum } from "@blumfeld/core/base";
import type { FileSource } from "@blumfeld/iceberg/format";
import { unlistedGroups } from "../base/groups.ts";
import {
  asKafkaError,
  type Cluster,
  CopyFailure,
  type Group,
  isSelected,
  keyOf,
  mayBeCompacted,
  type Problem,
  timeText,
  unknownSettings,
} from "../base/index.ts";
import {
  type CopySink,
  Cursor,
  type CutReader,
  gapProblem,
  isPurgedAfterUse,
  LogCopier,
  type Slice,
  type StoredCut,
  takeTombstoneProblem,
} from "../copy/index.ts";
import { type BackupStore, StoreFailure } from "../stores/store.ts";
import { catalogTopic, type SavedWarehouse, WarehouseBackup } from "../warehouse/index.ts";
import {
  type BackupPartition,
  type BackupTopic,
  type Chunk,
  checksumOf,
  encodeHeader,
  type FileHeader,
  fileName,
  folderOf,
  fullHeaderInterval,
  idleMsMax,
  readHeader,
} from "./backup-file.ts";
import { type Contents, hasFile, partitionKey } from "./contents.ts";
import { OpenTransactions } from "./open-transactions.ts";
import { type Survey, steadyProducersDuring } from "./survey.ts";

export interface WriterParts {
  readonly source: Cluster;
  readonly store: BackupStore;
  readonly warehouseFiles: FileSource | undefined;
  readonly cuts: CutReader;
  /** A random id of this process, which each of its headers has. */
  readonly writer: string;
  /** The time between two checkpoints. Null for a single run. */
  readonly intervalMs: () => number | null;
  /** Called with each failure of the store, and with null when a write has succeeded. Returns whether to try again. */
  readonly onStoreFailure: (failure: StoreFailure | null) => boolean;
  /** Begins to delete what has expired. It is called between two attempts to write, because the store may be full. */
  readonly makeRoom: () => Promise<void>;
}

interface CopiedTopic {
  readonly row: BackupTopic;
  readonly cursors: Cursor[];
}

/** A file is held in memory until it is stored. */
export const fileBytesUsual = 8 * mebibyte;
const retryMs = 1_000;
const noticesMax = 1_000;

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

export class GenerationWriter implements CopySink {
  readonly generation: number;
  /** What the stored files say. */
  readonly contents: Contents;
  readonly copier: LogCopier;
  /** The files have all that the source had at this time. Null before the first checkpoint. */
  completeMs: number | null;
  readonly #parts: WriterParts;
  readonly #warehouse: WarehouseBackup;
  readonly #topics = new Map<string, CopiedTopic>();
  /** This field and the next four collect what the next file will have. */
  readonly #changedTopics = new Map<number, BackupTopic>();
  #notices: Problem[] = [];
  #chunks: Chunk[] = [];
  #pieces: Buffer[] = [];
  #bytes = 0;
  /** The number that the next new topic gets. */
  #nextNumber: number;
  #endsReadMs = 0;
  #sourceAddresses: readonly string[] = [];
  #brokerCount: number | undefined;
  /**
   * How many checkpoints must still be written before a restore can take all that is copied. After transactions it is
   * two, because a restore takes one only if there is a checkpoint after the one with its markers.
   */
  #owedCheckpoints = 1;
  /** This and the next field are undefined if release 0.4, which has not recorded them, has written to the generation. */
  readonly #openTransactions: OpenTransactions | undefined;
  #storedBytes: number | undefined;
  readonly #writes = new OneAtATimeUntilFailure();

  /**
   * Continues the generation after its stored files, which `contents` describes. That is empty for a new generation.
   */
  constructor(parts: WriterParts, generation: number, contents: Contents, lastFileBytes = 0) {
    const { bytesBefore, openTransactions } = contents.header ?? { bytesBefore: 0, openTransactions: [] };
    this.#openTransactions = openTransactions && new OpenTransactions(openTransactions);
    this.#storedBytes = bytesBefore === undefined ? undefined : bytesBefore + lastFileBytes;
    this.#parts = parts;
    this.generation = generation;
    this.contents = contents;
    this.#warehouse = new WarehouseBackup(parts.source, parts.store, folderOf(generation), parts.warehouseFiles);
    this.copier = new LogCopier(parts.source, this);
    this.completeMs = contents.header?.completeMs ?? null;
    // An earlier process has left files without a checkpoint. They may have transactions, which a restore takes only if
    // two checkpoints follow.
    if (contents.header !== null && this.completeMs === null) this.#owedCheckpoints = 2;
    this.#nextNumber = [...contents.topics.keys()].reduce((highest, number) => Math.max(highest, number), -1) + 1;
    for (const row of contents.liveTopics) this.#track(row, []);
  }

  get cursors(): Cursor[] {
    return [...this.#topics.values()].flatMap(({ cursors }) => cursors);
  }

  get topicCount(): number {
    return this.#topics.size;
  }

  get firstCheckpointMs(): number | null {
    return this.contents.header?.firstCheckpointMs ?? null;
  }

  /** Whether a restore could now reach all that the last round has copied. */
  get isSettled(): boolean {
    return this.#owedCheckpoints === 0;
  }

  /**
   * Copies up to the source's present ends, for about `budgetMs` at most. Returns whether it has reached them all.
   * `survey` has the source's topics, groups and ACLs, as they were read just before.
   */
  async round(survey: Survey, budgetMs: number): Promise<boolean> {
    const { cuts, source } = this.#parts;
    const { clock } = source;
    this.#syncTopics(survey);
    this.#sourceAddresses = survey.addresses;
    this.#brokerCount = survey.brokerCount;
    const { cursors } = this;
    const beganMs = clock.wallMs();
    // A producer is steady if it stays in one transaction while the ends are read. It has then written no marker
    // meanwhile, which helps a restore to tell its transactions apart.
    const { result, steadyProducers } = await steadyProducersDuring(source, () =>
      cuts.readCheckpoint(this.copier, cursors, (topic) => isSelected(survey.selection, topic)),
    );
    const { cut, groups, reached } = result;
    this.#endsReadMs = clock.wallMs();
    this.#noteTombstones();
    // The checks before and after the copy warn if compaction may have removed tombstones that the backup lacks.
    await this.copier.copy(reached, clock.monotonicMs() + budgetMs);
    this.#noteTombstones();
    // A partition that is stopped by a permanent error does not hold up the checkpoint. One whose source has lost
    // copied records (it has diverged) does, until its topic is copied again.
    const isCaughtUp = ({ completeMs, hasDiverged, isStopped }: Cursor): boolean =>
      !hasDiverged && (isStopped || (completeMs ?? 0) >= beganMs);
    const isComplete = survey.topics.size === this.#topics.size && cursors.every(isCaughtUp);
    if (!isComplete) {
      await this.#write(null);
      return false;
    }
    const atCut = groups === null ? survey : { ...survey, groups: groups.groups, groupFailures: groups.failures };
    await this.#write({ survey: atCut, steadyProducers, beganMs, cut, warehouse: await this.#saveWarehouse() });
    this.completeMs = beganMs;
    return true;
  }

  /** Call this after the records are copied, so that the files are at least as new as the catalog's topic. */
  async #saveWarehouse(): Promise<SavedWarehouse> {
    if (!this.#topics.has(catalogTopic)) return { tables: [], omitted: [] };
    const former = this.contents.warehouse;
    try {
      return await this.#retrying(() => this.#warehouse.save(former));
    } catch (error) {
      // The records are still worth a checkpoint.
      const text = `The lake's newest files are not in the backup, because its catalog cannot be read (${asKafkaError(error).code}).`;
      return { tables: former?.tables ?? [], omitted: [{ subject: "lake", kind: "doubtful", text }] };
    }
  }

  /**
   * Adds each slice (fetched batches of one partition) to the next file as a chunk, and moves its cursor. Writes the
   * file when it is large enough.
   */
  async append(slices: readonly Slice[]): Promise<void> {
    for (const { batches, cursor, endOffset, hasTransactions, lastBatch } of slices) {
      const topic = this.#topics.get(cursor.topic)?.row.number ?? -1;
      const bytes = sum(batches, ({ length }) => length);
      if (bytes > 0)
        this.#chunks.push([topic, cursor.partition, endOffset, bytes, checksumOf(batches), hasTransactions]);
      // A restore takes a transaction only if one more checkpoint follows the one with its markers, so two are due.
      if (hasTransactions) this.#owedCheckpoints = 2;
      for (const piece of hasTransactions ? batches : [])
        this.#openTransactions?.read(topic, cursor.partition, piece, (this.contents.header?.sequence ?? -1) + 1);
      this.#pieces.push(...batches);
      this.#bytes += bytes;
      // The cursor can move before the file is stored. If storing fails for good, the process ends, and the next one
      // continues from the files that exist.
      cursor.endOffset = endOffset;
      cursor.lastBatch = lastBatch;
    }
    if (this.#bytes >= fileBytesUsual) await this.#write(null);
  }

  async onGap(cursor: Cursor): Promise<void> {
    if (isPurgedAfterUse(cursor.topic, this.#topics.get(cursor.topic)?.row.settings)) return;
    this.note(gapProblem(cursor, [...this.contents.notices.values(), ...this.#notices]));
  }

  /** Whether the generation's first or last file is gone, as after somebody has emptied the place. */
  async hasLostFiles(): Promise<boolean> {
    const { contents, generation } = this;
    if (contents.header === null) return false;
    for (const sequence of new Set([0, contents.header.sequence]))
      if (!(await hasFile(this.#parts.store, { generation, sequence }))) return true;
    return false;
  }

  /** Records a notice for each compacted topic whose copy was behind for so long that it may have missed tombstones. */
  #noteTombstones(): void {
    const nowMs = this.#parts.source.clock.wallMs();
    for (const { cursors, row } of this.#topics.values()) this.note(takeTombstoneProblem(cursors, row.settings, nowMs));
  }

  /** Adds a notice about a loss to the next file, unless it is null, or the backup has it already or has too many. */
  note(problem: Problem | null): void {
    if (problem === null || this.contents.notices.size + this.#notices.length >= noticesMax) return;
    if (!isSame(this.contents.notices.get(problem.subject), problem)) this.#notices.push(problem);
  }

  /**
   * Brings the copied topics in line with the source's. A topic that was deleted, created again or truncated is marked
   * as gone. If the source has one of that name, it is copied from its beginning under a new number.
   */
  #syncTopics(survey: Survey): void {
    const { source } = this.#parts;
    const nowMs = source.clock.wallMs();
    const surveyed = new Set([...survey.topics.keys()].map(({ name }) => name));
    for (const [name, { cursors, row }] of this.#topics) {
      // A partition has diverged if the source no longer has records that were copied, as after an unclean election.
      const diverged = cursors.find(({ hasDiverged }) => hasDiverged);
      const stillExists = surveyed.has(name) && source.topics.get(name)?.id === row.topicId;
      if (stillExists && diverged === undefined) continue;
      if (diverged !== undefined)
        this.note({
          subject: `truncated:${name}`,
          kind: "doubtful",
          text: `The source has lost records of ${keyOf(diverged)} that the backup has, as after an unclean election. The backup has copied the topic again.`,
          repair: `the lost records are in \`blum restore --topics ${name} --as ${name}-before --at ${timeText(diverged.completeMs ?? nowMs)}\``,
        });
      this.#changedTopics.set(row.number, { ...row, goneMs: nowMs });
      this.#topics.delete(name);
      this.#openTransactions?.forgetTopic(row.number);
    }
    for (const [{ ancestors, id, name, partitions, replicationFactor }, described] of survey.topics) {
      const tracked = this.#topics.get(name);
      const row: BackupTopic = {
        number: tracked?.row.number ?? this.#nextNumber++,
        name,
        topicId: id,
        partitionCount: Math.max(partitions.length, tracked?.row.partitionCount ?? 0),
        replicationFactor,
        settings: described ?? tracked?.row.settings ?? unknownSettings,
        ...(ancestors && { ancestors }),
        sinceMs: tracked?.row.sinceMs ?? nowMs,
        goneMs: null,
      };
      if (!isSame(tracked?.row, row)) this.#changedTopics.set(row.number, row);
      this.#track(row, tracked?.cursors ?? []);
    }
  }

  /**
   * Registers a topic for copying, and adds a cursor to `cursors` for each partition that has none. A cursor begins
   * where the stored files end. If they lack its partition, it is marked as new: records that the source deleted before
   * this first copy are not reported as lost.
   */
  #track(row: BackupTopic, cursors: Cursor[]): void {
    this.#topics.set(row.name, { row, cursors });
    while (cursors.length < row.partitionCount) {
      const stored = this.contents.partitions.get(partitionKey(row.number, cursors.length));
      const cursor = new Cursor(row.name, row.topicId, cursors.length);
      cursor.endOffset = stored?.endOffset ?? 0;
      cursor.sourceStart = stored?.startOffset ?? -1;
      cursor.lastBatch = stored?.lastBatch ?? null;
      cursor.isNew = stored === undefined;
      cursor.completeMs = cursor.isNew ? null : this.completeMs;
      cursors.push(cursor);
    }
    for (const cursor of cursors) cursor.mayBeCompacted = mayBeCompacted(row.settings);
  }

  /**
   * Writes what has been collected as the next file, which is a checkpoint unless `checkpoint` is null. Files are
   * written one after another. After a failure, none is written any more.
   */
  #write(checkpoint: Checkpoint | null): Promise<void> {
    return this.#writes.run(async () => {
      const header = this.#nextHeader(checkpoint);
      if (header === null) return;
      const pieces = [encodeHeader(header), ...this.#pieces];
      this.#changedTopics.clear();
      this.#notices = [];
      this.#chunks = [];
      this.#pieces = [];
      this.#bytes = 0;
      // This counts the checkpoints that must still follow before a restore can take all that is copied.
      if (checkpoint !== null) this.#owedCheckpoints = Math.max(0, this.#owedCheckpoints - 1);
      if (checkpoint === null || checkpoint.cut?.isExact === false)
        this.#owedCheckpoints = Math.max(1, this.#owedCheckpoints);
      await this.#retrying(() => this.#store(header, pieces));
      this.contents.apply(header);
      if (this.#storedBytes !== undefined) this.#storedBytes += sum(pieces, ({ length }) => length);
    });
  }

  /**
   * Returns the header of the next file, with what has changed since the last one. Returns null if nothing has, and no
   * checkpoint is due.
   */
  #nextHeader(checkpoint: Checkpoint | null): FileHeader | null {
    const { contents, generation } = this;
    const { source, writer } = this.#parts;
    const previous = contents.header;
    const sequence = (previous?.sequence ?? -1) + 1;
    // At a fixed interval a header lists everything, so that a reader need not begin at the first file.
    const isFull = sequence % fullHeaderInterval === 0;
    // The times of the headers must not go back, even if the clock does.
    const atMs = Math.max(this.#endsReadMs, previous?.atMs ?? 0);
    const partitions = this.#partitionRows();
    const changed = {
      topics: [...this.#changedTopics.values()],
      partitions: partitions.filter((row) => {
        const stored = contents.partitions.get(partitionKey(row.topic, row.partition));
        return stored?.endOffset !== row.endOffset || stored.startOffset !== row.startOffset;
      }),
      groups: checkpoint === null ? [] : this.#changedGroups(checkpoint.survey),
      notices: this.#notices,
    };
    const acls = checkpoint?.survey.acls ?? contents.acls;
    const areAclsSame = isSame(acls, contents.acls);
    const inventory = checkpoint?.survey.inventory ?? contents.inventory;
    const isInventorySame = isSame(inventory, contents.inventory);
    const warehouse = checkpoint?.warehouse ?? contents.warehouse;
    const isWarehouseSame = isSame(warehouse, contents.warehouse);
    // Without changes, a checkpoint is still written if a restore needs one more, or to show that the backup has run.
    const isCheckpointDue =
      checkpoint !== null && (this.#owedCheckpoints > 0 || atMs - (previous?.atMs ?? 0) >= idleMsMax);
    const isStateSame = areAclsSame && isInventorySame && isWarehouseSame;
    if (!isCheckpointDue && isStateSame && Object.values(changed).every(({ length }) => length === 0)) return null;
    const everything = () => ({
      topics: [...contents.topics.values(), ...changed.topics],
      partitions,
      groups: [...contents.groups.values(), ...changed.groups],
      notices: [...contents.notices.values(), ...changed.notices],
    });
    const checkpointMs = checkpoint === null ? null : atMs;
    // A restore takes transactions only if a further checkpoint follows them. So if the very first checkpoint has any,
    // it does not count as the time from which the generation can be restored.
    const isProvisional = this.#owedCheckpoints > 1 && !previous?.lastCheckpointMs;
    return {
      clusterId: source.id,
      sourceAddresses: this.#sourceAddresses,
      brokerCount: this.#brokerCount,
      intervalMs: this.#parts.intervalMs(),
      generation,
      sequence,
      writer,
      atMs,
      isCheckpoint: checkpoint !== null,
      firstCheckpointMs: previous?.firstCheckpointMs ?? (isProvisional ? null : checkpointMs),
      lastCheckpointMs: checkpointMs ?? previous?.lastCheckpointMs ?? null,
      completeMs: checkpoint?.beganMs ?? previous?.completeMs ?? null,
      isFull,
      ...(isFull ? everything() : changed),
      acls: isFull || !areAclsSame ? acls : null,
      inventory: isFull || !isInventorySame ? inventory : undefined,
      warehouse: isFull || !isWarehouseSame ? warehouse : undefined,
      cut: checkpoint?.cut,
      producerIdMax: Math.max(this.copier.producerIdMax, previous?.producerIdMax ?? -1),
      leaderEpochMax: this.cursors.reduce(
        (highest, cursor) => Math.max(highest, source.leaderOf(cursor).leaderEpoch),
        previous?.leaderEpochMax ?? -1,
      ),
      steadyProducers: checkpoint?.steadyProducers ?? [],
      openTransactions: this.#openTransactions?.list(),
      bytesBefore: this.#storedBytes,
      chunks: this.#chunks,
    };
  }

  /** Returns the offsets of all partitions whose copy has begun. */
  #partitionRows(): BackupPartition[] {
    return [...this.#topics.values()].flatMap(({ cursors, row }) =>
      cursors
        .filter(({ endOffset, isNew }) => !isNew || endOffset > 0)
        .map(({ endOffset, lastBatch, partition, sourceStart }) => ({
          topic: row.number,
          partition,
          startOffset: Math.max(0, Math.min(sourceStart, endOffset)),
          endOffset,
          lastBatch,
        })),
    );
  }

  /**
   * Returns the groups whose offsets have changed. A deleted group is returned with no positions, which is how a header
   * records a deletion. A group that could not be read does not count as deleted.
   */
  #changedGroups({ groupFailures, groups }: Survey): Group[] {
    const stored = this.contents.groups;
    const ids = new Set(groups.map(({ id }) => id));
    const isUnread = (id: string): boolean => groupFailures.has(id) || groupFailures.has(unlistedGroups);
    const deleted = [...stored.values()].filter(({ id }) => !ids.has(id) && !isUnread(id));
    return [
      ...groups.filter((group) => !isSame(stored.get(group.id), group)),
      ...deleted.map((group) => ({ ...group, positions: [] })),
    ];
  }

  /**
   * Creates the file. If it exists, it is either from an attempt whose response was lost, or from another backup, which
   * ends this one.
   */
  async #store(header: FileHeader, pieces: readonly Buffer[]): Promise<void> {
    const { store, writer } = this.#parts;
    const isCreated = await store.create(fileName(header), pieces);
    if (isCreated) return;
    if ((await readHeader(store, header)).writer !== writer)
      throw new CopyFailure(
        `another backup is writing to ${store.place}, so this one has stopped`,
        "give each backup a place of its own",
      );
    rareBranch("sim-standby", "a backup finds the file whose response was lost");
  }

  /** Tries again while the store fails. */
  async #retrying<Result>(write: () => Promise<Result>): Promise<Result> {
    const { onStoreFailure, source } = this.#parts;
    for (;;) {
      try {
        const result = await write();
        onStoreFailure(null);
        return result;
      } catch (error) {
        if (!(error instanceof StoreFailure)) throw error;
        const triesAgain = onStoreFailure(error);
        if (!triesAgain) throw error;
        await sleep(source.timers, retryMs);
        await this.#parts.makeRoom();
      }
    }
  }
}

/** What a round adds to its last file if it has reached the ends of all partitions. */
interface Checkpoint {
  readonly beganMs: number;
  readonly survey: Survey;
  readonly cut: StoredCut | null;
  readonly warehouse: SavedWarehouse;
  readonly steadyProducers: readonly number[];
}
