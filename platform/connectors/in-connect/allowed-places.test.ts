// Tests which files and hosts connectors may use. Nothing is connected to.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PluginTable } from "@blumfeld/connect/plugins/index.ts";
import { AllowedPlaces } from "@blumfeld/connect/settings/allowed-places.ts";
import { validateConfig } from "@blumfeld/connect/validation/validate-config.ts";
import { isWine } from "@blumfeld/testing/support/wine.ts";
import { afterAll, expect, test } from "vitest";
import { connectors } from "../index.ts";

const folder = mkdtempSync(join(tmpdir(), "places-"));
afterAll(() => rmSync(folder, { recursive: true }));
const data = join(folder, "data");
const secret = join(folder, "secret");
mkdirSync(data);
mkdirSync(secret);
writeFileSync(join(secret, "key"), "");
// On Windows, only this kind of link needs no administrator.
if (!isWine) symlinkSync(secret, join(data, "link"), "junction");

const plugins = new PluginTable(connectors);
/** The names of the settings that are refused when a connector with this configuration is created. */
async function refused(worker: Record<string, string>, config: Record<string, string>): Promise<string[]> {
  const { configs } = await validateConfig(plugins, worker, { name: "c", topics: "t", topic: "t", ...config });
  const complaints = configs.filter(({ value }) => value.errors.some((error) => error.includes("blumfeld.connector.")));
  return complaints.map(({ definition }) => definition.name);
}

test.for<[string, string[]]>([
  ["data/new/file.txt", []],
  ["data/../secret/key", ["file"]],
  ["data/link/key", ["file"]],
  ["data-2/file", ["file"]],
])("with a list of folders, a file connector may use %s: refused %j", async ([path, expected], { skip }) => {
  skip(isWine && path.includes("link"));
  const worker = { "blumfeld.connector.folders": `${join(folder, "other")},${data}` };
  for (const kind of ["FileStreamSource", "FileStreamSink"])
    expect(await refused(worker, { "connector.class": kind, file: join(folder, path) })).toEqual(expected);
  const url = `jdbc:sqlite:${join(folder, path)}?mode=ro`;
  const sqlite = await refused(worker, { "connector.class": "JdbcSink", "connection.url": url });
  expect(sqlite).toHaveLength(expected.length);
  const encoded = url.replaceAll(".", "%2e");
  expect(await refused(worker, { "connector.class": "JdbcSink", "connection.url": encoded })).toEqual(sqlite);
  const postgres = { "connector.class": "JdbcSink", "connection.url": "jdbc:postgresql://127.0.0.1/shop" };
  const inUrl = { "connection.url": `${postgres["connection.url"]}?ssl&sslKey=${join(folder, path)}` };
  for (const key of [inUrl, { "connection.sslkey": join(folder, path) }])
    expect(await refused(worker, { ...postgres, ...key })).toHaveLength(expected.length);
  expect(await refused({}, { "connector.class": "FileStreamSource", file: join(folder, path) })).toEqual([]);
});

test.each([
  [undefined, "http://127.0.0.1:1/", true],
  [undefined, "http://169.254.1.1/", false],
  // The address 169.254.1.1 in other forms.
  [undefined, "http://2851995905/", false],
  [undefined, "http://[::ffff:169.254.1.1]/", false],
  ["169.254.1.1", "http://169.254.1.1/", true],
  ["*.example.com,10.0.0.0/8", "https://api.example.com/x", true],
  ["*.example.com,10.0.0.0/8", "https://10.1.2.3/x", true],
  ["*.example.com,10.0.0.0/8", "https://11.1.2.3/x", false],
  ["api.example.com", "https://api.example.com.other.test/x", false],
  ["api.example.com", "https://api.example.com@other.test/x", false],
])("with the hosts %s, the HTTP sink may use %s: %s", async (hosts, url, isAllowed) => {
  const worker: Record<string, string> = hosts === undefined ? {} : { "blumfeld.connector.hosts": hosts };
  const found = await refused(worker, { "connector.class": "HttpSink", "http.api.url": url });
  expect(found).toEqual(isAllowed ? [] : ["http.api.url"]);
});

test("each address of a list counts, with a protocol or without", async () => {
  const worker = { "blumfeld.connector.hosts": "search.example.com" };
  const refusedFor = (url: string) =>
    refused(worker, { "connector.class": "ElasticsearchSink", "connection.url": url });
  expect(await refusedFor("search.example.com:9200,http://search.example.com")).toEqual([]);
  expect(await refusedFor("search.example.com:9200,other.test:9200")).toEqual(["connection.url"]);
  const jdbc = {
    "connector.class": "JdbcSink",
    "connection.url": "jdbc:postgresql://search.example.com,other.test/db",
  };
  expect(await refused(worker, jdbc)).toEqual(["connection.url"]);
});

test("a value with placeholders is checked when the connector starts, wherever they are in it", async () => {
  const worker = { "blumfeld.connector.hosts": "db.example.com" };
  // biome-ignore lint/suspicious/noTemplateCurlyInString: this is the form of placeholders in configurations.
  const url = "jdbc:postgresql://${file:/etc/shop.properties:host}:5432/shop";
  expect(await refused(worker, { "connector.class": "JdbcSink", "connection.url": url })).toEqual([]);
  const { settings } = connectors.find(({ name }) => name === "JdbcSink")!;
  const resolved = { "connection.url": "jdbc:postgresql://192.0.2.1:5432/shop" };
  expect(await new AllowedPlaces(worker).problems(settings, resolved, { asksNames: true })).toHaveLength(1);
});

test("a name is looked up when the connector starts, and its addresses decide", async () => {
  const { settings } = connectors.find(({ name }) => name === "HttpSink")!;
  const config = { "http.api.url": "http://localhost/" };
  const problems = (hosts: string) =>
    new AllowedPlaces({ "blumfeld.connector.hosts": hosts }).problems(settings, config, { asksNames: true });
  expect(await problems("127.0.0.0/8,::1")).toEqual([]);
  expect(await problems("10.0.0.0/8")).toMatchObject([{ name: "http.api.url" }]);
});

test.each([
  ["RedisSink", "redis.hosts", "127.0.0.1:1"],
  ["RabbitMQSource", "rabbitmq.host", "127.0.0.1"],
  ["RabbitMQSink", "rabbitmq.host", "127.0.0.1"],
  ["HttpSource", "url", "http://127.0.0.1:1"],
  ["Datagen", "schema.filename", secret],
  ["SpoolDirCsvSource", "finished.path", secret],
  ["SpoolDirJsonSource", "input.path", secret],
])("the worker's lists hold for %s's %s", async (kind, name, value) => {
  const worker = { "blumfeld.connector.hosts": "db.example.com", "blumfeld.connector.folders": data };
  expect(await refused(worker, { "connector.class": kind, [name]: value })).toEqual([name]);
  if (name.includes("host")) expect(await refused(worker, { "connector.class": kind })).toEqual([name]);
});
