// Names the system outside Kafka that a connector or a SQL table leads to. Of an address, only host and database are taken, never a login.
import type { SystemKind } from "../../contract/index.ts";
import type { OuterSystem } from "./user.ts";

const products: readonly (readonly [pattern: RegExp, kind: SystemKind, role: string])[] = [
  [/postgres/i, "database", "PostgreSQL"],
  [/mariadb/i, "database", "MariaDB"],
  [/mysql/i, "database", "MySQL"],
  [/sqlserver/i, "database", "SQL Server"],
  [/oracle/i, "database", "Oracle"],
  [/mongo/i, "database", "MongoDB"],
  [/sqlite/i, "database", "SQLite"],
  [/jdbc/i, "database", "database"],
  [/elasticsearch/i, "search", "Elasticsearch"],
  [/opensearch/i, "search", "OpenSearch"],
  [/s3/i, "file", "S3 bucket"],
  [/file/i, "file", "file"],
  [/http/i, "system", "HTTP endpoint"],
  [/mirror/i, "system", "Kafka cluster"],
];

function productOf(text: string): Pick<OuterSystem, "kind" | "role"> | null {
  const found = products.find(([pattern]) => pattern.test(text));
  return found === undefined ? null : { kind: found[1], role: found[2] };
}

/** Null for a connector whose class says nothing about its system. */
export function systemOfConnector(config: Readonly<Record<string, string>>): OuterSystem | null {
  const address = (config["connection.url"] ?? config["http.api.url"] ?? config.url ?? "").split(",", 1)[0]!;
  const driver = /^jdbc:\w+/.exec(address)?.[0] ?? "";
  const product = productOf(`${driver} ${config["connector.class"]?.split(".").at(-1)}`);
  if (product === null) return null;
  const plain = address.replace(/^jdbc:/, "");
  const url = URL.canParse(plain) && !plain.includes(";") ? new URL(plain) : null;
  const host = config["database.hostname"] ?? url?.hostname ?? "";
  const inUrl = driver === "" ? undefined : /^\/([\w.-]+)$/.exec(url?.pathname ?? "")?.[1];
  const place =
    config["database.dbname"] ?? inUrl ?? config["s3.bucket.name"] ?? config.file ?? config["source.cluster.alias"];
  const name = place?.split(/[/\\]/).at(-1) || host || product.role;
  return { ...product, id: `system ${product.role} ${host} ${place ?? ""}`, name };
}

/** `place`: tells tables of the same name apart. */
export const icebergTable = (place: string, name: string): OuterSystem => ({
  id: `iceberg ${place} ${name}`,
  kind: "table",
  role: "Iceberg table",
  name,
});

/** `job`: tables of the same name in two jobs may lead to different places. */
export function systemOfTable(job: string, connector: string, name: string): OuterSystem {
  if (connector === "iceberg") return icebergTable(job, name);
  const product = productOf(connector) ?? { kind: "system", role: `${connector} table` };
  return { ...product, id: `table ${job} ${name}`, name };
}
