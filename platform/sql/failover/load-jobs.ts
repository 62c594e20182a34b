// Makes a gateway's folder agree with the cluster before its jobs resume. A job's folder is trusted only if it has
// written the job's newest record, and into this very topic.
import { dirname } from "node:path";
import { type Disk, errorMessage, mebibyte, readAhead } from "@blumfeld/core/base";
import { openDiskStore, type StateStore } from "@blumfeld/state";
import { Checkpoints, partsChange, scriptChange } from "../jobs/checkpoints.ts";
import { type Alias, aliasesIn, inheritedScript, type JobHome } from "../jobs/job-home.ts";
import { bulkMemtableBytes } from "../jobs/savepoint.ts";
import { ChunkReader } from "./chunks.ts";
import { cacheMark, gatewayMark, isJobId, jobFoldersIn, matchOf } from "./folder-marks.ts";
import type { CopyParts, Definition } from "./job-copy.ts";
import { type Chain, chunkName, type GroupRecords, type JobRecord } from "./records.ts";

interface Load {
  readonly id: string;
  readonly record: JobRecord;
  readonly chain: Chain;
  readonly folder: string;
  readonly store: StateStore;
  readonly reader: ChunkReader;
  failure: unknown;
}

export class JobLoader {
  readonly #parts: CopyParts;
  readonly #records: GroupRecords;
  readonly #home: JobHome;

  constructor(parts: CopyParts, records: GroupRecords, home: JobHome) {
    this.#parts = parts;
    this.#records = records;
    this.#home = home;
  }

  /** The other addresses by which the stored jobs have reached their cluster. */
  aliases(): Alias[] {
    return [...this.#records.all("definition")].flatMap(([id, guarded]) => {
      const text = this.#parts.texts.open(id, guarded);
      return text === null ? [] : aliasesIn((JSON.parse(text) as Definition).script);
    });
  }

  /**
   * A gateway without failover ends a job by deleting its folder, and does not tell the cluster. Such a job must not be
   * loaded again. Its checkpoint is kept, in case the folder was lost instead.
   */
  async endRemoved(onEnded: (id: string) => void): Promise<void> {
    const { clock, directory, disk, logger } = this.#parts;
    const mark = gatewayMark.read(disk, directory);
    if (mark?.lock !== "foreign") return;
    const alive = new Set([...jobFoldersIn(disk, directory), ...(mark.unloaded ?? [])]);
    for (const [id, record] of [...this.#records.all("job")]) {
      if (alive.has(id) || record.chain === null || record.kept) continue;
      onEnded(id);
      const kept = { path: `checkpoints/${id}/last-copy`, sinceMs: clock.wallMs() };
      await this.#records.write([{ kind: "job", name: id, value: { ...record, kept } }]);
      const fields = { id, job: record.name, checkpoint: `${directory}/${kept.path}` };
      logger.warn(fields, "a job does not resume, because it has ended under a gateway without failover");
    }
  }

  /** Moves aside the folders of jobs that have ended elsewhere, or that a restored cluster has never had. */
  async setAsideEnded(): Promise<void> {
    const { directory, disk, logger } = this.#parts;
    for (const id of jobFoldersIn(disk, directory)) {
      const record = this.#records.get("job", id);
      if ((record?.chain && !record.kept) || cacheMark.read(disk, `${directory}/${id}`) === null) continue;
      const folder = await setAside(this.#parts, id);
      logger.warn({ id, folder }, "a job of this folder does not resume, because the cluster does not have it");
    }
  }

  /** Loads those of these jobs that need it. Returns why some of them cannot resume, by their ids. */
  async load(ids: readonly string[]): Promise<Map<string, string>> {
    const { directory, disk } = this.#parts;
    const loads = new Map<string, Load>();
    const obstacles = new Map<string, string>();
    try {
      for (const id of ids) {
        const record = this.#records.get("job", id);
        if (!record?.chain || !isJobId(id) || (await this.#isPresent(id, record))) continue;
        const folder = `${directory}/.loading/${id}`;
        const store = openDiskStore(folder, { disk, memtableBytes: bulkMemtableBytes, isRebuilt: true });
        disk.makePrivate?.(folder);
        loads.set(id, {
          id,
          record,
          chain: record.chain,
          folder,
          store,
          reader: new ChunkReader(store),
          failure: null,
        });
      }
      if ([...loads.values()].some(({ chain }) => chain.place === null))
        await this.#records.readChunks((name, chunk) => take(loads.get(name.split("/")[0]!), name, chunk));
      for (const load of loads.values()) {
        const obstacle = await this.#finish(load).catch(
          (error: unknown) => `Its checkpoint cannot be loaded: ${errorMessage(error)}.`,
        );
        if (obstacle !== null) obstacles.set(load.id, obstacle);
      }
    } finally {
      for (const { store } of loads.values()) await store.close();
      await disk.removeAsync(`${directory}/.loading`);
    }
    return obstacles;
  }

  async #isPresent(id: string, { cacheId, kept }: JobRecord): Promise<boolean> {
    const { directory, disk } = this.#parts;
    // A path that leaves the folder is not one that a gateway has written.
    if (kept) return kept.path.includes("..") || disk.status(`${directory}/${kept.path}`) !== null;
    const mark = cacheMark.read(disk, `${directory}/${id}`);
    const isTrusted = mark?.cacheId === cacheId && mark.topicId === this.#records.topicId;
    return isTrusted && (await this.#localDefinition(id)) !== null;
  }

  async #finish({ chain, failure, folder, id, reader, record, store }: Load): Promise<string | null> {
    const { directory, disk, files, random, texts } = this.#parts;
    if (failure !== null) throw failure;
    const { place } = chain;
    if (place !== null) {
      const names = Array.from({ length: chain.count }, (_, index) => chunkName(id, chain, index)).slice(reader.count);
      for await (const chunk of readAhead(names, (name) => files.read(place, name), { bytesOf: () => mebibyte }))
        reader.add(chunk);
    }
    if (reader.count < chain.count || reader.isWithinPiece)
      throw new Error(`the chunk ${chunkName(id, chain, reader.count)} is missing`);
    const text = texts.open(id, this.#records.get("definition", id));
    const definition = text === null ? await this.#localDefinition(id) : (JSON.parse(text) as Definition);
    const script = definition === null || record.kept ? null : inheritedScript(definition.script, this.#home);
    store.write([scriptChange(script), partsChange(definition?.parts ?? null)]);
    const { last } = new Checkpoints(store);
    await store.flush();
    await store.close();
    if (script === null) {
      const kept = `${directory}/${record.kept?.path ?? `checkpoints/${id}/chk-${last}`}`;
      await move(disk, folder, kept);
      return record.kept ? null : withoutKey(kept);
    }
    // The former gateway may still append files to the chain, or may have left chunks of an unfinished checkpoint in it.
    const mayAppend = chain.place === null && !record.unused.some((other) => other.id === chain.id);
    cacheMark.write(disk, folder, {
      cacheId: random.bytes(8).toString("hex"),
      topicId: this.#records.topicId,
      isLoaded: true,
      ...(mayAppend && { match: matchOf(chain, last) }),
    });
    await move(disk, folder, `${directory}/${id}`);
    return null;
  }

  /** Null if the job has no folder here, or a damaged one. */
  async #localDefinition(id: string): Promise<Definition | null> {
    const { directory, disk, logger } = this.#parts;
    if (disk.status(`${directory}/${id}`) === null) return null;
    let store: StateStore | undefined;
    try {
      store = openDiskStore(`${directory}/${id}`, { disk, isOnlyCopy: true });
      const { parts, script } = new Checkpoints(store);
      return script === null ? null : { script, parts };
    } catch (err) {
      logger.warn({ id, err }, "a job's folder cannot be read, so its copy is loaded");
      return null;
    } finally {
      await store?.close();
    }
  }
}

/** Moves a job's folder to where no gateway resumes it, and returns that place. */
export async function setAside({ directory, disk }: CopyParts, id: string): Promise<string> {
  const folder = `${directory}/outdated/${id}`;
  if (disk.status(`${directory}/${id}`) !== null) await move(disk, `${directory}/${id}`, folder);
  return folder;
}

async function move(disk: Disk, from: string, to: string): Promise<void> {
  await disk.removeAsync(to);
  disk.makeDirectory(dirname(to));
  disk.rename(from, to);
  disk.syncDirectory(dirname(to));
}

/** A transaction whose outcome was unknown is repeated, so a chunk may come twice. */
function take(load: Load | undefined, name: string, chunk: Buffer): void {
  if (load === undefined) return;
  const { chain, id, reader } = load;
  try {
    if (reader.count < chain.count && name === chunkName(id, chain, reader.count)) reader.add(chunk);
  } catch (error) {
    load.failure = error;
  }
}

const withoutKey = (kept: string): string =>
  `Its definition has a password, and blumfeld.secrets.key.file has no key for it. Add the former gateway's key, or give the job up and run its statements after SET 'execution.state-recovery.path' = '${kept}'.`;
