// Takes something of each kind out of the product, which the comparison with the releases must notice.
import { fileURLToPath } from "node:url";
import { commandTable } from "@blumfeld/cli/command-table.ts";
import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import { builtInPlugins } from "@blumfeld/connect/plugins/index.ts";
import { connectors } from "@blumfeld/connectors";
import type { Service } from "@blumfeld/service";
import { csvFormat } from "@blumfeld/sql/formats/csv/csv-format.ts";
import { functions } from "@blumfeld/sql/functions/index.ts";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { brokenPromises, promisedLines } from "./releases.ts";
import { linesWithoutExports } from "./surface.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const promised = promisedLines().get("90a4e0ac.txt")!;
/** That release has no ksqlDB. */
const releasedServices = serviceTable.filter(({ name }) => !["ksql", "balancer", "catalog"].includes(name));
const undo: (() => void)[] = [];
let offered: string[];

beforeAll(async () => {
  offered = await linesWithoutExports(root);
});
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

test.each([
  "command topic create --partitions <count>",
  "export @blumfeld/sql/functions sql.",
  "export @blumfeld/streams KGroupedStream.count:",
  "environment BLUM_REGISTRY_TOKEN",
  "setting `log.dirs`",
  "metric `blumfeld_cdc_slot_lag_bytes`",
  ...releasedServices.flatMap(({ name }) =>
    ["setting", "route", "metric", "environment", "port"].map((kind) => `service ${name} ${kind} `),
  ),
  ...["source", "sink", "transformation", "predicate", "converter"].map((kind) => `plugin ${kind} `),
  "sql function JSON_VALUE",
  "sql connector kafka metadata offset",
  "sql connector jdbc option table-name",
  "sql format debezium-json option schema-include default false",
  "sql setting restart-strategy.fixed-delay.attempts default 1",
  "sql setting pipeline.name",
])("the release has a line `%s…`, whose loss is reported", (start) => {
  const line = promised.find((each) => each.startsWith(start));
  const rest = promised.filter((each) => each !== line);
  expect(brokenPromises(rest, new Map([["release", promised]]))).toEqual([`release: ${line}`]);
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
