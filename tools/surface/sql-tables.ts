// Lists the connectors and formats of SQL with their options. They have no tables of options: each asks a reader for
// the options that it knows. So this lets each one check a table, and records what it asks for.
import { connectors } from "@blumfeld/connectors";
import type { ConnectedTable } from "@blumfeld/sql/connectors/connector.ts";
import { builtInConnectors } from "@blumfeld/sql/connectors/index.ts";
import { TableOptions } from "@blumfeld/sql/connectors/table-options.ts";
import { SqlError } from "@blumfeld/sql/errors.ts";
import { formatFinder, formatsWith } from "@blumfeld/sql/formats/index.ts";
import type { SqlType } from "@blumfeld/sql/types/type.ts";

type Options = ReadonlyMap<string, string>;

const text: SqlType = { kind: "VARCHAR", length: 2_147_483_647, nullable: true };
/** A column of each type for which a connector has options. */
const columns = Object.entries<SqlType>({
  string: text,
  int: { kind: "INT", nullable: true },
  timestamp: { kind: "TIMESTAMP", precision: 3, nullable: true },
  array: { kind: "ARRAY", element: text, nullable: true },
}).map(([name, type]) => ({ name, type, metadata: null }));

/** Tables to start from, for connectors that show their metadata and their formats' prefixes only to a valid table. */
const kafka = { topic: "t", "properties.bootstrap.servers": "127.0.0.1:1" };
const database = { hostname: "127.0.0.1", username: "u", password: "p", "database-name": "d", "table-name": "t" };
const startingOptions: Readonly<Record<string, readonly Readonly<Record<string, string>>[]>> = {
  kafka: [{ ...kafka, format: "json" }],
  "upsert-kafka": [{ ...kafka, "key.format": "json", "value.format": "json" }],
  filesystem: [{ path: "/files", format: "avro" }],
  "postgres-cdc": [{ ...database, "schema-name": "s", "slot.name": "s" }],
  "mysql-cdc": [database],
  connect: [{ "connector.class": "FileStreamSourceConnector" }],
};

export function sqlTableLines(): string[] {
  const ofConnectors = builtInConnectors(formatFinder(), connectors).flatMap((connector) => {
    const lines = new Set<string>([""]);
    for (const start of startingOptions[connector.name] ?? [{}])
      explore("connector", new Map(Object.entries(start)), lines, (options) => {
        const table = { options, partitionKeys: [] } as unknown as ConnectedTable["table"];
        const { metadata } = connector.abilities({ path: ["c", "d", "t"], table, columns, primaryKey: [0] });
        for (const key of metadata.keys()) lines.add(` metadata ${key}`);
      });
    return Array.from(lines, (line) => `sql connector ${connector.name}${line}`);
  });
  const ofFormats = formatsWith(null).flatMap((format) => {
    const lines = new Set(["", ...Array.from(format.metadata.keys(), (key) => ` metadata ${key}`)]);
    const table = { columns: [{ name: "string", type: text }], topic: "t", isKey: false, timeZone: "UTC" };
    explore("format", new Map(), lines, (options) => format.check({ ...table, options, dropped() {} }));
    return Array.from(lines, (line) => `sql format ${format.name}${line}`);
  });
  return [...ofConnectors, ...ofFormats];
}

/**
 * Calls `check` with `start`, and again with each value of each option that offers a choice, because a choice may bring
 * further options.
 */
function explore(
  kind: TableOptions["kind"],
  start: Options,
  lines: Set<string>,
  check: (options: Options) => void,
): void {
  const waiting = [start];
  for (const options of waiting) {
    const restore = watch(kind, (method, [name, ...rest]) => {
      if (method === "withoutEffect") {
        for (const each of Object.keys(name as object)) lines.add(` option ${each}`);
        return;
      }
      lines.add(` option ${name}${method === "below" ? "*" : ""}`);
      const otherwise = method === "choice" ? rest[1] : rest[0];
      if (otherwise !== undefined && otherwise !== null) lines.add(` option ${name} default ${otherwise}`);
      for (const word of method === "choice" ? (rest[0] as string[]) : []) {
        const line = ` option ${name} = ${word}`;
        if (!lines.has(line)) waiting.push(new Map([...options, [name as string, word]]));
        lines.add(line);
      }
    });
    try {
      check(options);
    } catch (error) {
      // Most of these tables are incomplete. They are refused only after all options were read.
      if (!(error instanceof SqlError)) throw error;
    } finally {
      restore();
    }
  }
}

const readingMethods = ["text", "choice", "number", "duration", "size", "below", "withoutEffect"];

/** Reports each call of a reader's methods, until the returned function is called. */
function watch(kind: TableOptions["kind"], report: (method: string, args: unknown[]) => void): () => void {
  const methods = TableOptions.prototype as unknown as Record<string, (...args: unknown[]) => unknown>;
  const originals = readingMethods.filter((name) => name in methods).map((name) => [name, methods[name]!] as const);
  for (const [name, original] of originals)
    methods[name] = function (this: TableOptions, ...args) {
      // A connector also checks its format, whose options are listed separately.
      if (this.kind === kind) report(name, args);
      return original.apply(this, args);
    };
  return () => Object.assign(methods, Object.fromEntries(originals));
}
