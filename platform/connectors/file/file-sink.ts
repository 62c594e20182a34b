// FileStreamSink: writes the value of each record as a line at the end of a file.
import { type FileHandle, open } from "node:fs/promises";
import { defineSink, pluginSetting, type Schema, type SinkRecord, type SinkTask } from "@blumfeld/connect";
import { high, string } from "@blumfeld/core/settings";
import { JsonText, usualForm } from "../base/json.ts";
import { sameTasks } from "../base/same-tasks.ts";

const settings = {
  file: pluginSetting(string(null, high), "The file to write. Default: the worker's standard output.", {
    leadsTo: "file",
  }),
};

export const fileStreamSink = defineSink({
  kind: "sink",
  name: "FileStreamSink",
  otherNames: ["org.apache.kafka.connect.file.FileStreamSinkConnector"],
  version: "4.3.1",
  settings,
  places: ({ file = "" }) =>
    file.trim() === ""
      ? [{ setting: "file", kind: "worker", use: "is not set, so the worker's standard output is written" }]
      : [],
  ignoresRepeats: () => false,
  start: () => sameTasks,
  async startTask({ settings: own }) {
    const file = own.get("file") ?? "";
    return new FileSinkTask(file === "" ? null : await open(file, "a"));
  },
  // When a user changes the connector's offsets, the file needs no change: the lines stay in it, and the offsets are only those of the consumer group.
  alterOffsets: () => {},
});

class FileSinkTask implements SinkTask {
  /** The file that the records are written to; null for standard output. */
  readonly #file: FileHandle | null;

  constructor(file: FileHandle | null) {
    this.#file = file;
  }

  async put(records: readonly SinkRecord[]): Promise<void> {
    if (records.length === 0) return;
    let lines = "";
    for (const { value, valueSchema } of records)
      lines += `${typeof value === "string" ? value : formatValue(value, valueSchema)}\n`;
    if (this.#file !== null) await append(this.#file, Buffer.from(lines));
    else
      await new Promise<void>((resolve, reject) => {
        process.stdout.write(lines, (error) => (error ? reject(error) : resolve()));
      });
  }

  async stop(): Promise<void> {
    await this.#file?.close();
  }
}

/** Writes all bytes with one call, so that the lines of several tasks that share the file are not mixed. The system may take fewer, if the disk is full. */
async function append(file: FileHandle, bytes: Buffer): Promise<void> {
  for (let written = 0; written < bytes.length;)
    written += (await file.write(bytes, written, bytes.length - written)).bytesWritten;
}

const dateText = (value: Date): string => `"${value.toISOString()}"`;
/** Kafka's file connector writes days and times so that people can read them, and so does this one. */
const json = new JsonText({ ...usualForm, day: dateText, instant: dateText });

/** Structured values are written as JSON, which Kafka's file connector does not do. */
function formatValue(value: unknown, schema: Schema | null): string {
  if (Buffer.isBuffer(value)) return value.toString();
  if (value instanceof Date) return value.toISOString();
  if (typeof value !== "object" || value === null || !isPlain(value)) return String(value);
  return json.text(value, schema);
}

function isPlain(value: object): boolean {
  return Array.isArray(value) || value instanceof Map || Object.getPrototypeOf(value) === Object.prototype;
}
