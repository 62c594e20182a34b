// Starts DuckDB and pyiceberg, and for the long tests Spark and ClickHouse, as judges of Iceberg tables.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { LakeServer } from "../connect/lake.ts";
import { compatDir } from "../runner/cache.ts";
import { fetchJava17 } from "../runner/java.ts";
import { fetchArtifacts } from "../runner/kafka.ts";
import { environmentFor } from "../runner/python.ts";

export const icebergVersion = "1.12.0";
export type Reader = "duckdb" | "pyiceberg" | "spark" | "clickhouse";
type Store = Readonly<Record<string, string>>;

/** Iceberg has no runtime for a later Spark. This one does not support Java 25. */
const engines = ["pyspark==4.1.4", "chdb==4.6.0"];

/** Returns the path of a Python that has the readers. */
export async function fetchTableReaders(hasEngines = false): Promise<string> {
  const name = hasEngines ? "iceberg-engines" : "iceberg-readers";
  const requirements = join(compatDir, "lake", "requirements.txt");
  return join(await environmentFor(name, requirements, hasEngines ? engines : []), "python");
}

export const fetchSparkJars = (): Promise<string> =>
  fetchArtifacts(
    "iceberg-spark",
    ["spark-runtime-4.1_2.13", "aws-bundle"].map((name) => `org.apache.iceberg:iceberg-${name}:${icebergVersion}`),
  );

/** The properties with which Iceberg's clients reach the test's S3 server. */
export const storeOf = ({ settings }: LakeServer): Store => ({
  "s3.endpoint": settings["store.url"]!,
  "s3.access-key-id": settings["aws.access.key.id"]!,
  "s3.secret-access-key": settings["aws.secret.access.key"]!,
  "s3.path-style-access": "true",
  "client.region": "us-east-1",
});

export type Readers = Awaited<ReturnType<typeof startReaders>>;

/** DuckDB and Spark know the catalog as `blum`. */
export async function startReaders(url: string, store: Store = {}, hasEngines = false) {
  const jars = hasEngines ? join(await fetchSparkJars(), "*") : "";
  const env = {
    ...process.env,
    TZ: "UTC",
    ICEBERG_JARS: jars,
    ...(hasEngines && { JAVA_HOME: join(await fetchJava17(), "..", "lib", "jvm") }),
    SPARK_LOCAL_IP: "127.0.0.1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const child = spawn(
    await fetchTableReaders(hasEngines),
    [join(compatDir, "lake", "readers.py"), url, JSON.stringify(store)],
    { env, cwd: tmpdir() },
  );
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ended = once(child, "exit");
  let log = "";
  child.stderr.on("data", (text) => {
    log = `${log}${text}`.slice(-3000);
  });
  const exchange = async (request: unknown[]): Promise<unknown[][]> => {
    child.stdin.write(`${JSON.stringify(request)}\n`);
    for (let line = await lines.next(); !line.done; line = await lines.next()) {
      if (!line.value.startsWith("answer ")) continue;
      const { error, result } = JSON.parse(line.value.slice(7));
      if (error !== undefined) throw new Error(error);
      return result;
    }
    throw new Error(`the readers have ended: ${log}`);
  };
  // Answers do not name their requests, so callers take turns.
  let turn: Promise<unknown> = Promise.resolve();
  const call = (...request: unknown[]): Promise<unknown[][]> => {
    const answer = turn.then(() => exchange(request));
    turn = Promise.allSettled([answer]);
    return answer;
  };
  const sql = (text: string) => call("sql", text);
  const { "s3.access-key-id": key, "s3.endpoint": endpoint, "s3.secret-access-key": secret } = store;
  if (endpoint)
    await sql(
      `CREATE SECRET (TYPE s3, KEY_ID '${key}', SECRET '${secret}', REGION 'us-east-1', ENDPOINT '${new URL(endpoint).host}', URL_STYLE 'path', USE_SSL false)`,
    );
  await sql(
    `ATTACH '' AS blum (TYPE iceberg, ENDPOINT '${url}', AUTHORIZATION_TYPE 'none', ACCESS_DELEGATION_MODE 'none')`,
  );
  return {
    sql,
    sparkSql: (text: string) => call("spark_sql", text),
    missed: (reader: Reader, table: string, columns: readonly string[]) => call("missed", reader, table, columns),
    /** Some of the rows that only the reader finds, or that only DuckDB's table `expected` has. */
    async differences(reader: Reader, table: string) {
      await call("read", reader, table);
      const only = (one: string, other: string) =>
        `(SELECT '${one}', left(rest::VARCHAR, 900) FROM (FROM ${one} EXCEPT ALL FROM ${other}) rest LIMIT 3)`;
      return sql(`${only("found", "expected")} UNION ALL ${only("expected", "found")}`);
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await ended;
    },
  };
}
