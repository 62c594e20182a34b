// Gives the rows of a trial to the stream processors: Streams, SQL and ksqlDB.
import { string } from "@blumfeld/client";
import { startKsql } from "@blumfeld/ksql";
import { KsqlClient } from "@blumfeld/ksql/client";
import { withEngine } from "@blumfeld/sql/connectors/test-support/with-engine.ts";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";
import { expect } from "vitest";
import { committedOffset, type Outcome, patiently, type Trial, writeInput } from "./trial.ts";

const text = { key: string(), value: string() };
const guaranteeOf = ({ isExactlyOnce }: Trial) => (isExactlyOnce ? "exactly_once_v2" : "at_least_once");

export async function streams(trial: Trial): Promise<Outcome> {
  const { bootstrapServers, folder, input, isSkipping, logger, output, rows } = trial;
  await writeInput(trial);
  const builder = new StreamsBuilder();
  const partitioner = (_topic: string, key: string | null) => rows.find((row) => row.key === key)?.partition ?? 0;
  builder.stream(input, text).to(output, { ...text, partitioner });
  await using app = new KafkaStreams(builder.build(), {
    bootstrapServers,
    applicationId: input,
    stateDirectory: folder,
    commitIntervalMs: 20,
    processingGuarantee: guaranteeOf(trial),
    logger,
    ...(isSkipping && { productionErrorHandler: () => "continue" as const }),
  });
  await app.start();
  const isOver = async () => app.state === "error" || (await committedOffset(trial, input)) === rows.length;
  await expect.poll(isOver, patiently).toBe(true);
  const failure = app.failure === null ? null : String(app.failure);
  const count = app.droppedRecords().reduce((sum, each) => sum + each.count, 0);
  await app.close();
  return { failure, isPassed: (await committedOffset(trial, input)) > 1, count };
}

export async function sql(trial: Trial, guarantee = "at-least-once"): Promise<Outcome> {
  const { bootstrapServers, input, isExactlyOnce, output, rows } = trial;
  const values = rows.map(({ key, timestamp, value }) => {
    const keyText = key === null ? "CAST(NULL AS STRING)" : `'${key}'`;
    const valueText = value.startsWith("x") ? `REPEAT('x', ${value.length})` : `CAST('${value}' AS STRING)`;
    return `(${keyText}, ${valueText}, TO_TIMESTAMP_LTZ(${timestamp ?? Date.now()}, 3))`;
  });
  const table = `CREATE TABLE results (k STRING, v STRING, at_time TIMESTAMP_LTZ(3) METADATA FROM 'timestamp') WITH (
    'connector' = 'kafka', 'topic' = '${output}', 'properties.bootstrap.servers' = '${bootstrapServers}',
    'key.format' = 'raw', 'key.fields' = 'k', 'value.format' = 'raw', 'value.fields-include' = 'EXCEPT_KEY',
    'sink.delivery-guarantee' = '${isExactlyOnce ? "exactly-once" : guarantee}',
    'sink.transactional-id-prefix' = '${input}')`;
  const failure = await withEngine(async ({ run }) => {
    await run(table, `INSERT INTO results VALUES ${values.join(", ")}`);
  }).then(() => null, String);
  return { failure, isPassed: failure === null, count: 0 };
}

function serveKsql(trial: Trial) {
  const properties = {
    "ksql.service.id": `${trial.input}_`,
    "ksql.streams.state.dir": trial.folder,
    "ksql.streams.commit.interval.ms": 20,
    "ksql.streams.auto.offset.reset": "earliest",
    "ksql.streams.processing.guarantee": guaranteeOf(trial),
    ...(trial.isFailing && { "ksql.fail.on.production.error": "true" }),
    "ksql.server.command.response.timeout.ms": patiently.timeout,
  };
  return startKsql({ bootstrapServers: trial.bootstrapServers, port: 0, properties, logger: trial.logger });
}

const streamOn = (name: string, topic: string) =>
  `CREATE STREAM ${name} (k STRING KEY, v STRING) WITH (KAFKA_TOPIC='${topic}', FORMAT='KAFKA');`;

export async function ksqlQuery(trial: Trial): Promise<Outcome> {
  await writeInput(trial);
  await using server = await serveKsql(trial);
  const client = new KsqlClient({ url: server.url });
  await client.execute(`${streamOn("given", trial.input)} ${streamOn("results", trial.output)}
    INSERT INTO results WITH (QUERY_ID='COPY') SELECT * FROM given;`);
  const groupId = `_confluent-ksql-${trial.input}_query_COPY`;
  const failure = async () =>
    /"errorMessage":"(.*?)","type"/.exec(JSON.stringify(await client.execute("EXPLAIN COPY;")))?.[1] ?? null;
  const isPassed = async () => (await committedOffset(trial, groupId)) > 1;
  await expect.poll(async () => (await failure()) !== null || (await isPassed()), patiently).toBe(true);
  // The broker cannot confirm the group's name, because it deletes the empty group of a query that has failed.
  expect((await client.entity("queryDescription", "EXPLAIN COPY;")).queryDescription.consumerGroupId).toBe(groupId);
  const { queries } = await client.entity("queries", "SHOW QUERIES;");
  const { count = 0, example } = queries[0]?.skipped?.find(({ reason }) => reason === "unwritable") ?? {};
  return { failure: await failure(), isPassed: await isPassed(), count, shownReason: example };
}

export async function ksqlInsert(trial: Trial): Promise<Outcome> {
  await using server = await serveKsql(trial);
  const client = new KsqlClient({ url: server.url });
  const inserts = trial.rows.map(({ key, timestamp, value }) => {
    const values = [timestamp ?? Date.now(), key === null ? "NULL" : `'${key}'`];
    const valueText = value.startsWith("x") ? `LPAD('x', ${value.length}, 'x')` : `'${value}'`;
    return `INSERT INTO results (ROWTIME, k, v) VALUES (${values.join(", ")}, ${valueText});`;
  });
  const failure = await client
    .execute(`${streamOn("results", trial.output)} ${inserts.join(" ")}`)
    .then(() => null, String);
  return { failure, isPassed: failure === null, count: 0 };
}
