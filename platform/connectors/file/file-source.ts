// FileStreamSource: each line of a file becomes a record. The file may grow; a line is sent when its end has been written.

import { type BigIntStats, existsSync } from "node:fs";
import { type FileHandle, open, stat } from "node:fs/promises";
import { dirname } from "node:path";
import {
  defineSource,
  pluginSetting,
  RetriableError,
  type SourceOffset,
  type SourceRecord,
  type SourceTask,
  type SourceTaskContext,
  schemaOf,
} from "@blumfeld/connect";
import { mebibyte, sleep } from "@blumfeld/core/base";
import { atLeast, high, int, low, required, string } from "@blumfeld/core/settings";
import { movedProjectProblem } from "@blumfeld/host/disk";
import { systemTimers } from "@blumfeld/host/process";
import { FileStart } from "./file-start.ts";
import { LineReader } from "./lines.ts";

const settings = {
  file: pluginSetting(string(null, high), "The file to read. Default: the worker's standard input.", {
    leadsTo: "file",
  }),
  topic: pluginSetting(string(required, high), "The topic for the lines.", { leadsTo: "topic" }),
  "batch.size": pluginSetting(int(2000, low, atLeast(1)), "The most lines that are read at once."),
};

export const fileStreamSource = defineSource({
  kind: "source",
  name: "FileStreamSource",
  otherNames: ["org.apache.kafka.connect.file.FileStreamSourceConnector"],
  version: "4.3.1",
  settings,
  places: ({ file = "" }) =>
    file.trim() === ""
      ? [{ setting: "file", kind: "worker", use: "is not set, so the worker's standard input is read" }]
      : [],
  // Only one task can read the file, so there is one configuration. It is empty, because the worker adds the connector's own settings.
  start: () => ({ taskConfigs: () => [{}] }),
  startTask: (context) => new FileSourceTask(context),
  exactlyOnceSupport: (own) => (own.get("file") ?? "") !== "",
  checkOffsets,
});

/** How much of the file is read at once: `readBytesMin` at first, and twice as much after each read that was full, up to `readBytesMax`. */
const readBytesMin = 64 * 1024;
const readBytesMax = mebibyte;
/** The longest line that becomes a record. A longer one is refused: Kafka could not store it, and it would fill the memory. */
const lineBytesMax = 64 * mebibyte;
/** How long the task waits before it looks again at a file that has no more lines. */
const idleMs = 200;
const endCheckMsMin = 1000;
const standardInput = 0;
/** The file ids of NTFS have 64 bits. As numbers, those of two files can be rounded to the same value. */
const exactIds = { bigint: true } as const;
/**
 * The offset's field for the checksum of the file's first bytes. Because its name begins with `blumfeld.`, the worker stores it in a header of the record,
 * apart from the fields that Java's connector has too.
 */
const checksumField = "blumfeld.checksum";

class FileSourceTask implements SourceTask {
  readonly #context: SourceTaskContext<typeof settings>;
  readonly #partition: { readonly filename?: string };
  readonly #topic: string;
  readonly #batchSize: number;
  #file: FileHandle | null = null;
  #lines: LineReader | null = null;
  #start: FileStart | null = null;
  /** The checksum of the file's first bytes that was stored with the position. Null if there is none, or if it was compared already. */
  #storedChecksum: number | null = null;
  /** Whether the last read was at the end of the file. */
  #isAtEnd = false;
  #hasWarned = false;
  /** A buffer that the next read can use. Null if the last read has put bytes into its buffer, which must then stay unchanged. */
  #memory: Buffer | null = null;
  #readBytes = readBytesMin;
  /** All bytes that the file had at this time are read, but some of their lines may still wait for a poll. */
  #endReadMs: number | null = null;
  #completeUpToMs: number | null = null;
  /** A read of a quiet pipe or terminal waits, instead of finding an end. */
  isEndHidden = false;

  constructor(context: SourceTaskContext<typeof settings>) {
    const file = context.settings.get("file") ?? "";
    this.#context = context;
    this.#partition = file === "" ? {} : { filename: file };
    this.#topic = context.settings.get("topic");
    this.#batchSize = context.settings.get("batch.size");
  }

  async poll(): Promise<SourceRecord[]> {
    this.#lines ??= new LineReader(await this.#storedPosition());
    let lines = this.#lines.take(this.#batchSize);
    if (lines.length === 0) {
      this.#completeUpToMs = this.#endReadMs;
      if (!(await this.#read(this.#lines))) await sleep(systemTimers, idleMs, this.#context.signal);
      lines = this.#lines.take(this.#batchSize);
    }
    const timestamp = Date.now();
    const start = this.#partition.filename === undefined ? null : this.#start;
    return lines.map(({ position, text }) => ({
      topic: this.#topic,
      partition: null,
      timestamp,
      keySchema: null,
      key: null,
      valueSchema: lineSchema,
      value: text,
      headers: noHeaders,
      sourcePartition: this.#partition,
      sourceOffset: start === null ? { position } : { position, [checksumField]: start.checksum(position) },
    }));
  }

  completeUpToMs(): number | null {
    return this.#completeUpToMs;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #storedPosition(): Promise<number> {
    if (this.#partition.filename === undefined) return 0;
    const [offset] = await this.#context.offsets([this.#partition]);
    if (offset === null || offset === undefined) return 0;
    const { [checksumField]: checksum } = offset;
    if (typeof checksum === "number") this.#storedChecksum = checksum;
    return positionOf(offset.position);
  }

  /** Reads the next bytes of the file. Returns false if there are none for now. */
  async #read(lines: LineReader): Promise<boolean> {
    if (lines.restBytes > lineBytesMax) {
      const where = `${this.#partition.filename ?? "standard input"} at byte ${lines.readPosition - lines.restBytes}`;
      throw new Error(`a line of ${where} is longer than ${lineBytesMax} bytes; split it, or skip it by its offset`);
    }
    this.#file ??= await this.#open(lines.readPosition);
    if (this.#file === null) {
      // A dry run need not wait for a file that does not exist yet.
      if (this.#context.isDryRun === true) this.#endReadMs = Date.now();
      return false;
    }
    const name = this.#partition.filename;
    const beganMs = Date.now();
    if (name !== undefined && !(await this.#isSameFile(this.#file, lines.readPosition))) {
      await this.#beginAnew(name, lines);
      return true;
    }
    const bytes = this.#memory ?? Buffer.allocUnsafeSlow(this.#readBytes);
    const place = name === undefined ? null : lines.readPosition;
    const { bytesRead } = await this.#file.read(bytes, 0, bytes.length, place);
    this.#isAtEnd = bytesRead === 0;
    this.#memory = bytesRead === 0 ? bytes : null;
    this.#readBytes = bytesRead < bytes.length ? readBytesMin : Math.min(2 * bytes.length, readBytesMax);
    if (bytesRead > 0) {
      this.#start?.add(bytes.subarray(0, bytesRead), lines.readPosition);
      lines.add(bytes.subarray(0, bytesRead));
    } else if (name !== undefined) await this.#beginAnewIfReplaced(name, this.#file, lines);
    if (bytesRead < bytes.length && lines === this.#lines) await this.#onEndRead(this.#file, beganMs);
    return bytesRead > 0;
  }

  /** The end of the opened file proves nothing if the name is gone, or belongs to another file with lines by now. */
  async #onEndRead(file: FileHandle, timeMs: number): Promise<void> {
    if (Math.abs(timeMs - (this.#endReadMs ?? 0)) < endCheckMsMin) return;
    const name = this.#partition.filename;
    const own = await file.stat(exactIds);
    const named = name === undefined ? own : await stat(name, exactIds).catch(() => null);
    if (named !== null && !isSuccessor(named, own)) this.#endReadMs = timeMs;
  }

  /**
   * Whether the file is still the one that was read up to `position`. Looks into the file only if it was just opened, or if the last read found nothing new.
   * Otherwise returns true.
   */
  async #isSameFile(file: FileHandle, position: number): Promise<boolean> {
    if (this.#start !== null) return !this.#isAtEnd || this.#start.isIn(file);
    this.#start = await FileStart.read(file, position);
    const stored = this.#storedChecksum;
    this.#storedChecksum = null;
    return stored === null || this.#start.checksum(position) === stored;
  }

  async #beginAnew(name: string, lines: LineReader): Promise<void> {
    const { connector, logger, notices } = this.#context;
    if (lines.restBytes > 0)
      await notices?.raise({
        subject: "unfinished-line",
        kind: "missing",
        text: `${name} was replaced or emptied while its last line had no end. That line, ${lines.restBytes} bytes from byte ${lines.readPosition - lines.restBytes} on, was not sent. Send it from the former file if you have that.`,
      });
    logger.info(
      { connector, file: name, unfinishedLineBytes: lines.restBytes },
      "the file was replaced or emptied; it is read from its beginning",
    );
    this.#lines = new LineReader(0);
    this.#start = null;
  }

  /**
   * Called at the end of the file. Programs that rotate logs empty the file, or rename it and begin another one under its name. Then reading starts over with
   * the first line.
   */
  async #beginAnewIfReplaced(name: string, file: FileHandle, lines: LineReader): Promise<void> {
    // First look at the file that has this name now, and only then at the size of the opened file. If the name belongs to a new file that already has bytes,
    // the program has finished the old file, which is still open here. The size of the old file is then final, so none of its lines is missed.
    const named = await stat(name, exactIds).catch(() => null);
    const own = await file.stat(exactIds);
    if (!own.isFile() || own.size > lines.readPosition) return;
    const isOther = named !== null && isSuccessor(named, own);
    // Some files of the operating system always report the size 0. Without the comparison with 0, they would be read from the beginning again and again.
    const isCut = own.size > 0 && own.size < lines.readPosition;
    if (!isOther && !isCut) return;
    await this.#beginAnew(name, lines);
    if (!isOther) return;
    this.#file = null;
    await file.close();
  }

  async #open(position: number): Promise<FileHandle | null> {
    const { connector, logger } = this.#context;
    const file = this.#partition.filename;
    try {
      if (this.#context.isDryRun === true && (file === undefined || !(await stat(file)).isFile()))
        throw new Error(
          `${file ?? "standard input"} is not a regular file, so a dry run would use up its lines; try the configuration with a file`,
        );
      const path = file ?? `/dev/fd/${standardInput}`;
      this.isEndHidden = !(await stat(path)).isFile();
      return await open(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      if (file === undefined)
        throw new Error("standard input cannot be read on a system without /dev/fd, such as Windows; set 'file'");
      const problem = movedProjectProblem(file);
      if (problem !== null) throw new Error(problem);
      // A rotated file comes back, but rotation does not remove its folder. That may be a mount that comes late.
      if (position > 0 && !existsSync(dirname(file)))
        throw new RetriableError(
          `${file} was read up to byte ${position}, but its folder no longer exists; restore it, or set 'file' to the new path`,
        );
      if (!this.#hasWarned) logger.warn({ connector, file }, "the file does not exist yet");
      this.#hasWarned = true;
      return null;
    }
  }
}

const isSuccessor = (named: BigIntStats, own: BigIntStats): boolean =>
  named.size > 0 && (named.ino !== own.ino || named.dev !== own.dev);

const lineSchema = schemaOf("string");
const noHeaders: SourceRecord["headers"] = [];

/** Checks offsets that a user wants to store for the connector. Throws an error if they are invalid, with the same message as Kafka's own file connector. */
function checkOffsets(offsets: readonly SourceOffset[], config: Readonly<Record<string, string>>): void {
  if ((config.file ?? "") === "")
    throw new Error(
      "Offsets cannot be modified if the 'file' configuration is unspecified, because standard input has none",
    );
  for (const { offset, partition } of offsets) {
    // A null offset removes the stored one. This is allowed even if the partition does not have this connector's form, so that users can remove offsets that do
    // not belong here.
    if (offset === null) continue;
    if (!("filename" in partition)) throw new Error("Partition objects should contain the key 'filename'");
    if (!("position" in offset)) throw new Error("The offset should either be null or contain the key 'position'");
    positionOf(offset.position);
  }
}

function positionOf(position: unknown): number {
  if (typeof position !== "number" || !Number.isSafeInteger(position))
    throw new Error("The value for the 'position' key in the offset is expected to be a Long value");
  if (position < 0) throw new Error("The value for the 'position' key in the offset should be a non-negative value");
  return position;
}
