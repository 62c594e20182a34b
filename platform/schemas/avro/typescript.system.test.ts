import ts from "typescript";
import { expect, test } from "vitest";
import { parseAvro } from "./index.ts";
import { typesOf } from "./typescript.ts";

const schema = parseAvro(
  JSON.stringify({
    type: "record",
    name: "shop.Order",
    doc: "An order.\nIt ends here: */ export const stolen = 1;",
    fields: [
      { name: "id", type: "long", doc: "Its number." },
      { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
      { name: "at", type: { type: "long", logicalType: "timestamp-millis" } },
      { name: "note", type: ["null", "string"], default: null },
      { name: "state", type: { type: "enum", name: "State", symbols: ["NEW", "PAID"] } },
      { name: "related", type: { type: "array", items: ["null", "shop.Order"] } },
      {
        name: "from",
        type: [
          { type: "record", name: "web.Date", fields: [{ name: "day", type: "int" }] },
          { type: "record", name: "app.Date", fields: [{ name: "a", type: { type: "map", values: "shop.State" } }] },
          "string",
        ],
      },
      { name: "class", type: { type: "fixed", name: "F", size: 2 } },
    ],
  }),
);

/** Lets the TypeScript compiler check each of these texts as a value of the generated type `Order`, and returns the compiler's errors. */
function complaints(orders: readonly string[]): readonly string[] {
  const lines = orders.map((order, index) => `export const order${index}: Order = ${order};`);
  const text = `${lines.join("\n")}\n${typesOf(schema)}`;
  const options: ts.CompilerOptions = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    target: ts.ScriptTarget.ES2020,
    lib: ["lib.es2020.d.ts"],
    types: [],
  };
  const host = ts.createCompilerHost(options);
  const { getSourceFile } = host;
  host.getSourceFile = (name, version) =>
    name === "program.ts" ? ts.createSourceFile(name, text, version) : getSourceFile(name, version);
  const found = orders.map(() => "");
  for (const { file, start, messageText } of ts.getPreEmitDiagnostics(
    ts.createProgram(["program.ts"], options, host),
  )) {
    const line = file?.getLineAndCharacterOfPosition(start!).line ?? 0;
    found[line] += ts.flattenDiagnosticMessageText(messageText, "\n");
  }
  return found;
}

const fields = {
  id: "2n ** 60n",
  total: '"1.50"',
  at: "new Date(0)",
  note: "null",
  state: '"PAID"',
  related: "[null]",
  from: '{ "app.Date": { a: { x: "NEW" } } }',
  class: "new Uint8Array(2)",
};
const order = (changes: Readonly<Record<string, string>>): string => {
  const members = Object.entries({ ...fields, ...changes }).filter(([, value]) => value !== "");
  return `{ ${members.map(([name, value]) => `${name}: ${value}`).join(", ")} }`;
};

test("the types take what the codec takes, and refuse wrong fields", () => {
  const changes: readonly (readonly [Readonly<Record<string, string>>, string])[] = [
    [{}, ""],
    [{ from: '"text"', related: "[]" }, ""],
    [{ nota: '"x"' }, "'nota' does not exist in type 'Order'"],
    [{ state: '"SENT"' }, `'"SENT"' is not assignable to type 'State'`],
    [{ note: "" }, "Property 'note' is missing"],
    [{ from: '{ "web.Date": { day: "1" } }' }, "not assignable to type 'number'"],
  ];
  const found = complaints(changes.map(([change]) => order(change)));
  for (const [index, [, wanted]] of changes.entries())
    if (wanted === "") expect(found[index]).toBe("");
    else expect(found[index]).toContain(wanted);
});

test("documentation comes along and cannot leave its comment", () => {
  const text = typesOf(schema);
  expect(text).toContain("  /** Its number. */\n  id: number | bigint;\n");
  expect(text).toContain("/** A decimal number of at most 9 digits, 2 of them after the decimal point. */");
  expect(ts.createSourceFile("types.ts", text, ts.ScriptTarget.ES2022).statements).toHaveLength(4);
});
