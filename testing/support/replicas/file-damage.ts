// Damages the files of a whole cluster, on simulated or real disks, but never the last sound copy of a record. Use one
// instance for one moment, at which no file is damaged yet and no node writes.
import { isCompactedFolder } from "./account-book.ts";
import {
  type DataDirectory,
  fieldAt,
  fileNames,
  isSegment,
  logBatches,
  logEndOffset,
  logFolders,
  metadataFolder,
  readStored,
  storedBatches,
  uncheckedBytes,
} from "./stored-files.ts";

export const harms = ["flip", "shorten", "remove"] as const;
export type Harm = (typeof harms)[number];

export interface DamagedFile {
  readonly directory: DataDirectory;
  /** Empty for a file of the log directory itself. */
  readonly folder: string;
  readonly name: string;
  readonly before: Buffer;
  readonly text: string;
  /** The offsets that this replica has lost by it. */
  readonly lost: Range | null;
  /** The field of a batch in which a bit has flipped. */
  readonly field: ReturnType<typeof fieldAt> | null;
  /** Whether a segment was cut exactly between two batches. */
  readonly isCutBetween: boolean;
}

type Range = readonly [start: number, end: number];

/** Files that are about to be deleted or replaced, or whose content means nothing. */
const passingFile = /\.(deleted|cleaned|swap|tmp|part|damaged|lock)$|^(disk-reserve|set-aside)/;
/** All files but those that `format` writes. A node refuses to start without them, until an operator puts them back. */
export const withoutIdentity = /^(?!meta\.properties|bootstrap\.checkpoint)/;
const kindOf = (name: string): string => name.replace(/^[\d-]+/, "");

export class FileDamage {
  readonly files: DamagedFile[] = [];
  readonly #directories: readonly DataDirectory[];
  readonly #below: (bound: number) => number;
  /** By folder: where the log of each directory ended before the damage. */
  readonly #ends = new Map<string, number[]>();

  /** `directories` are those that stay, and have the same partitions. */
  constructor(directories: readonly DataDirectory[], below: (bound: number) => number) {
    this.#directories = directories;
    this.#below = below;
  }

  /** The folders whose records a node acts on are chosen more often. */
  anyFolder(directory: DataDirectory): string {
    return this.#pick([...logFolders(directory), "", "", metadataFolder, metadataFolder, "__consumer_offsets-0"])!;
  }

  /** Harms a segment in half of the cases, and otherwise each kind of file alike. Null if the choice was not allowed. */
  inflict(directory: DataDirectory, folder: string, harm: Harm, only = /./): DamagedFile | null {
    const harmed = this.files.filter((file) => file.directory === directory && file.folder === folder);
    const names = fileNames(directory, folder)
      .filter((name) => only.test(name) && !passingFile.test(name) && !harmed.some((file) => file.name === name))
      .filter((name) => directory.disk.status(`${directory.path}/${folder}/${name}`)!.sizeBytes > 0);
    const kind = names.some(isSegment) && this.#below(2) === 0 ? ".log" : this.#pick([...new Set(names.map(kindOf))]);
    const name = this.#pick(names.filter((each) => kindOf(each) === kind));
    if (name === undefined) return null;
    const before = readStored(directory, folder, name);
    const batches = isSegment(name) ? storedBatches(before) : [];
    let position = harm === "remove" ? 0 : this.#below(before.length);
    const batch = batches.findLast((each) => each.position <= position);
    // No checksum shows a flip in these bytes, or a cut between two batches.
    if (batch !== undefined && this.#below(3) === 0)
      position = batch.position + (harm === "flip" ? this.#below(uncheckedBytes) : 0);
    const isCutBetween = harm === "shorten" && position === batch?.position;
    if (passesForCompaction(directory, folder, [...harmed, { name, isCutBetween }])) return null;
    const bit = this.#below(8);
    const field = harm === "flip" && batch !== undefined ? fieldAt(position - batch.position) : null;
    const lost: Range | null =
      batch === undefined
        ? this.#lostWith(directory, folder, name)
        : harm === "flip"
          ? withGaps(directory, folder, name, [batch.baseOffset, batch.endOffset])
          : this.#lostFrom(
              directory,
              folder,
              withGaps(directory, folder, name, [batch.baseOffset, batches.at(-1)!.endOffset]),
            );
    if (lost !== null && !this.#isElsewhere(directory, folder, lost)) return null;
    if (
      field === "base offset" &&
      staysInGap(directory, folder, [batch!.baseOffset, batch!.endOffset], bit + 8 * (batch!.position + 7 - position))
    )
      return null;
    applyHarm(directory, `${folder}/${name}`, harm, position, before[position]! ^ (1 << bit));
    const how = {
      flip: `has bit ${bit} of byte ${position} flipped`,
      shorten: `is cut from ${before.length} to ${position} bytes`,
      remove: "is removed",
    }[harm];
    const where = batch === undefined ? "" : ` (byte ${position - batch.position} of offset ${batch.baseOffset})`;
    const text = `${directory.name}: ${folder}/${name} ${how}${where}`;
    this.files.push({ directory, folder, name, before, text, lost, field, isCutBetween });
    return this.files.at(-1)!;
  }

  #lostWith(directory: DataDirectory, folder: string, name: string): Range | null {
    if (name === "partition.metadata") return [0, this.#endsOf(folder)[this.#directories.indexOf(directory)]!];
    return folder === metadataFolder && name.endsWith(".checkpoint") ? [0, Number.parseInt(name, 10)] : null;
  }

  /** After a crash, a log ends where bytes are missing above its saved high watermark, as docs/limits/durability.md says. */
  #lostFrom(directory: DataDirectory, folder: string, [start, end]: Range): Range {
    if (folder === metadataFolder || end <= savedHighWatermark(directory, folder)) return [start, end];
    return [start, this.#endsOf(folder)[this.#directories.indexOf(directory)]!];
  }

  #endsOf(folder: string): number[] {
    const endOf = (directory: DataDirectory) => logEndOffset(directory, folder);
    if (!this.#ends.has(folder)) this.#ends.set(folder, this.#directories.map(endOf));
    return this.#ends.get(folder)!;
  }

  /** Whether this range, and each earlier one, would still have a replica that has lost none of it. */
  #isElsewhere(directory: DataDirectory, folder: string, lost: Range): boolean {
    const ends = this.#endsOf(folder);
    const losses = [...this.files.filter((file) => file.folder === folder && file.lost !== null), { directory, lost }];
    const keeps = (other: DataDirectory, [start, end]: Range) =>
      !losses.some((loss) => loss.directory === other && loss.lost![0] < end && start < loss.lost![1]);
    return losses.every((loss) =>
      this.#directories.some((other, index) => ends[index]! >= loss.lost![1] && keeps(other, loss.lost!)),
    );
  }

  #pick<Item>(items: readonly Item[]): Item | undefined {
    return items[this.#below(Math.max(items.length, 1))];
  }
}

/** A replica cannot know that the gaps around its damaged batches were empty, so it needs a copy of those too. */
function withGaps(directory: DataDirectory, folder: string, name: string, [start, end]: Range): Range {
  if (!isCompactedFolder(folder)) return [start, end];
  const batches = storedBatches(readStored(directory, folder, name));
  const next = fileNames(directory, folder)
    .filter((other) => isSegment(other) && other > name)
    .sort()[0];
  const segmentEnd = next === undefined ? end : Number.parseInt(next, 10);
  return [
    batches.findLast(({ endOffset }) => endOffset <= start)?.endOffset ?? Number.parseInt(name, 10),
    batches.find(({ baseOffset }) => baseOffset >= end)?.baseOffset ?? segmentEnd,
  ];
}

/** After a kill, only a segment's indexes tell a cut between two batches from compaction, as docs/limits/durability.md says. */
function passesForCompaction(
  directory: DataDirectory,
  folder: string,
  files: readonly Pick<DamagedFile, "name" | "isCutBetween">[],
): boolean {
  if (!isCompactedFolder(folder) || fileNames(directory, "").includes(".kafka_cleanshutdown")) return false;
  const cut = files.filter(({ isCutBetween }) => isCutBetween).map(({ name }) => Number.parseInt(name, 10));
  return files.some(({ name }) => /\.(time)?index$/.test(name) && cut.includes(Number.parseInt(name, 10)));
}

function savedHighWatermark(directory: DataDirectory, folder: string): number {
  const name = "replication-offset-checkpoint";
  if (!fileNames(directory, "").includes(name)) return 0;
  const prefix = folder.replace(/-(\d+)$/, " $1 ");
  const lines = readStored(directory, "", name).toString().split("\n");
  return Number(lines.find((line) => line.startsWith(prefix))?.slice(prefix.length) ?? 0);
}

/** A batch that moves within a gap of a compacted log leaves a valid log, with the same records in the same order. */
function staysInGap(directory: DataDirectory, folder: string, [start, end]: Range, bit: number): boolean {
  const batches = logBatches(directory, folder);
  const moved = Number(BigInt(start) ^ (1n << BigInt(bit)));
  const low = batches.findLast(({ endOffset }) => endOffset <= start)?.endOffset ?? 0;
  const high = batches.find(({ baseOffset }) => baseOffset >= end)?.baseOffset ?? end;
  return moved >= low && moved + end - start <= high;
}

function applyHarm({ disk, path }: DataDirectory, name: string, harm: Harm, position: number, byte: number): void {
  if (harm === "remove") return disk.removeFile(`${path}/${name}`);
  const file = disk.open(`${path}/${name}`, "append");
  if (harm === "flip") file.write([Uint8Array.of(byte)], position);
  else file.truncate(position);
  file.sync();
  file.close();
}
