// Generates docs/reference/ksql-functions.md from the table of ksqlDB's built-in functions.
import type { Category, Definition } from "@blumfeld/ksql/functions/base/definition.ts";
import { callText, patternText } from "@blumfeld/ksql/functions/base/signature.ts";
import { builtInFunctions } from "@blumfeld/ksql/functions/built-in.ts";
import { decimalDigitsMax, elementsMax, lambdaStepsMax, lengthMax } from "@blumfeld/ksql/functions/values/limits.ts";
import { escaped } from "./configuration.ts";

const count = (value: number): string => value.toLocaleString("en-US");

const opening = `# Functions of ksqlDB

Use this page to look up a built-in function of ksqlDB.

\`npm run codegen\` generates this page from the table of the built-in functions. \`SHOW FUNCTIONS\` and \`DESCRIBE FUNCTION\` print
the same descriptions. You can [add your own functions](../sql/ksql/user-functions.md).

- A function returns null if an argument is null, unless its description says otherwise.
- A function that fails for a row returns null, and the error goes to the processing log. So
  \`IFNULL(PARSE_DATE(s, 'yyyy-MM-dd'), d)\` replaces invalid dates too.
- If no variant takes the arguments as they are, numbers are widened (INTEGER, BIGINT, DECIMAL, DOUBLE), and strings
  are read as times. A call that then fits several variants is refused: CAST its arguments.
- \`T\`, \`U\`, \`S\`, \`K\` and \`V\` stand for any type, the same one throughout a call. \`[…]\` is optional, and \`...\` repeats.
- Regular expressions have Java's syntax, and patterns of times are those of Java's DateTimeFormatter, in English.
  The letter \`z\` writes an offset such as \`GMT+8\` for the zones that Node has no abbreviation for.
- An aggregate function can aggregate a table only if its description says "works on tables". The others cannot remove
  an updated or deleted row from their result, so they aggregate only streams.

| what is bounded, for one row | limit |
| --- | --- |
| the length of a computed STRING or BYTES | ${count(lengthMax)} |
| the elements of a computed ARRAY or MAP | ${count(elementsMax)} |
| the digits of a computed DECIMAL | ${count(decimalDigitsMax)} |
| the steps of nested lambdas: calls, and elements that they compute | ${count(lambdaStepsMax)} |`;

const titles: Readonly<Record<Category, string>> = {
  MATHEMATICAL: "Numbers",
  CONDITIONAL: "Conditions",
  STRING: "Strings and bytes",
  "REGULAR EXPRESSION": "Regular expressions",
  URL: "URLs",
  JSON: "JSON",
  ARRAY: "Arrays",
  MAP: "Maps",
  LAMBDA: "Lambdas",
  "DATE / TIME": "Dates and times",
  OTHER: "Other",
  TABLE: "Table functions",
  AGGREGATE: "Aggregate functions",
};

function line({ description, name, variants }: Definition): string {
  const forms = variants.map((variant) => `\`${callText(name, variant)} → ${patternText(variant.result)}\``);
  return `| ${forms.join("<br>")} | ${escaped(description)} |`;
}

export function ksqlFunctionsDocument(): string {
  const sections = Object.entries(titles).map(([category, title]) => {
    const lines = builtInFunctions.definitions.filter((each) => each.category === category).map(line);
    return [`## ${title}`, "", "| function | what it does |", "| --- | --- |", ...lines].join("\n");
  });
  return `${[opening, ...sections].join("\n\n")}\n`;
}
