// Reads records from the input of `blum produce`: lines, JSON lines, a table, or whole files. The command adds what all records have in common.

import { createReadStream } from "node:fs";
import { access, constants, stat } from "node:fs/promises";
import type { ProducerRecord } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import { InputFailure } from "@blumfeld/terminal/records/input-failure";
import type { RecordRead } from "@blumfeld/terminal/records/produce-all";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { binary, readPieces, type TextOptions, Utf8Input } from "@blumfeld/terminal/records/text-input";
import { type CsvOptions, csvRecords, totalsChoices } from "./csv-records.ts";
import { csvRows } from "./csv-rows.ts";
import { readJsonLine } from "./message-json.ts";
import type { InputRecord } from "./schema-input.ts";

const inputForms = ["lines", "json", "csv", "whole"] as const;
type InputForm = (typeof inputForms)[number];

export interface InputFlags {
  readonly input: string;
  readonly delimiter: string;
  readonly keyDelimiter?: string;
  readonly encoding?: string;
  readonly separator?: string;
  readonly keyColumn?: string;
  readonly numbers?: string;
  readonly decimalComma?: boolean;
  readonly totals: string;
  readonly nullEmpty?: boolean;
  /** The key for records that have none in the input. */
  readonly key?: string;
}

export interface InputOptions {
  readonly topic: string;
  /** The paths of the files to read. Empty: standard input. */
  readonly files: readonly string[];
  readonly flags: InputFlags;
  /** Gets the columns of a table that have only numbers, and were stored as strings. */
  readonly textNumbers?: Set<string>;
  /** The columns of a table that the topic's schema converts to numbers. They are read with the first record. */
  readonly schemaNumbers?: CsvOptions["schemaNumbers"];
  /** Adds to a record the values that options such as `--header` and `--partition` set for all records. */
  readonly complete: (record: ProducerRecord) => ProducerRecord;
}

interface Source extends InputOptions {
  readonly io: CliIo;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** The path of the file. Undefined for standard input. */
  readonly file: string | undefined;
}

type Reader = (source: Source) => AsyncGenerator<RecordRead>;

const readers: Readonly<Record<InputForm, Reader>> = { lines, json, csv, whole };
const encodingStep =
  "name its encoding, as in --encoding windows-1252, or keep the bytes as they are with --encoding binary";
const textStep = "name its encoding, as in --encoding windows-1252";

/** Opens the input of `blum produce`. Throws usage errors immediately. Errors in the input are thrown only when the returned records are read. */
export async function openInput(io: CliIo, options: InputOptions): Promise<AsyncGenerator<RecordRead>> {
  const { files, flags } = options;
  const form = inputForms.find((one) => one === flags.input);
  if (form === undefined) throw usage(`--input ${flags.input} is not a valid format`, `use ${inputForms.join(", ")}`);
  if (readEscapes(flags.delimiter) === "")
    throw usage("--delimiter is empty", "send a file as one record with --input whole");
  if (!totalsChoices.some((one) => one === flags.totals))
    throw usage(`--totals ${flags.totals} is not valid`, `use ${totalsChoices.join(", ")}`);
  if (flags.encoding === binary && (form === "json" || form === "csv"))
    throw usage(`--encoding binary cannot be combined with --input ${form}`, textStep);
  refuseOtherOptions(form, flags);
  // Check all file names before the first record is sent, so that the user can correct the command and repeat it.
  for (const file of files) if (file !== "-") await requireFile(file);
  const read = (name: string): AsyncGenerator<RecordRead> => {
    const file = name === "-" ? undefined : name;
    const bytes = file === undefined ? inputOf(io) : createReadStream(file);
    return readers[form]({ ...options, io, bytes, file });
  };
  const [first = "-", ...others] = files;
  // With a single file, return its generator directly, because each further generator costs time per record.
  return others.length === 0 ? read(first) : readAll(files, read);
}

/** Refuses the options that would have no effect on this form of input. */
function refuseOtherOptions(form: InputForm, flags: InputFlags): void {
  const options: readonly (readonly [name: string, isGiven: boolean, forms: readonly InputForm[]])[] = [
    ["--key-column", flags.keyColumn !== undefined, ["csv"]],
    ["--numbers", flags.numbers !== undefined, ["csv"]],
    [flags.decimalComma ? "--decimal-comma" : "--no-decimal-comma", flags.decimalComma !== undefined, ["csv"]],
    ["--separator", flags.separator !== undefined, ["csv"]],
    ["--totals", flags.totals !== "stop", ["csv"]],
    ["--key-delimiter", flags.keyDelimiter !== undefined, ["lines"]],
    ["--delimiter", readEscapes(flags.delimiter) !== "\n", ["lines"]],
    ["--null-empty", flags.nullEmpty === true, ["lines", "whole"]],
  ];
  const [name, , forms] = options.find(([, isGiven, own]) => isGiven && !own.includes(form)) ?? [];
  if (forms === undefined) return;
  const keyStep = `JSON lines get keys with --input json, from lines such as {"key":"42","value":{"id":42}}`;
  const nextStep = `it is for --input ${forms.join(" or ")}${name === "--key-column" ? `; ${keyStep}` : ""}`;
  throw usage(`${name} does not apply to --input ${form}`, nextStep);
}

async function* readAll(
  files: readonly string[],
  read: (name: string) => AsyncGenerator<RecordRead>,
): AsyncGenerator<RecordRead> {
  for (const file of files) yield* read(file);
}

async function requireFile(file: string): Promise<void> {
  await access(file, constants.R_OK);
  if ((await stat(file)).isDirectory())
    throw new CliFailure(`${file} is a directory`, "name the files in the directory");
}

async function* lines({ bytes, complete, file, flags, io, topic }: Source): AsyncGenerator<RecordRead> {
  const delimiter = Buffer.from(readEscapes(flags.delimiter));
  const divider = flags.keyDelimiter === undefined ? null : Buffer.from(readEscapes(flags.keyDelimiter));
  const nullIfEmpty = (part: Buffer): Buffer | null => (flags.nullEmpty === true && part.length === 0 ? null : part);
  const isLine = flags.delimiter === "\\n";
  if (file !== undefined && /\.(?:csv|tsv)$/i.test(file))
    io.error(`${file}: each line is sent as it is, including the header; --input csv reads a table\n`);
  let line = 0;
  for await (const piece of readPieces(bytes, {
    delimiter,
    file,
    encoding: flags.encoding,
    nextStep: encodingStep,
  })) {
    const place = { file, line: ++line, isLine };
    if (line === 1 && isLine && opensDocument(piece))
      io.error(
        `${plainText(file ?? "the input")} looks like one JSON document, but each line is sent as a record; ${wholeStep}\n`,
      );
    const at = divider === null ? -1 : piece.indexOf(divider);
    if (at > 0 && isWithinQuotes(piece, at)) {
      const nextStep = "--input csv reads quoted cells; otherwise choose a --key-delimiter that does not occur in keys";
      throw new InputFailure(place, `the key is in quotation marks and contains ${flags.keyDelimiter}`, nextStep);
    }
    const key = at < 0 ? (flags.key ?? null) : nullIfEmpty(piece.subarray(0, at));
    const value = nullIfEmpty(at < 0 ? piece : piece.subarray(at + divider!.length));
    yield { record: complete({ topic, key, value }), bytes: piece.length, place };
  }
}

const wholeStep = "--input whole sends it as one";

/** Whether a line is the first one of indented JSON. */
const opensDocument = (line: Buffer): boolean => line.length < 8 && /^\s*(\{|\[\s*\{?)\s*$/.test(line.toString());

const quote = 0x22;

/** Whether the delimiter at `at` is inside quotation marks. Without this check, `"Smith, John",5` would get the key `"Smith`. */
function isWithinQuotes(piece: Buffer, at: number): boolean {
  if (piece[0] !== quote) return false;
  let count = 0;
  for (const byte of piece.subarray(0, at)) if (byte === quote) count++;
  return count % 2 === 1 && piece.indexOf(quote, at) >= 0;
}

const blanks = Buffer.from(" \t\r");

function textOptions(file: string | undefined, { encoding }: InputFlags): TextOptions {
  return { file, encoding, returns: "end lines", nextStep: textStep };
}

async function* json({ bytes, complete, file, flags, topic }: Source): AsyncGenerator<InputRecord> {
  let line = 0;
  for await (const piece of readPieces(bytes, textOptions(file, flags))) {
    const place = { file, line: ++line };
    if (piece.every((byte) => blanks.includes(byte))) continue;
    const { json, record } = readJsonLine(piece, topic, place);
    yield { record: complete({ ...record, key: record.key ?? flags.key ?? null }), bytes: piece.length, place, json };
  }
}

async function* csv(source: Source): AsyncGenerator<RecordRead> {
  const { bytes, complete, file, flags, io, schemaNumbers, textNumbers, topic } = source;
  const pieces = readPieces(bytes, textOptions(file, flags));
  const separator = flags.separator === undefined ? undefined : readEscapes(flags.separator);
  const note = (text: string): void => io.error(`${plainText(file === undefined ? text : `${file}, ${text}`)}\n`);
  const { decimalComma: hasDecimalComma, key: fixedKey, keyColumn } = flags;
  const numbers = commaList(flags.numbers);
  const options = {
    file,
    note,
    fixedKey,
    keyColumn,
    numbers,
    schemaNumbers,
    hasDecimalComma,
    textNumbers,
    totals: flags.totals as "stop",
  };
  for await (const { key, place, value } of csvRecords(csvRows(pieces, { file, separator }), options))
    yield { record: complete({ topic, key: key ?? flags.key ?? null, value }), bytes: value.length, place };
}

/** Yields the content of a whole file as one record. Its bytes stay unchanged unless an encoding is given. */
async function* whole({ bytes, complete, flags, topic }: Source): AsyncGenerator<RecordRead> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of new Utf8Input(bytes, flags.encoding ?? binary).read()) chunks.push(chunk);
  const bytesRead = Buffer.concat(chunks);
  const value = flags.nullEmpty === true && bytesRead.length === 0 ? null : bytesRead;
  yield { record: complete({ topic, key: flags.key ?? null, value }), bytes: bytesRead.length };
}

function usage(message: string, nextStep: string): CliFailure {
  return new CliFailure(message, nextStep, exitCode.usage);
}
