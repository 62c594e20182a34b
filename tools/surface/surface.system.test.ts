// Takes something of each kind out of the product, which the comparison with the releases must notice.
import { fileURLToPath } from "node:url";
import { commandTable } from "@blumfeld/cli/command-table.ts";
import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { builtInPlugins } from "@blumfeld/connect/plugins/index.ts";
import { connectors } from "@blumfeld/connectors";
import { sourceOptions } from "@blumfeld/ksql/engine/options.ts";
import { formatNames } from "@blumfeld/ksql/formats/index.ts";
import { builtInFunctions } from "@blumfeld/ksql/functions/index.ts";
import { builtInRoles } from "@blumfeld/operations/access/role";
import type { Service } from "@blumfeld/service";
import { csvFormat } from "@blumfeld/sql/formats/csv/csv-format.ts";
import { functions } from "@blumfeld/sql/functions/index.ts";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { brokenPromises, promisedLines } from "./releases.ts";
import { linesWithoutExports } from "./surface.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const promised = promisedLines();
const servicesOfFormat3 = ["ksql", "balancer", "catalog"];
const servicesOfFormat2 = serviceTable.map(({ name }) => name).filter((name) => !servicesOfFormat3.includes(name));
const undo: (() => void)[] = [];
let offered: string[];

beforeAll(async () => {
  // The surface has the defaults that users get.
  vi.stubEnv("BLUMFELD_HOUSEKEEPING_MS", "");
  offered = await linesWithoutExports(root);
});
afterAll(() => void vi.unstubAllEnvs());
afterEach(() => {
  for (const each of undo.splice(0)) each();
  vi.restoreAllMocks();
});

function takeOut<Row>(table: readonly Row[], isMeant: (row: Row) => boolean): void {
  const rows = table as Row[];
  const at = rows.findIndex(isMeant);
  expect(at).not.toBe(-1);
  const taken = rows.splice(at, 1);
  undo.push(() => rows.splice(at, 0, ...taken));
}

function change<Value extends object>(object: Value, changes: Partial<Value>): void {
  const before = { ...object };
  Object.assign(object, changes);
  undo.push(() => Object.assign(object, before));
}

const serviceStarts = (names: readonly string[]): string[] =>
  names.flatMap((name) =>
    ["setting", "route", "metric", "environment", "port"].map((kind) => `service ${name} ${kind} `),
  );

const startsOfFormat2 = [
  "command topic create --partitions <count>",
  "export @blumfeld/sql/functions sql.",
  "export @blumfeld/streams KGroupedStream.count:",
  "environment BLUM_REGISTRY_TOKEN",
  "setting `log.dirs`",
  "metric `blumfeld_cdc_slot_lag_bytes`",
  ...serviceStarts(servicesOfFormat2),
  ...["source", "sink", "transformation", "predicate", "converter"].map((kind) => `plugin ${kind} `),
  "sql function JSON_VALUE",
  "sql connector kafka metadata offset",
  "sql connector jdbc option table-name",
  "sql format debezium-json option schema-include default false",
  "sql setting restart-strategy.fixed-delay.attempts default 1",
  "sql setting pipeline.name",
];
const startsOfFormat3 = [
  ...startsOfFormat2,
  ...serviceStarts(servicesOfFormat3),
  ...servicesOfFormat3.flatMap((name) => [`command ${name} start`, `export @blumfeld/${name} `]),
  "command start --cores",
  "command cluster drain",
  "command lake add",
  "setting `blumfeld.replication.via`",
  "service ksql route POST /query-stream",
  "service ksql route WebSocket /ws/query",
  "service ksql setting ksql.query.pull.table.scan.enabled",
  "service balancer setting moves.max",
  "service catalog route POST /v1/tables/rename",
  "plugin sink IcebergSink option iceberg.tables.upsert-mode-enabled",
  "sql connector iceberg option ",
  "ksql function LATEST_BY_OFFSET(",
  "ksql format PROTOBUF_NOSR",
  "ksql source option WINDOW_TYPE",
  "ksql sink option KAFKA_TOPIC",
  "role operator alter job:",
  "permission write table",
  "script bench",
];
const startsOfFormat4 = [
  ...["backup", "restore", "standby", "notice", "team", "secret", "ksql rebuild"].map((name) => `command ${name}`),
  "script check",
];
const startsOfFormat5 = [
  ...["topic repartition", "topic replay", "verify", "resync"].map((name) => `command ${name}`),
  "export @blumfeld/client Outbox.ready:",
  "service sql setting sql-gateway.group.id",
];

test.each([
  ...startsOfFormat2.map((start) => ["90a4e0ac", start]),
  ...startsOfFormat3.map((start) => ["d10b260e", start]),
  ...startsOfFormat4.map((start) => ["8dd1ecf7f", start]),
  ...startsOfFormat5.map((start) => ["684ed252c", start]),
])("the release %s has a line `%s…`, whose loss is reported", (release, start) => {
  const lines = promised.get(`${release}.txt`)!;
  const line = lines.find((each) => each.startsWith(start));
  const rest = lines.filter((each) => each !== line);
  expect(brokenPromises(rest, new Map([["release", lines]]))).toEqual([`release: ${line}`]);
});

test("what is taken out of the product's tables and servers is missing in the list", async () => {
  const row = serviceTable.find(({ name }) => name === "mqtt")!;
  const mqtt = await row.load();
  const { "blumfeld.topic.rules": rules, ...others } = mqtt.settings;
  const settings = { ...others, "blumfeld.topic.rules": { ...rules!, defaultText: "a=b" } };
  const withoutMetric: Service["start"] = (context) => {
    vi.spyOn(context.meter, "gauge").mockImplementation(() => {});
    return mqtt.start(context);
  };
  change(row, { load: async () => ({ ...mqtt, settings, environmentPrefix: "OTHER_", start: withoutMetric }) });
  const registryRow = serviceTable.find(({ name }) => name === "registry")!;
  const registry = await registryRow.load();
  const withoutRoute: Service["start"] = ({ http, ...context }) =>
    registry.start({
      ...context,
      http: { ...http, route: (method, path, ...rest) => path === "/subjects" || http.route(method, path, ...rest) },
    });
  change(registryRow, { load: async () => ({ ...registry, start: withoutRoute }) });
  takeOut(commandTable, ({ name }) => name === "fsck");
  takeOut(connectors, ({ name }) => name === "FileStreamSink");
  change(builtInPlugins.find(({ name }) => name.startsWith("MaskField"))!, { settings: {} });
  takeOut(functions, ({ names }) => names.includes("JSON_VALUE"));
  change(csvFormat, { check() {} });

  const broken = brokenPromises(await linesWithoutExports(root), new Map([["before", offered]]));
  for (const lost of [
    /service mqtt setting blumfeld\.topic\.rules \| list \| ""/,
    /service mqtt environment /,
    /service mqtt metric blumfeld_mqtt_/,
    /service registry route GET \/subjects$/,
    /command fsck/,
    /plugin sink FileStreamSink class org\.apache\.kafka\.connect\.file\.FileStreamSinkConnector/,
    /plugin transformation MaskField\S* option fields/,
    /sql function JSON_VALUE/,
    /sql format csv option field-delimiter/,
  ])
    expect(broken).toContainEqual(expect.stringMatching(lost));
  expect(broken.filter((line) => !/mqtt|subjects$|fsck|FileStreamSink|MaskField|JSON_VALUE|csv/.test(line))).toEqual(
    [],
  );
});

test("what is taken out of ksqlDB, the balancer, the catalog and the roles breaks a promise of d10b260e", async () => {
  const rowOf = (name: string) => serviceTable.find((row) => row.name === name)!;
  for (const [name, lostPath] of Object.entries({ ksql: "/close-query", catalog: "/v1/tables/rename" })) {
    const service = await rowOf(name).load();
    const start: Service["start"] = ({ http, ...context }) =>
      service.start({
        ...context,
        http: { ...http, route: (method, path, ...rest) => path === lostPath || http.route(method, path, ...rest) },
      });
    change(rowOf(name), { load: async () => ({ ...service, start }) });
  }
  const balancer = await rowOf("balancer").load();
  const settings = { ...balancer.settings, "moves.max": { ...balancer.settings["moves.max"]!, defaultText: "5" } };
  change(rowOf("balancer"), { load: async () => ({ ...balancer, settings }) });
  takeOut(builtInFunctions.definitions, ({ name }) => name === "UCASE");
  takeOut(formatNames, (name) => name === "DELIMITED");
  takeOut(sourceOptions, (name) => name === "WINDOW_SIZE");
  takeOut(builtInRoles.find(({ name }) => name === "viewer")!.parts, ({ resourceType }) => resourceType === "job");

  const withoutExports = promised.get("d10b260e.txt")!.filter((line) => !line.startsWith("export "));
  expect(brokenPromises(await linesWithoutExports(root), new Map([["d10b260e", withoutExports]]))).toEqual([
    "d10b260e: ksql format DELIMITED",
    "d10b260e: ksql function UCASE(STRING) | scalar | STRING",
    "d10b260e: ksql source option WINDOW_SIZE",
    "d10b260e: role viewer describe job:SCOPE",
    'd10b260e: service balancer setting moves.max | int | "4"',
    "d10b260e: service catalog route POST /v1/tables/rename",
    "d10b260e: service ksql route POST /close-query",
  ]);
});
