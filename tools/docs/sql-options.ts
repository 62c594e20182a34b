// Generates docs/reference/sql-options.md. SQL's connectors, formats and sessions have no tables of options, so the page is made
// from the lines of tools/surface, which records what they ask for.
import { connectors } from "@blumfeld/connectors";
import type { ConnectedTable } from "@blumfeld/sql/connectors/connector.ts";
import { builtInConnectors } from "@blumfeld/sql/connectors/index.ts";
import { OptionsError } from "@blumfeld/sql/connectors/table-options.ts";
import { SqlError } from "@blumfeld/sql/errors.ts";
import { formatFinder } from "@blumfeld/sql/formats/index.ts";
import { stringType } from "@blumfeld/sql/types/index.ts";
import { sqlSettingLines } from "../surface/sql-settings.ts";
import { sqlTableLines } from "../surface/sql-tables.ts";
import { escaped } from "./configuration.ts";

const opening = `# Options of SQL

Use this page to look up an option for the WITH clause of a table, or a setting for SET.

\`npm run codegen\` generates this page from the options that the connectors, the formats and a session read. Names and meanings are those of
Apache Flink 2.3. A table with any other option is refused, and the error names the option.

Default durations are shown in milliseconds and default sizes in bytes; you may write \`10 s\` and \`64 MB\`. The tables show
a default only if it is a number or one of a fixed set of values. \`*\` stands for the rest of a name, \`FORMAT\` for a format's name, and
\`COLUMN\` for a column's name. Where the default depends on a column's type, the defaults of all types are listed.`;

/** The page that explains each connector. */
const guides: Readonly<Record<string, string>> = {
  kafka: "connectors.md#kafka-topics",
  "upsert-kafka": "connectors.md#kafka-topics",
  filesystem: "files.md",
  jdbc: "connectors.md#databases",
  "postgres-cdc": "cdc-tables.md",
  "mysql-cdc": "cdc-tables.md",
  iceberg: "connectors.md#iceberg",
  "elasticsearch-7": "connectors.md#elasticsearch",
  connect: "connectors.md#connects-connectors",
  faker: "faker.md",
};

/** Leaving these out means something else than each of their values: see change-topics.md and jobs.md in docs/sql. */
const withoutDefault = ["table.exec.source.cdc-events-duplicate", "scan.watermark.idle-advance"];

export async function sqlOptionsDocument(): Promise<string> {
  const lines = sqlTableLines();
  const sections = (kind: "connector" | "format"): string[] =>
    after(lines, `sql ${kind} `)
      .filter((name) => !name.includes(" "))
      .flatMap((name) => section(kind, name, after(lines, `sql ${kind} ${name} `)));
  const parts = [
    opening,
    "## Connectors",
    ...sections("connector"),
    "## Formats",
    "Write a format's options after its name, as in `'csv.field-delimiter' = ';'` or `'key.json.ignore-parse-errors' = 'true'`.\n" +
      "[Files and formats](../sql/files.md#formats) explains them.",
    ...sections("format"),
    "## Settings of a session",
    "Set them with `SET 'name' = 'value';` or `blum sql -s name=value`. [Jobs](../sql/jobs.md) explains those for checkpoints,\n" +
      "restarts and state. `blum sql` runs statements from its command line in batch mode unless you set another mode.",
    "If one of them is an `INSERT`, or if a gateway runs them, the default for all of them is streaming mode.",
    table("setting", after(await sqlSettingLines(), "sql setting "), new Map()),
  ];
  return `${parts.filter((part) => part !== "").join("\n\n")}\n`;
}

const after = (lines: readonly string[], start: string): string[] =>
  lines.filter((line) => line.startsWith(start)).map((line) => line.slice(start.length));

const listed = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(", ");

function section(kind: "connector" | "format", name: string, lines: readonly string[]): string[] {
  // The lines name the columns and the format of the table that was tried.
  const options = after(lines, "option ").map((line) =>
    line
      .replace(/^fields\.(string|int|timestamp|array)\./, "fields.COLUMN.")
      .replace(/^((key|value)\.)?(json|avro)\.\*/, "$1FORMAT.*"),
  );
  const metadata = after(lines, "metadata ");
  const guide = kind === "connector" ? guides[name] : undefined;
  const none = guide === undefined ? "It has no options." : "";
  return [
    `### ${name}`,
    guide === undefined ? "" : `See [how it works](../sql/${guide}).`,
    options.length === 0 ? none : table("option", options, withoutEffect(kind, name)),
    metadata.length === 0 ? "" : `Metadata columns: ${listed(metadata)}.`,
  ];
}

/** `lines` are `NAME`, `NAME default VALUE` and `NAME = CHOICE`. */
function table(noun: string, lines: readonly string[], idle: ReadonlyMap<string, string>): string {
  const names = [...new Set(lines.filter((line) => !line.includes(" ")))].sort();
  const rows = names.map((name) => {
    if (idle.has(name)) return `| \`${name}\` | | no effect: ${escaped(idle.get(name)!)} |`;
    // Later defaults hold only beside another option, or for another type of column. Negative and huge ones mean "none".
    const defaults = after(lines, `${name} default `).filter(
      (value) => !/^(-\d+|Infinity|9007199254740991|)$/.test(value),
    );
    const shown = withoutDefault.includes(name)
      ? []
      : name.includes("COLUMN")
        ? [...new Set(defaults)]
        : defaults.slice(0, 1);
    return `| \`${name}\` | ${listed(shown)} | ${listed([...new Set(after(lines, `${name} = `))])} |`;
  });
  return [`| ${noun} | default | values |`, "| --- | --- | --- |", ...rows].join("\n").replaceAll("  |", " |");
}

/** The options that are accepted and have no effect, with the reasons. The error for an unknown option has them. */
function withoutEffect(kind: "connector" | "format", name: string): ReadonlyMap<string, string> {
  const options = new Map([["no-such-option", ""]]);
  const column = { name: "a", type: stringType };
  const findFormat = formatFinder();
  try {
    const table = { options, partitionKeys: [] } as unknown as ConnectedTable["table"];
    if (kind === "format")
      findFormat(name).check({ columns: [column], options, topic: "t", isKey: false, timeZone: "UTC", dropped() {} });
    else
      builtInConnectors(findFormat, connectors)
        .find((each) => each.name === name)!
        .abilities({ path: ["c", "d", "t"], table, columns: [{ ...column, metadata: null }], primaryKey: [0] });
  } catch (error) {
    if (error instanceof OptionsError) return error.report.withoutEffect;
    if (!(error instanceof SqlError)) throw error;
  }
  return new Map();
}
