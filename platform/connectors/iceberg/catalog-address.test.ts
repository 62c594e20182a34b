// Tests which catalog a writer reaches after its cluster was copied, and that it leaves a read-only table alone.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { silentLogger } from "@blumfeld/host/logging";
import { blankMetadata } from "@blumfeld/iceberg";
import { expect, onTestFinished, test } from "vitest";
import { writersCatalogUrl } from "./catalog-address.ts";
import { openLake } from "./lake.ts";

async function catalog(status: number, body: object = {}) {
  const server = createServer((_, response) => response.writeHead(status).end(JSON.stringify(body)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    truststore: null,
    authorization: async () => null,
  };
}

test("a writer that names the original's catalog reaches the copy's, and waits for a read-only table", async () => {
  const table = { metadata: blankMetadata, config: { "blumfeld.read-only": "taken over" } };
  const original = await catalog(200, { ...table, metadata: { ...blankMetadata, location: "/original" } });
  const defaults = { "blumfeld.former-urls": original.url, "blumfeld.lists-by-writer": "true" };
  const home = await catalog(200, { ...table, defaults, namespaces: [["a"]], identifiers: [{ name: "b" }] });
  const worker = { catalog: () => home, requirePlace: async () => {} };
  const config = { "iceberg.catalog.uri": `${original.url}/` };
  const writing = await openLake(config, worker, silentLogger);
  const reading = await openLake(config, worker, silentLogger, "read");
  onTestFinished(() => void [writing, reading].map((lake) => lake.close()));
  await expect(writing.catalog.load("a.b")).rejects.toThrow("taken over");
  expect((await reading.catalog.load("a.b"))?.metadata.location).toBe("/original");
  expect([await writing.writtenTables?.("sink"), await reading.writtenTables?.("sink")]).toEqual([["a.b"], []]);
});

test("only a catalog that may be the original has to wait for the worker's", async () => {
  const [ours, other, away, refusing] = await Promise.all([catalog(200), catalog(404), catalog(503), catalog(401)]);
  await expect(writersCatalogUrl(ours.url, away, {})).rejects.toThrow("503");
  for (const [named, home] of [
    [other.url, away],
    [`${ours.url}/api`, away],
    [away.url, away],
    [ours.url, refusing],
    [other.url, ours],
  ] as const)
    expect(await writersCatalogUrl(named, home, {})).toBe(named);
});
