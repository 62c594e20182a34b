// The Iceberg sink on two instances of the catalog: routes, refusals and logins.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCatalog } from "@blumfeld/catalog";
import { RestCatalog } from "@blumfeld/catalog/client";
import { type Config, runSink } from "@blumfeld/connect";
import { icebergSink } from "@blumfeld/connectors";
import { plainFetch } from "@blumfeld/host/http";
import { totalsOf } from "@blumfeld/iceberg";
import { startBroker } from "blumfeld";
import { afterAll, expect, onTestFinished, test } from "vitest";

const warehouse = mkdtempSync(join(tmpdir(), "blumfeld-catalog-"));
const broker = await startBroker({ storage: "memory", port: 0 });
const start = () => startCatalog({ bootstrapServers: broker.bootstrap, port: 0, properties: { warehouse } });
const [one, other] = await Promise.all([start(), start()]);
afterAll(async () => {
  for (const part of [one, other, broker]) await part.close();
  rmSync(warehouse, { recursive: true });
});

const write = (uri: string, config: Config, ...values: object[]) =>
  runSink(
    icebergSink,
    { "iceberg.catalog.uri": uri, "iceberg.tables.auto-create-enabled": "true", ...config },
    values.map((value) => ({ value })),
  );
const rowsIn = async (table: string) =>
  totalsOf((await new RestCatalog({ uri: other.url }, plainFetch).load(table))!.metadata).rows;

test("two tasks with the same records, on different instances, store them once", async () => {
  await Promise.all([one, other].map(({ url }) => write(url, { "iceberg.tables": "a.once" }, { id: 1 }, { id: 2 })));
  expect(await rowsIn("a.once")).toBe(2);
});

test("a field names the table, and a record that does not fit is refused with its field and types", async () => {
  const config = { "iceberg.tables.dynamic-enabled": "true", "iceberg.tables.route-field": "to" };
  const { reported } = await write(
    one.url,
    config,
    { to: "b.x", amount: 1 },
    { to: "b.y" },
    { to: "b.x", amount: "much" },
    { amount: 1 },
  );
  expect([await rowsIn("b.x"), await rowsIn("b.y")]).toEqual([1, 1]);
  expect(reported.map(({ error }) => String(error))).toEqual([
    expect.stringMatching(/b\.x.*amount(?=.*double)(?=.*string)/),
    expect.stringContaining("any table"),
  ]);
});

test.each([
  [{ credential: "id:secret" }, /^Bearer issued$/],
  [
    { "rest.sigv4-enabled": "true", "rest.access-key-id": "key", "rest.secret-access-key": "secret" },
    /^AWS4-HMAC-SHA256 Credential=key\//,
  ],
])("the sink logs in with %o, and refuses a table of version 3", async (login, authorization) => {
  await write(one.url, { "iceberg.tables": "c.newer" }, { id: 1 });
  const server = createServer(async ({ headers, url }, response) => {
    if (url!.endsWith("/tokens")) return response.end('{"access_token":"issued"}');
    if (!authorization.test(headers.authorization ?? "")) return response.writeHead(401).end();
    return response.end(
      (await (await fetch(one.url + url)).text()).replace('"format-version":2', '"format-version":3'),
    );
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const config = Object.fromEntries(Object.entries(login).map(([name, value]) => [`iceberg.catalog.${name}`, value]));
  await expect(
    write(
      `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      { ...config, "iceberg.tables": "c.newer" },
      { id: 1 },
    ),
  ).rejects.toThrow(/version 3/);
});
