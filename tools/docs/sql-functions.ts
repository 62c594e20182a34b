// Generates docs/reference/sql-functions.md from the tables of SQL's built-in functions.
import { aggregates } from "@blumfeld/sql/functions/aggregates/index.ts";
import type { FunctionGroup } from "@blumfeld/sql/functions/base/definition.ts";
import { functions } from "@blumfeld/sql/functions/index.ts";
import { escaped } from "./configuration.ts";

const opening = `# Functions of SQL

Use this page to look up a built-in function of SQL.

\`npm run codegen\` generates this page from the tables of the built-in functions. Names and results are those of Apache Flink 2.3. Where a function takes a pattern for
dates, the pattern has Java's syntax, as in \`yyyy-MM-dd HH:mm:ss\`. Regular expressions have Java's syntax too. A function returns null if an argument is null, unless its description says
otherwise.
`;

const groups: Readonly<Record<FunctionGroup, string>> = {
  comparison: "Comparison",
  logic: "Logic",
  arithmetic: "Arithmetic",
  text: "Strings",
  time: "Dates and times",
  conditions: "Conditions",
  conversion: "Conversion",
  collections: "Arrays, maps and rows",
  json: "JSON",
  hashes: "Hashes",
  bitmaps: "Bitmaps",
  other: "Other",
};

interface Described {
  readonly forms: readonly string[];
  readonly about: string;
}

/** The character `|` would end the cell of a Markdown table, so escape it. */
const code = (form: string): string => `\`${form.replaceAll("|", "\\|")}\``;

function table(described: readonly Described[]): string {
  const lines = described.map(({ about, forms }) => `| ${forms.map(code).join("<br>")} | ${escaped(about)} |`);
  return ["| function | what it does |", "| --- | --- |", ...lines].join("\n");
}

export function sqlFunctionsDocument(): string {
  const sections = Object.entries(groups).flatMap(([group, title]) => {
    const own = functions.filter((each) => each.group === group);
    return own.length === 0 ? [] : [`## ${title}\n\n${table(own)}`];
  });
  const last = `## Aggregate functions\n\n${table(aggregates)}`;
  return `${[opening.trimEnd(), ...sections, last].join("\n\n")}\n`;
}
