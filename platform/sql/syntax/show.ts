// Parses SHOW and DESCRIBE.
import { SqlError } from "../errors.ts";
import { parseLikeFilter, parseObjectName, parsePartition, parseSimpleName, parseText } from "./parts.ts";
import type { Reader } from "./reader.ts";
import type { ClientNode, ListedObject, ShowNode } from "./statements.ts";

/** What SHOW can list, by the word after SHOW. `hasFrom`: FROM or IN can follow. `like`: with "like", only LIKE can follow; with "ilike", LIKE or ILIKE. */
const lists: Record<
  string,
  { readonly objects: ListedObject; readonly hasFrom?: boolean; readonly like?: "like" | "ilike" }
> = {
  CATALOGS: { objects: "catalogs", like: "ilike" },
  DATABASES: { objects: "databases", hasFrom: true, like: "ilike" },
  TABLES: { objects: "tables", hasFrom: true, like: "like" },
  VIEWS: { objects: "views", hasFrom: true, like: "like" },
  FUNCTIONS: { objects: "functions", hasFrom: true, like: "ilike" },
  PROCEDURES: { objects: "procedures", hasFrom: true, like: "ilike" },
  MODELS: { objects: "models", hasFrom: true, like: "like" },
  CONNECTIONS: { objects: "connections", hasFrom: true, like: "like" },
  MODULES: { objects: "modules" },
  JARS: { objects: "jars" },
  JOBS: { objects: "jobs" },
};

const starts = [...Object.keys(lists), "COLUMNS", "PARTITIONS", "CURRENT", "CREATE", "MATERIALIZED", "USER", "FULL"];

export function parseShow(reader: Reader): ShowNode {
  const word = reader.decide(2, () => {
    reader.expect("SHOW");
    return reader.expectOneOf(...starts);
  });
  switch (word) {
    case "COLUMNS": {
      reader.expectOneOf("FROM", "IN");
      return { kind: "showColumns", table: parseObjectName(reader), like: parseLikeFilter(reader, false) };
    }
    case "PARTITIONS": {
      const table = parseObjectName(reader);
      return { kind: "showPartitions", table, partition: reader.take("PARTITION") ? parsePartition(reader) : [] };
    }
    case "CURRENT":
      return {
        kind: "showCurrent",
        object: reader.expectOneOf("CATALOG", "DATABASE") === "CATALOG" ? "catalog" : "database",
      };
    case "CREATE":
      return parseShowCreate(reader);
    case "MATERIALIZED":
      reader.expect("TABLES");
      return parseList(reader, { ...lists.TABLES!, objects: "materialized tables" });
    case "USER":
      reader.expect("FUNCTIONS");
      return parseList(reader, { ...lists.FUNCTIONS!, objects: "user functions" });
    case "FULL":
      reader.expect("MODULES");
      return parseList(reader, { objects: "full modules" });
    default:
      return parseList(reader, lists[word]!);
  }
}

function parseList(reader: Reader, { objects, hasFrom, like }: (typeof lists)[string]): ShowNode {
  const isFrom = hasFrom === true && reader.isOneOf("FROM", "IN");
  if (isFrom) reader.next();
  const from = isFrom ? parseObjectName(reader) : null;
  return { kind: "show", objects, from, like: like === undefined ? null : parseLikeFilter(reader, like === "ilike") };
}

const created = { TABLE: "table", VIEW: "view", CATALOG: "catalog", MODEL: "model", CONNECTION: "connection" } as const;

function parseShowCreate(reader: Reader): ShowNode {
  if (reader.takeClause("MATERIALIZED", "TABLE"))
    return { kind: "showCreate", object: "materializedTable", name: parseObjectName(reader) };
  const word = reader.expectOneOf("TABLE", "VIEW", "CATALOG", "MODEL", "CONNECTION");
  return {
    kind: "showCreate",
    object: created[word],
    name: word === "CATALOG" ? parseSimpleName(reader) : parseObjectName(reader),
  };
}

const described = {
  CATALOG: "catalog",
  DATABASE: "database",
  FUNCTION: "function",
  MODEL: "model",
  CONNECTION: "connection",
} as const;

/** Reads DESCRIBE. Unless a word such as CATALOG or FUNCTION follows, it is about a table. */
export function parseDescribe(reader: Reader): ShowNode | ClientNode {
  reader.next();
  if (reader.take("JOB")) return { kind: "describeJob", job: parseText(reader) };
  const word = reader.token.key;
  if (reader.take("TABLE")) {
    const name = parseObjectName(reader);
    reader.later(new SqlError("validate", `Omit TABLE: DESCRIBE ${name.path.join(".")}`, name.at));
    return { kind: "describe", object: "table", name, isExtended: false };
  }
  const isObject = reader.isOneOf("CATALOG", "DATABASE", "FUNCTION", "MODEL", "CONNECTION");
  if (isObject) reader.next();
  const isExtended = reader.take("EXTENDED");
  const name = word === "CATALOG" ? parseSimpleName(reader) : parseObjectName(reader);
  if (word === "DATABASE")
    reader.later(new SqlError("validate", "Databases have no description. SHOW DATABASES lists them.", name.at));
  return { kind: "describe", object: isObject ? described[word as keyof typeof described] : "table", name, isExtended };
}
