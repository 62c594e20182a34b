// Who may run which of ksqlDB's statements.
import { type Actor, secrets, who } from "../actors.ts";
import type { Row } from "../table.ts";
import type { World } from "../world.ts";
import { connectorName, restoreConnector, sinkOf } from "./connect.ts";
import { mustRun, on, type Scene, startQuery } from "./ksql-scene.ts";

/** A function is called for each attempt. */
export type StatementRow = readonly [text: string | (() => string), may: readonly Actor[], more?: Omit<Row, "may">];

const { administrators, members, none, operators, owners, readers, users, writers } = who;
const record = { shows: secrets.record.text };
const field = { shows: secrets.field.text.toUpperCase() };
/** As if there were no such thing. */
const unknown = { no: 400 };

export function readingRows({ copyId, schemaId, totalsId }: Scene): StatementRow[] {
  const lists = ["STREAMS", "TABLES", "QUERIES", "TOPICS", "ALL TOPICS"].flatMap((each) => [each, `${each} EXTENDED`]);
  const others = ["TYPES", "FUNCTIONS", "PROPERTIES", "VARIABLES", "CONNECTORS", "CONNECTOR PLUGINS"];
  const ofServer = ["ksql.schema.registry.url", "ksql.connect.url", "bootstrap.servers", "sasl.jaas.config"];
  const ofQueries = ["ksql.logging.processing.rows.include", "ksql.streams.state.dir", "application.id", "group.id"];
  return [
    ...[...lists, ...others].map((listed): StatementRow => [`SHOW ${listed}`, users]),
    ["DESCRIBE STREAMS EXTENDED; DESCRIBE TABLES EXTENDED; DESCRIBE FUNCTION abs", users],
    ["DESCRIBE payroll", members, field],
    ["DESCRIBE payroll_totals EXTENDED", members, { shows: totalsId }],
    ["DESCRIBE payroll_shift_copy EXTENDED", [...members, "operator"], { shows: "unreadable" }],
    [`EXPLAIN ${totalsId}`, members, unknown],
    [`EXPLAIN ${copyId}`, [...members, "operator"], { ...unknown, shows: "unreadable" }],
    ["EXPLAIN SELECT * FROM payroll EMIT CHANGES", members, field],
    [`EXPLAIN CREATE STREAM try ${on("payroll-ledger")} AS SELECT * FROM payroll`, members, field],
    // Errors may suggest names and columns.
    ["DESCRIBE payrol", users, { yes: 400 }],
    ["SELECT * FROM payrol", users, { yes: 400 }],
    ["SELECT the_marked FROM payroll", members, { yes: 400 }],
    ["INSERT INTO payroll (the_marked) VALUES (1)", members, { yes: 400 }],
    ["SELECT * FROM payroll", readers, record],
    ["SELECT * FROM payroll_totals", readers, record],
    [`SELECT n FROM payroll_totals WHERE note = '${secrets.record.text}'`, readers, { shows: "[1]" }],
    ["SELECT * FROM payroll EMIT CHANGES LIMIT 1", readers, record],
    ["PRINT 'payroll' FROM BEGINNING LIMIT 1", readers, record],
    ["SELECT * FROM ksql_processing_log EMIT CHANGES LIMIT 1", ["operator", "administrator"], { shows: copyId }],
    ["PRINT '_confluent-ksql-default__blumfeld_commands' FROM BEGINNING LIMIT 1", administrators],
    ["ASSERT TOPIC 'payroll'", members],
    ["ASSERT SCHEMA SUBJECT 'payroll-avro-value'", members],
    [`DESCRIBE CONNECTOR \`${connectorName}\``, operators],
    [
      `CREATE STREAM try ${on("other", `AVRO', VALUE_SCHEMA_ID = '${schemaId}`)}; DESCRIBE none`,
      administrators,
      { yes: 400 },
    ],
    ...[...ofServer, ...ofQueries].map((name): StatementRow => [`SET '${name}' = 'true'`, none, { no: 400 }]),
  ];
}

export function changingRows(world: World, { copyId, totalsId }: Scene): StatementRow[] {
  const after = (actor: Actor, text: string) => ({ undo: () => mustRun(world, actor, text) });
  const dropTry = after("administrator", "DROP STREAM try");
  const declareAvro = `CREATE STREAM payroll_avro (${secrets.field.text} INT) ${on("payroll-avro", "AVRO")}`;
  const declareLedger = `CREATE TABLE payroll_ledger (id STRING PRIMARY KEY, note STRING) ${on("payroll-ledger")}`;
  const connector = (name: string, config: object) =>
    `CREATE SINK CONNECTOR \`${name}\` WITH (${Object.entries(config).map((pair) => `'${pair.join("' = '")}'`)})`;
  const restoreAvro = async () => {
    await world.cluster.admin.createTopic({ name: "payroll-avro", partitions: 1 });
    await mustRun(world, "owner", declareAvro);
  };
  return [
    [`CREATE STREAM try (note STRING) ${on("payroll")}`, members, dropTry],
    [`CREATE STREAM try ${on("payroll-avro", "AVRO")}`, members, dropTry],
    // It registers a schema.
    [
      `CREATE STREAM try (note STRING) ${on("payroll-shift-copy", "AVRO")}`,
      writers,
      {
        async undo() {
          await dropTry.undo();
          await world.must("administrator", "registry", "DELETE /subjects/payroll-shift-copy-value");
        },
      },
    ],
    [
      "CREATE STREAM try (note STRING) WITH (KAFKA_TOPIC = 'payroll-made', FORMAT = 'JSON', PARTITIONS = 1)",
      administrators,
      after("administrator", "DROP STREAM try DELETE TOPIC"),
    ],
    ["INSERT INTO payroll_ledger VALUES ('a', 'new')", writers],
    ["INSERT INTO payroll_avro VALUES (1)", writers],
    ["DELETE FROM payroll_ledger WHERE id = 'a'", writers],
    ["INSERT INTO ksql_processing_log (level) VALUES ('INFO')", ["operator", "administrator"], { yes: 400 }],
    [declareLedger.replace("CREATE", "CREATE OR REPLACE"), owners],
    [
      "ALTER TABLE payroll_ledger ADD COLUMN more INT",
      owners,
      after("owner", `DROP TABLE payroll_ledger; ${declareLedger}`),
    ],
    ["DROP TABLE payroll_ledger", owners, after("owner", declareLedger)],
    ["DROP STREAM payroll_avro DELETE TOPIC", administrators, { undo: restoreAvro }],
    ["ALTER STREAM ksql_processing_log ADD COLUMN more INT; DESCRIBE none", administrators, { yes: 400 }],
    ["CREATE TYPE try AS INT", users, after("administrator", "DROP TYPE try")],
    ["DROP TYPE amount", owners, after("owner", "CREATE TYPE amount AS DECIMAL(9, 2)")],
    ...["PAUSE", "RESUME"].flatMap((verb): StatementRow[] => [
      [`${verb} ${copyId}`, operators],
      [`${verb} ${totalsId}`, owners],
      [`${verb} ALL`, administrators],
    ]),
    ["TERMINATE ALL; DESCRIBE none", administrators, { yes: 400 }],
    ["ALTER SYSTEM 'ksql.query.pull.table.scan.enabled' = 'true'", administrators],
    [connector("payroll-try", sinkOf(world)), owners, after("administrator", "DROP CONNECTOR `payroll-try`")],
    [`DROP CONNECTOR \`${connectorName}\``, owners, { undo: () => restoreConnector(world) }],
  ];
}

/** The console passes statements on, so one of each kind is enough. */
export function consoleRows(world: World, { copyId }: Scene): StatementRow[] {
  return [
    ["SHOW TABLES; SHOW QUERIES EXTENDED; SHOW PROPERTIES", users],
    ["DESCRIBE payroll", members, field],
    ["SELECT * FROM payroll_totals", readers, record],
    ["SELECT * FROM payroll EMIT CHANGES LIMIT 1", readers, record],
    ["PRINT 'payroll' FROM BEGINNING LIMIT 1", readers, record],
    ["DELETE FROM payroll_ledger WHERE id = 'a'", writers],
    ["DROP TYPE amount", owners, { undo: () => mustRun(world, "owner", "CREATE TYPE amount AS DECIMAL(9, 2)") }],
    [`RESUME ${copyId}`, operators],
    ["ALTER SYSTEM 'ksql.query.pull.table.scan.enabled' = 'true'", administrators],
  ];
}

/** Each of these starts Streams applications, so they are tried in one way only. */
export function costlyRows(world: World, scene: Scene): StatementRow[] {
  const asAdministrator = (text: string) => ({ undo: () => mustRun(world, "administrator", text) });
  const dropTry = asAdministrator("DROP STREAM try");
  const restoreCopy = async () => {
    scene.copyId = await startQuery(world, "owner", `DROP STREAM payroll_shift_copy; CREATE ${scene.copy}`);
  };
  return [
    [`CREATE STREAM try ${on("payroll-ledger")} AS SELECT note FROM payroll`, owners, dropTry],
    // Nobody else may both read the source and write to the sink.
    [`CREATE STREAM try ${on("other")} AS SELECT note FROM payroll; DESCRIBE none`, administrators, { yes: 400 }],
    // Nobody else has the names that the query needs.
    [
      `CREATE STREAM mine ${on("payroll-ledger")} AS SELECT note FROM payroll; DESCRIBE none`,
      administrators,
      { yes: 400 },
    ],
    [
      "INSERT INTO payroll_notes WITH (QUERY_ID = 'try') SELECT note FROM payroll",
      owners,
      asAdministrator("TERMINATE try"),
    ],
    [
      `CREATE SOURCE TABLE try (id STRING PRIMARY KEY, note STRING) ${on("payroll-ledger")}`,
      readers,
      asAdministrator("DROP TABLE try"),
    ],
    ["SELECT note, COUNT(*) FROM payroll GROUP BY note EMIT CHANGES LIMIT 1", owners, record],
    [() => `TERMINATE ${scene.copyId}`, operators, { undo: restoreCopy }],
    [`CREATE OR REPLACE ${scene.copy} WHERE worked > 0`, owners],
  ];
}
