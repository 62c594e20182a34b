// npm run check -- bench connect: compares this project's Connect worker with Apache Kafka's in Java. Both run the same
// connectors on the same broker, in turn. Sinks that Apache Kafka does not have are compared with a bare script. To add
// a measure, write a class that implements `ConnectMeasure` and add it to `measures`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { WorkerKind } from "../../compat/connect/workers.ts";
import { type Figure, judge, type Row } from "../measure.ts";
import { type SubjectName, startSubject } from "../subject.ts";
import { MariadbChanges, MysqlChanges, PostgresAvroChanges, PostgresChanges } from "./changes-measure.ts";
import { FileCopyMeasure } from "./file-copy-measure.ts";
import { LakeSinkMeasure } from "./lake-sink-measure.ts";
import { MirrorMeasure } from "./mirror-measure.ts";
import { MongodbChanges } from "./mongodb-measure.ts";
import { OutboxMeasure } from "./outbox-measure.ts";
import { QuietTablesMeasure } from "./quiet-tables-measure.ts";
import { SearchSinkMeasure } from "./search-sink-measure.ts";
import { TenConnectorsMeasure } from "./ten-connectors-measure.ts";
import { TopicSizeMeasure } from "./topic-size-measure.ts";

export interface ConnectMeasureOptions {
  readonly bootstrap: string;
  /** An empty folder for the files of the benchmarks. It is removed when they have ended. */
  readonly folder: string;
  readonly isQuick: boolean;
  /** The command line that starts further brokers. */
  readonly command: string | undefined;
}

export interface ConnectMeasure extends AsyncDisposable {
  readonly title: string;
  /** Whether Java's worker cannot run the measure, because Apache Kafka has no such connector or converter. */
  readonly isOurs?: boolean;
  readonly figures: readonly Figure[];
  /** Runs one round with a worker of this kind. Returns a value for each figure, in order. */
  run(kind: WorkerKind): Promise<number[]>;
}

type Measures = readonly (new (options: ConnectMeasureOptions) => ConnectMeasure)[];

/** The measures by their names on the command line. */
const measures = {
  connect: [FileCopyMeasure, MirrorMeasure, SearchSinkMeasure, LakeSinkMeasure, TenConnectorsMeasure],
  cdc: [PostgresChanges, MariadbChanges, MysqlChanges, PostgresAvroChanges, QuietTablesMeasure, TopicSizeMeasure],
  "cdc-topics": [TopicSizeMeasure],
  "cdc-postgresql": [PostgresChanges],
  "cdc-mariadb": [MariadbChanges],
  "cdc-mysql": [MysqlChanges],
  "cdc-avro": [PostgresAvroChanges],
  "cdc-outbox": [OutboxMeasure],
  "cdc-tables": [QuietTablesMeasure],
  "cdc-mongodb": [MongodbChanges],
} satisfies Record<string, Measures>;
export const connectMeasureNames = Object.keys(measures) as readonly (keyof typeof measures)[];

export interface ConnectRowsOptions {
  readonly name: keyof typeof measures;
  readonly isAgainstJava: boolean;
  readonly rounds: number;
  readonly isQuick: boolean;
  /** The command line that starts the broker. */
  readonly command: string | undefined;
}

export async function connectRows({
  command,
  isAgainstJava,
  isQuick,
  name,
  rounds,
}: ConnectRowsOptions): Promise<Row[]> {
  const kinds: readonly WorkerKind[] = isAgainstJava ? ["blumfeld", "java"] : ["blumfeld"];
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-connect-"));
  const broker = await startSubject("blumfeld", { command });
  try {
    const rows: Row[] = [];
    for (const Measure of measures[name] as Measures) {
      await using measure = new Measure({ bootstrap: broker.broker.bootstrap, folder, isQuick, command });
      const able = kinds.filter((kind) => kind === "blumfeld" || measure.isOurs !== true);
      rows.push(...(await rowsOf(name, measure, able, rounds)));
    }
    return rows;
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Measures each kind of Connect worker `rounds` times: this project's, and Apache Kafka's in Java if it was asked for. If a worker fails, its figures stay
 * empty and the rows say why.
 */
async function rowsOf(
  name: string,
  measure: ConnectMeasure,
  kinds: readonly WorkerKind[],
  rounds: number,
): Promise<Row[]> {
  const results = new Map<WorkerKind, number[][]>(kinds.map((kind) => [kind, []]));
  const failures: string[] = [];
  for (let round = 0; round < rounds; round++)
    for (const [kind, values] of results) {
      process.stderr.write(`${name}, ${measure.title}: ${kind}, round ${round + 1} of ${rounds}\n`);
      try {
        values.push(await measure.run(kind));
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        process.stderr.write(`${kind}: ${why}\n`);
        failures.push(`${kind}: ${why.split("\n")[0]}`);
        results.delete(kind);
      }
    }
  return measure.figures.map((figure, index) => {
    const samples = new Map<SubjectName, number[]>();
    for (const [kind, values] of results)
      samples.set(
        kind === "java" ? "kafka" : kind,
        values.map((each) => each[index]!),
      );
    const row = judge(name, figure, samples);
    return failures.length === 0 ? row : { ...row, missing: failures.join("; ") };
  });
}
