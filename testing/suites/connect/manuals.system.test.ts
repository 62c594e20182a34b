// Sends the configurations in the manuals of the JDBC connectors and the HTTP sink to a worker, unchanged except for addresses. Rows must go from one database
// through topics into another, and to an HTTP API.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Producer } from "@blumfeld/client";
import { startConnect } from "@blumfeld/connect";
import { connectors } from "@blumfeld/connectors";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { sharedSqlite } from "../../support/sqlite-file.ts";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

const folder = mkdtempSync(join(tmpdir(), "blumfeld-manuals-"));
let broker: Subject;
beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
}, startMsMax);
afterAll(async () => {
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

/** The configurations in a page of docs/data/connect, by the connectors' names. */
function configsIn(page: string): Map<string, Record<string, string>> {
  const text = readFileSync(new URL(`../../../docs/data/connect/${page}.md`, import.meta.url), "utf8");
  const commands = text.matchAll(/connectors\/([\w-]+)\/config [^']*'[^']*' -d '([^']*)'/g);
  return new Map([...commands].map(([, name, config]) => [name!, JSON.parse(config!)]));
}

test("rows go where the manuals say", async () => {
  const [from, to] = ["from.db", "to.db"].map((name) => join(folder, name)) as [string, string];
  const shop = sharedSqlite(from);
  shop.execute("CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL, updated_at TIMESTAMP NOT NULL)");
  shop.execute("INSERT INTO orders VALUES (1, 'pear', '2024-01-01 10:00:00'), (2, 'plum', '2024-01-01 10:00:01')");

  const requests: string[] = [];
  const api = createServer(async (request, response) => {
    let body = "";
    for await (const chunk of request) body += chunk;
    requests.push(`${request.method} ${request.url} ${body}`);
    response.end();
  });
  await new Promise<void>((resolve) => api.listen(0, "127.0.0.1", resolve));

  const jdbc = configsIn("jdbc");
  const hooks = configsIn("http").get("order-hooks")!;
  const address = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const configs = {
    "shop-tables": { ...jdbc.get("shop-tables"), "connection.url": `jdbc:sqlite:${from}`, "poll.interval.ms": "50" },
    "shop-copy": { ...jdbc.get("shop-copy"), "connection.url": `jdbc:sqlite:${to}` },
    "order-hooks": { ...hooks, "http.api.url": hooks["http.api.url"]!.replace("http://127.0.0.1:3000", address) },
  };
  const json = "org.apache.kafka.connect.json.JsonConverter";
  await using worker = await startConnect({
    plugins: connectors,
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: {
      "group.id": "manuals",
      "key.converter": json,
      "value.converter": json,
      "config.storage.topic": "manuals-configs",
      "offset.storage.topic": "manuals-offsets",
      "status.storage.topic": "manuals-status",
      "config.storage.replication.factor": 1,
      "offset.storage.replication.factor": 1,
      "status.storage.replication.factor": 1,
      "consumer.metadata.max.age.ms": 500,
    },
  });
  const put = async (name: string, config: object): Promise<void> => {
    const headers = { "Content-Type": "application/json" };
    const answer = await fetch(`${worker.url}/connectors/${name}/config`, {
      method: "PUT",
      headers,
      body: JSON.stringify(config),
    });
    expect([answer.status, answer.ok ? "" : await answer.text()]).toEqual([201, ""]);
  };
  await put("shop-tables", configs["shop-tables"]);
  await put("shop-copy", configs["shop-copy"]);

  const copy = sharedSqlite(to);
  const soon = { timeout: 60_000, interval: 100 };
  const rows = (): unknown => copy.texts('SELECT id, item FROM "shop-orders" ORDER BY id');
  await vi.waitFor(
    () =>
      expect(rows()).toEqual([
        ["1", "pear"],
        ["2", "plum"],
      ]),
    soon,
  );
  shop.execute("UPDATE orders SET item = 'quince', updated_at = '2024-01-01 10:00:02' WHERE id = 1");
  await vi.waitFor(
    () =>
      expect(rows()).toEqual([
        ["1", "quince"],
        ["2", "plum"],
      ]),
    soon,
  );

  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "orders", key: "42", value: '{"item":"pear","price":1.50}' });
  await put("order-hooks", configs["order-hooks"]);
  await vi.waitFor(() => expect(requests).toEqual(['PUT /orders/42 {"item":"pear","price":1.5}']), soon);
  for (const database of [shop, copy]) database.close();
  api.closeAllConnections();
  api.close();
});
