// The plan that writes the records of a file. Every line is checked for the preview, so an invalid file writes nothing.

import { shellWord } from "@blumfeld/core/base";
import { partitionOfKey } from "@blumfeld/core/protocol";
import { systemTimers } from "@blumfeld/host/process";
import { jsonLineForm, parseJsonLine } from "@blumfeld/operations/records/json-line";
import { importBytesMax } from "../../contract/changing.ts";
import type { Change, PreviewedRecord } from "../../contract/index.ts";
import { badRequest, ConsoleError } from "../base/console-error.ts";
import { blum } from "../base/shell.ts";
import { maskText } from "../decoding/masking.ts";
import { rawRecordOf } from "../records/batch-reader.ts";
import { countText, info, type Planner, sheet, warning } from "./planned.ts";
import { previewedMax, previewOf } from "./record-preview.ts";
import { auditingRefusals, type RecordToWrite, usableTopic, writeRecords } from "./record-writer.ts";
import { isCompacted } from "./send-plans.ts";
import { timestampEffects } from "./target-effects.ts";

type Import = Extract<Change, { readonly kind: "records.import" }>;

/** After so many lines, other requests get their turn. */
const linesAtOnce = 2_000;

function* linesIn(text: string): Generator<string> {
  for (let at = 0; at < text.length;) {
    const found = text.indexOf("\n", at);
    const end = found < 0 ? text.length : found;
    yield text.slice(at, found > at && text[end - 1] === "\r" ? end - 1 : end);
    at = end + 1;
  }
}

/** Throws at the first line that is not a record. */
async function* recordsIn({ format, keepsPartitions = true, text, topic }: Import): AsyncGenerator<RecordToWrite> {
  let number = 0;
  for (const line of linesIn(text)) {
    number++;
    if (number % linesAtOnce === 0) await new Promise<void>((resolve) => systemTimers.nextTurn(resolve));
    const from = `line ${number}`;
    if (format === "lines") yield { record: { topic, key: null, value: line }, bytes: line.length, from };
    if (format === "lines" || line.trim() === "") continue;
    const { json, record } = parseJsonLine(line, topic, (problem) => {
      throw badRequest(`${from}: ${problem}`, `import each line as a value, or correct the file: ${jsonLineForm}`);
    });
    if (json.isDecoded === true)
      throw badRequest(`${from} was decoded, and lacks the record's bytes`, "`blum produce` encodes it by its schema");
    yield { record: keepsPartitions ? record : { ...record, partition: undefined }, bytes: line.length, from };
  }
}

/** Returns the size of the file. */
function checkedBytes({ format, text }: Import): number {
  if (typeof text !== "string") throw badRequest("the change has no text of a file");
  if (format !== "jsonl" && format !== "lines")
    throw badRequest(`${format} is not a valid format`, "use jsonl or lines");
  const bytes = Buffer.byteLength(text);
  if (bytes > importBytesMax)
    throw new ConsoleError("LIMIT", `the file has ${bytes} bytes; ${importBytesMax} are allowed`, "use `blum produce`");
  return bytes;
}

const bytesOf = (part: unknown): Buffer | null => (part == null ? null : Buffer.from(part as string));

export const planImport: Planner<"records.import"> = (asked, change) =>
  auditingRefusals(`Import records into ${change.topic}`, planAllowed(asked, change));

const planAllowed: Planner<"records.import"> = async ({ decoder, view }, change) => {
  const { format, keepsPartitions = true, text, topic } = change;
  const bytes = checkedBytes(change);
  const fileName = String(change.fileName).slice(0, 255);
  const target = await usableTopic(view, topic, "write");
  if (decoder.rules.isMasking && text.includes(maskText))
    throw badRequest(`the file has the mask ${maskText}`, "write the fields' values");
  const preview: PreviewedRecord[] = [];
  let total = 0;
  let tombstones = 0;
  let placed = 0;
  let misplaced = 0;
  let oldestMs = Number.POSITIVE_INFINITY;
  for await (const { from, record } of recordsIn(change)) {
    const { key, partition, value } = record;
    if (partition !== undefined && partition >= target.partitions.length)
      throw badRequest(
        `${from} names partition ${partition}, but ${topic} has ${countText(target.partitions.length, "partition")}`,
        "let the keys choose the partitions",
      );
    total++;
    if (value === null) tombstones++;
    if (partition !== undefined) placed++;
    const keyBytes = partition === undefined ? null : bytesOf(key);
    if (keyBytes !== null && partitionOfKey(keyBytes, target.partitions.length) !== partition) misplaced++;
    oldestMs = Math.min(oldestMs, Number(record.timestamp ?? oldestMs));
    if (preview.length === previewedMax) continue;
    const raw = rawRecordOf(
      { topic, partition: 0, offset: 0 },
      { key: bytesOf(key), value: bytesOf(value), headers: [] },
    );
    preview.push(await previewOf(decoder, raw, { from, to: topic }));
  }
  if (total === 0) throw badRequest(`${fileName} has no records`);
  const deletesKeys = async () => tombstones > 0 && (await isCompacted(view.admin, topic));
  const isDeletion = await deletesKeys();
  const input = format === "jsonl" ? "json" : "lines";
  return {
    sheet: sheet(`Import ${fileName} into ${topic}`, {
      effects: [
        info(
          `Writes ${countText(total, "record")} with the bytes that the file has. No schema encodes or checks them.`,
        ),
        ...(placed > 0 ? [info("A line that names a partition is written to it.")] : []),
        ...(misplaced > 0
          ? [
              warning(
                `For ${countText(misplaced, "line")}, Java's producers would choose another partition from the key. Such a key's records would lie in two partitions. To avoid that, let the keys choose the partitions.`,
              ),
            ]
          : []),
        ...(await timestampEffects(view, topic, oldestMs)),
        ...(isDeletion ? [warning(`${countText(tombstones, "key is", "keys are")} deleted by a null value.`)] : []),
      ],
      preview,
      commands:
        keepsPartitions || format === "lines"
          ? [`${blum("produce", topic, "--input", input, "--raw")} < ${shellWord(fileName)}`]
          : [],
    }),
    audited: [`${countText(total, "record")} into ${topic}`],
    heldBytes: bytes,
    async isCurrent() {
      const { id, partitions } = await usableTopic(view, topic, "write");
      return id === target.id && partitions.length === target.partitions.length && (await deletesKeys()) === isDeletion;
    },
    apply: ({ signal, view: now }) =>
      writeRecords(now, {
        topic,
        records: recordsIn(change),
        total,
        signal,
        done: (written) => `Imported ${written} into ${topic}.`,
      }),
  };
};
