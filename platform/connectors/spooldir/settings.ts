// The settings of the spooldir sources, with the names of kafka-connect-spooldir.
import { pluginSetting, type SettingsOf } from "@blumfeld/connect";
import { list, low, otherOptions } from "@blumfeld/core/settings";
import { choice, count, flag, needed, text } from "../base/short-settings.ts";

const folder = { leadsTo: "file" } as const;
const model = "com.github.jcustenborder.kafka.connect.model";

export const folderSettings = {
  topic: needed("The topic.", { leadsTo: "topic" }),
  "input.path": needed("The folder to read.", folder),
  "input.file.pattern": needed("A regular expression for the whole name of a file."),
  "finished.path": text("", "Where files go when Kafka has their records.", folder),
  "error.path": needed("Where invalid files go.", folder),
  "halt.on.error": flag(true, "Whether an invalid file fails the task."),
  "cleanup.policy": choice(["MOVE", "MOVEBYDATE", "DELETE", "NONE"], "What happens to a finished file."),
  "file.minimum.age.ms": count(
    0,
    0,
    "How long a file must be unchanged before it is read. Not set: a file that is written in the folder waits for 10 or 24 times empty.poll.wait.ms.",
  ),
  "file.charset": text("UTF-8", "The encoding of files without a byte order mark."),
  "batch.size": count(1000, 1, "The most records of one poll."),
  "empty.poll.wait.ms": count(500, 1, "The wait when there is no file, up to a second."),
  "key.schema": text("", "The key's schema, as JSON with fieldSchemas."),
  "value.schema": text("", "The value's schema, as JSON with fieldSchemas."),
  "schema.generation.enabled": flag(
    false,
    "Whether every field becomes an optional string if there is no value.schema.",
  ),
  "schema.generation.key.fields": pluginSetting(list([], low), "The fields of the generated key."),
  "schema.generation.key.name": text(`${model}.Key`, "The name of the generated key schema."),
  "schema.generation.value.name": text(`${model}.Value`, "The name of the generated value schema."),
  "parser.timestamp.date.formats": pluginSetting(
    list(["yyyy-MM-dd'T'HH:mm:ss", "yyyy-MM-dd' 'HH:mm:ss", "yyyy-MM-dd"], low),
    "Java patterns for dates and times.",
  ),
  "timestamp.mode": choice(["PROCESS_TIME", "FILE_TIME", "FIELD"], "Where a record's timestamp comes from."),
  "timestamp.field": text("", "The field for timestamp.mode=FIELD."),
  ...otherOptions({
    renamed: { "csv.file.charset": "file.charset" },
    refused: {
      "input.path.walk.recursively": ["create a connector for each folder", "false"],
      "files.sort.attributes": ["name the files in the order in which they are to be read", "NameAsc"],
      "parser.timestamp.timezone": ["write the offset in the files, and X in the pattern", "UTC"],
    },
    withoutEffect: {
      "processing.file.extension": "offsets say how far a file is read, so no marker is written",
      "task.partitioner": "one task reads the folder",
      "file.buffer.size.bytes": "Node.js chooses the buffer",
      "cleanup.policy.maintain.relative.path": "subfolders are not read",
    },
  }),
};

export const csvSettings = {
  ...folderSettings,
  "csv.first.row.as.header": flag(false, "Whether the first row names the columns."),
  "csv.skip.lines": count(0, 0, "How many lines precede the table."),
  "csv.separator.char": count(0, 0, "The code of the delimiter. 0: the first row's comma, semicolon, tab or bar."),
  "csv.quote.char": count(34, 0, "The code of the quotation mark."),
  "csv.escape.char": count(0, 0, "The code of the character that escapes a quotation mark. 0: the mark is doubled."),
  "csv.ignore.quotations": flag(false, "Whether quotation marks are ordinary characters."),
  "csv.case.sensitive.field.names": flag(false, "Whether the header must have the case of the schema's fields."),
  "csv.null.field.indicator": choice(
    ["NEITHER", "EMPTY_SEPARATORS", "EMPTY_QUOTES", "BOTH"],
    "Which empty strings are null.",
  ),
  ...otherOptions({
    refused: {
      "csv.strict.quotes": ["remove it", "false"],
      "csv.keep.carriage.return": ["remove it", "false"],
      "csv.ignore.leading.whitespace": ["quote the cells whose blanks count", "true"],
    },
    withoutEffect: {
      "csv.verify.reader": "read errors are always reported",
      "csv.rfc.4180.parser.enabled": "RFC 4180 applies unless csv.escape.char is set",
    },
  }),
};
export type FolderSettings = Pick<SettingsOf<typeof folderSettings>, "get">;
export type CsvSettings = SettingsOf<typeof csvSettings>;
