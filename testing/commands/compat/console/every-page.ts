// The pages of the console, and the data that they show in the tests that go through all of them.
import { join } from "node:path";
import { RegistryClient } from "@blumfeld/registry/client";
import type { Page } from "playwright-core";
import { expect, vi } from "vitest";
import { ConsoleClient } from "../../../support/console/console-client.ts";
import type { ConsoleLab } from "../../../support/console/lab.ts";
import { fillShop, longName } from "../../../support/console/shop.ts";
import { patiently, visit } from "./suite.ts";

/** A page's name, its address after the `#`, and a selector for something that is there when the page is complete. */
export type ShownPage = readonly [name: string, hash: string, ready: string];

/** The pages that need only a cluster with the data of `fillShop`. */
export const clusterPages: readonly ShownPage[] = [
  ["overview", "#/", ".needs a[href='#/checks']"],
  ["checks", "#/checks", ".findings li"],
  ["topics", "#/topics", "td .opener"],
  ["compare", "#/compare?topics=orders,payments,users", "tbody tr:nth-child(3)"],
  ["records", "#/topics/orders", ".records td .opener"],
  ["record", "#/topics/odd?open=0@0", ".panel .headers"],
  ["no-records", "#/topics/empty", ".empty"],
  ["long-name", `#/topics/${longName}`, ".empty"],
  ["partitions", "#/topics/orders/partitions", "td .opener"],
  ["topic-settings", "#/topics/orders/settings", "td .opener"],
  ["used-by", "#/topics/orders/used-by", ".card .lines li"],
  ["groups", "#/groups", "td .opener"],
  ["group", "#/group?id=billing", "td .opener"],
  ["find", "#/find?q=ord-1100&in=orders,payments", "td .opener"],
  ["changes", "#/changes", ".page-head .facts:not(:empty)"],
  ["access", "#/access", ".cards .card"],
  ["brokers", "#/cluster", "td .opener"],
  ["quorum", "#/cluster/quorum", "td"],
  ["moves", "#/cluster/moves", ".empty"],
  ["damage", "#/cluster/damage", "td, .notice"],
  ["copies", "#/cluster/copies", ".empty"],
  // The filter hides the transactions of the SQL job, whose states change all the time.
  ["transactions", "#/cluster/transactions?q=booking", ".empty"],
  ["broker-settings", "#/cluster/settings", "td .opener"],
  ["features", "#/cluster/features", ".lines li"],
  ["nowhere", "#/nowhere", ".empty"],
];

const order = (more: string): string =>
  `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}${more}]}`;

/** Waits until the console has every figure of every topic, and the connector and the job have done their work. From then on, the pages keep their look. */
async function allRead({ admin }: ConsoleLab, client: ConsoleClient): Promise<void> {
  const { id } = (await admin.describeTopics(["empty"]))[0]!;
  const isRead = async (): Promise<void> => {
    // On a busy machine, the console reads the cluster only every few minutes. A plan to delete a topic makes it read the cluster at once, and changes nothing.
    await client.post("api/plan", { kind: "topic.delete", topics: [{ name: "empty", id }] });
    const { rows } = await client.get("api/topics");
    for (const figures of [rows.rate, rows.bytes, rows.readers, rows.keptMs]) expect(figures).not.toContain(null);
    expect(rows.offsets[rows.name.indexOf("cities")]).toBeGreaterThanOrEqual(1200);
    const groups = (await client.get("api/groups")).rows;
    expect(groups.members[groups.id.indexOf("connect-archive")]).toBe(1);
  };
  await vi.waitFor(isRead, { timeout: 5 * patiently.timeout, interval: 2000 });
}

/** Fills a lab that has all services with the shop's data, a schema, a connector and a SQL job. Returns all pages. */
export async function fillAll(lab: ConsoleLab): Promise<readonly ShownPage[]> {
  await fillShop(lab.bootstrapServers);
  const registry = new RegistryClient({ url: lab.urlOf("registry") });
  for (const text of [order(""), order(',{"name":"city","type":["null","string"],"default":null}')])
    await registry.register("invoices-value", { type: "AVRO", text, references: [] });
  await lab.admin.createTopic({ name: "cities", partitions: 1 });
  const client = new ConsoleClient(lab.url);
  const config = {
    "connector.class": "FileStreamSink",
    topics: "empty",
    file: join(lab.folder, "archive.txt"),
    "key.converter": "StringConverter",
    "value.converter": "StringConverter",
  };
  await client.change({ kind: "connector.save", name: "archive", config });
  const into = `'connector' = 'kafka', 'topic' = 'cities', 'format' = 'raw', 'properties.bootstrap.servers' = '${lab.bootstrapServers}'`;
  const statements = `CREATE TABLE copied (city STRING) WITH (${into});\nINSERT INTO copied SELECT city FROM orders`;
  await client.change({ kind: "sql.run", statements });
  await vi.waitFor(async () => expect((await client.get("api/connectors")).rows.tasks).toEqual([1]), patiently);
  await allRead(lab, client);
  const [job] = (await client.get("api/jobs")).rows;
  return [
    ...clusterPages,
    // The filter leaves out the producers of `fillShop`, which are shown for ten minutes.
    ["pipeline", "#/pipeline?q=archive", ".flow:has(.complete) .station.is-file"],
    ["schemas", "#/schemas", "td .opener"],
    ["schema", "#/schemas?subject=invoices-value", ".verdict"],
    ["connectors", "#/connectors", "td .opener"],
    ["connector", "#/connector?name=archive", ".pairs.data"],
    ["sql", "#/sql", "td .opener"],
    ["job", `#/job?id=${job!.id}`, ".graph"],
  ];
}

/** Goes to a page and waits until it is complete. */
export async function show(page: Page, [, hash, ready]: ShownPage): Promise<void> {
  await visit(page, hash);
  // The page before may have something that the selector finds too. It is gone when the browser has drawn the next frame.
  await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))");
  await page.locator(ready).first().waitFor();
}
