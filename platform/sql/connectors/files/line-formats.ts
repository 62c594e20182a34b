// What a format's records look like as the lines of a file: where they end, which lines are skipped, and CSV headers.
import { leftOverReason } from "../../formats/base/records.ts";
import { csvOptionsOf } from "../../formats/csv/csv-format.ts";
import { BadCsv, type CsvStyle, quoter, splitLine } from "../../formats/csv/line.ts";
import type { Format, FormatColumn, FormatTable } from "../../formats/format.ts";
import { isCharacter, stringType } from "../../types/index.ts";
import type { CsvHeader } from "./file-table.ts";
import type { LineFormat } from "./line-files.ts";

const isSpaceByte = (byte: number): boolean => byte === 0x20 || byte === 0x09 || byte === 0x0d;
const isBlank = (line: Buffer): boolean => line.length === 0 || (isSpaceByte(line[0]!) && line.every(isSpaceByte));
const isEmpty = (line: Buffer): boolean => line.length === 0;

export function lineFormatOf(
  format: Format,
  table: FormatTable,
  wanted: readonly number[],
  header: CsvHeader,
): LineFormat {
  const toleratesBytes = table.options.get("ignore-parse-errors")?.trim().toLowerCase() === "true";
  if (format.name === "csv") return csvLines(format, table, wanted, header);
  // A file can be corrected, unlike a topic. So a second record on a line is an error here.
  const dropped: FormatTable["dropped"] = (reason, sample) => {
    if (reason === leftOverReason && !toleratesBytes && sample.includes("{"))
      throw new Error(`${reason}: ${sample}. Put each record on a line of its own`);
    table.dropped(reason, sample);
  };
  const opened = { reader: format.reader({ ...table, dropped }, wanted), isHeader: false };
  const open = () => opened;
  if (format.name.endsWith("json"))
    return { style: "json", isBinary: false, toleratesBytes, isSkipped: isBlank, open, advice: jsonAdvice };
  // An empty line of a text file is a row with an empty string. The format counts bytes that are not UTF-8.
  const isText = format.name === "raw" && isCharacter(table.columns[0]!.type);
  return {
    style: "raw",
    isBinary: true,
    toleratesBytes,
    isSkipped: isText ? () => false : isEmpty,
    open,
    advice: () => null,
  };
}

const jsonAdvice = (line: string): string | null =>
  /^\s*(?:[[{]|.*[[{:,])\s*$/.test(line.slice(-200))
    ? "Each record must be on one line: jq -c . converts indented JSON"
    : null;

const comparable = (name: string): string => name.trim().toLowerCase();

function csvLines(format: Format, table: FormatTable, wanted: readonly number[], header: CsvHeader): LineFormat {
  const { ignoresErrors, style } = csvOptionsOf(table);
  const reader = format.reader(table, wanted);
  const names = new Set(table.columns.map(({ name }) => comparable(name)));
  const hasNames = (line: string): boolean => {
    const fields = line.split(style.delimiter).map((field) => comparable(field.replaceAll(style.quote ?? "", "")));
    return fields.filter((field) => names.has(field)).length > names.size / 2;
  };
  const isSpace = table.columns.length === 1 || style.delimiter.trim() === "" ? isEmpty : isBlank;
  return {
    style,
    isBinary: false,
    toleratesBytes: ignoresErrors,
    isSkipped: (line) => isSpace(line) || (style.hasComments && /^\s*#/.test(line.toString("latin1", 0, 100))),
    open(first, file) {
      if (header === "names") {
        const { columns, places } = columnsOfHeader(first.toString(), style, table.columns, wanted);
        return { reader: format.reader({ ...table, columns }, places), isHeader: true };
      }
      if (header === "none" && hasNames(first.toString()))
        table.changed?.(
          "the first line has the names of the columns, and was read as a row: set 'csv.header' = 'true'",
          file,
        );
      return { reader, isHeader: header === "skipped" };
    },
    advice(line, isFirst, reason) {
      if (isFirst && /^"?sep=."?$/.test(line))
        return "Delete this line, which only Excel understands, and set 'csv.field-delimiter'";
      const other =
        line.includes(style.delimiter) && !isFirst
          ? undefined
          : [";", "\t", "|", ","].find(
              (each) => each !== style.delimiter && names.size > 1 && line.split(each).length >= names.size,
            );
      if (other !== undefined)
        return `If the fields are separated by ${JSON.stringify(other)}, set 'csv.field-delimiter' = '${other.replace("\t", "\\t")}'`;
      if (line.startsWith("#")) return "To skip lines that begin with #, set 'csv.allow-comments' = 'true'";
      if (hasNames(line) && !isFirst) return "A header can only be the first line of a file";
      if (isFirst && header === "none") return "If this line is a header, set 'csv.header' = 'true'";
      return reason.includes(": '' is not a valid")
        ? "To read empty fields as NULL, set 'csv.null-literal' = ''"
        : null;
    },
  };
}

/** The columns in the order of a file's header, and the places of the wanted ones among them. */
function columnsOfHeader(
  line: string,
  style: CsvStyle,
  declared: readonly FormatColumn[],
  wanted: readonly number[],
): { columns: FormatColumn[]; places: number[] } {
  const fields = splitLine(line, style)!.fields;
  const placesOf = (isMatch: (field: string) => boolean): number[] =>
    [...fields.keys()].filter((at) => isMatch(fields[at]!));
  const columns: FormatColumn[] = fields.map((name) => ({ name, type: stringType }));
  const places = declared.map((column) => {
    const exact = placesOf((field) => field === column.name);
    const found = exact.length > 0 ? exact : placesOf((field) => comparable(field) === comparable(column.name));
    if (found.length !== 1)
      throw new BadCsv(
        `the header has ${found.length === 0 ? "no" : "more than one"} column ${column.name}. Its names are: ${fields.join(", ").slice(0, 300)}`,
      );
    columns[found[0]!] = column;
    return found[0]!;
  });
  return { columns, places: wanted.map((column) => places[column]!) };
}

/** The header line of the CSV files that are written. */
export function csvHeaderOf(table: FormatTable): Buffer {
  const { style } = csvOptionsOf(table);
  return Buffer.from(table.columns.map(({ name }) => quoter(style)(name)).join(style.delimiter));
}

/** The record for a row whose only field is empty. Readers would skip an empty line. */
export const emptyCsvRecordOf = (table: FormatTable): Buffer =>
  Buffer.from((csvOptionsOf(table).style.quote ?? "").repeat(2));
