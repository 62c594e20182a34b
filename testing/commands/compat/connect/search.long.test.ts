// Tests the search sinks with Elasticsearch 7.10 and OpenSearch 2.19, which `npm run check -- compat connect-search` fetches.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { arrayOf, Decimal, date, decimal, mapOf, schemaOf, struct, timestamp } from "@blumfeld/connect";
import { elasticsearchSink, openSearchSink } from "@blumfeld/connectors";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { startSubject } from "../../../suites/client/subject.ts";
import { recordMaker, startSink } from "../../../support/connect/connector-lab.ts";
import { startKilledWorker } from "./killed-servers.ts";
import { type SearchServer, startElasticsearch, startOpenSearch } from "./search.ts";

const minutes = 60_000;

const engines = [
  { name: "Elasticsearch", start: startElasticsearch, connector: elasticsearchSink },
  { name: "OpenSearch", start: startOpenSearch, connector: openSearchSink },
] as const;

describe.each(engines)("$name", ({ connector, start }) => {
  let server: SearchServer;
  beforeAll(async () => {
    server = await start();
  }, 6 * minutes);
  afterAll(() => server[Symbol.asyncDispose]());
  const settings = (): Record<string, string> => ({
    "connection.url": server.url,
    // On a busy machine, the search servers may take long to answer.
    "read.timeout.ms": "60000",
    "flush.timeout.ms": "120000",
  });

  async function fetchBody(path: string): Promise<string> {
    await server.ask("POST", "/_refresh");
    return (await fetch(server.url + path)).text();
  }

  test("documents keep every digit, character and level", { timeout: 3 * minutes }, async () => {
    const schema = struct({
      id: schemaOf("int64"),
      "a.b": schemaOf("string", { isOptional: true }),
      price: decimal(2),
      counts: mapOf(schemaOf("string"), schemaOf("int32")),
      inner: struct({ at: timestamp(), day: date(), list: arrayOf(schemaOf("float64")) }),
    });
    const value = {
      id: 9007199254740993n,
      "a.b": "😀 ü",
      price: new Decimal(12345678901234567890n, 2),
      counts: new Map([["red", 1]]),
      inner: { at: new Date(1e12), day: new Date("2024-02-29"), list: [1.5] },
    };
    const make = recordMaker("Exact");
    await using sink = await startSink(connector, { ...settings(), "behavior.on.null.values": "delete" });
    await sink.put([
      make(value, { schema, key: "full" }),
      make({ ...value, "a.b": null }, { schema, key: "null" }),
      make(value, { schema, key: "gone" }),
      make(null, { key: "gone" }),
      make({ text: "x".repeat(10_000_000) }, { key: "large" }),
    ]);
    expect(await fetchBody("/exact/_source/full")).toBe(
      '{"id":9007199254740993,"a.b":"😀 ü","price":123456789012345678.90,"counts":{"red":1},"inner":{"at":1000000000000,"day":"2024-02-29","list":[1.5]}}',
    );
    expect((await fetchBody("/exact/_source/large")).length).toBe(10_000_011);
    expect(JSON.parse(await fetchBody("/exact/_count"))).toMatchObject({ count: 3 });
    // Elasticsearch finds documents by a range of days only if it has stored the field with the type `date`. So this search shows that the sink took the
    // field's type from the record's schema.
    expect(JSON.parse(await fetchBody("/exact/_count?q=inner.day:[2024-02-28 TO 2024-03-01]"))).toMatchObject({
      count: 2,
    });
    expect(JSON.parse(await fetchBody("/exact/_count?q=id:9007199254740993"))).toMatchObject({ count: 2 });
  });

  test("an index that is closed or deleted holds the sink up, and loses nothing", {
    timeout: 3 * minutes,
  }, async () => {
    const make = recordMaker("held");
    await using sink = await startSink(connector, { ...settings(), "max.retries": "1" });
    await sink.put([make({ n: 0n }, { key: "0" })]);
    await server.ask("POST", "/held/_close");
    const written = sink.task.put([make({ n: 1n }, { key: "1" })]);
    await written;
    await vi.waitFor(() => expect(sink.task.put([])).rejects.toThrow("index_closed_exception"), { timeout: minutes });
    await server.ask("POST", "/held/_open");
    await vi.waitFor(async () => expect(JSON.parse(await fetchBody("/held/_count"))).toMatchObject({ count: 2 }), {
      timeout: minutes,
    });
    await server.ask("DELETE", "/held");
    await vi.waitFor(() => sink.task.put([make({ n: 2n }, { key: "2" })]), { timeout: minutes });
    await vi.waitFor(async () => expect(JSON.parse(await fetchBody("/held/_source/2"))).toEqual({ n: 2 }), {
      timeout: minutes,
    });
  });

  test("the index equals the topic after the worker was killed", { timeout: 8 * minutes }, async () => {
    const folder = mkdtempSync(join(tmpdir(), "blumfeld-killed-"));
    const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
    try {
      await using admin = new Admin({ bootstrapServers: broker.bootstrap });
      await admin.createTopic({ name: "shop", partitions: 2 });
      await using producer = new Producer({ bootstrapServers: broker.bootstrap });
      const expected = new Map<string, number>();
      const produce = async (from: number): Promise<void> => {
        const sent: Promise<unknown>[] = [];
        for (let n = from; n < from + 5000; n++) {
          const key = `k${(n * 7919) % 1500}`;
          const isDeleted = n % 11 === 0;
          if (isDeleted) expected.delete(key);
          else expected.set(key, n);
          sent.push(producer.send({ topic: "shop", key, value: isDeleted ? null : JSON.stringify({ n }) }));
        }
        await Promise.all(sent);
      };
      await produce(0);
      await using worker = await startKilledWorker(broker.bootstrap, folder);
      const sink = { "connector.class": connector.name, topics: "shop", "tasks.max": "2", "batch.size": "100" };
      await worker.put("shop-index", { ...settings(), ...sink, "behavior.on.null.values": "delete" });
      for (let round = 1; round <= 3; round++) {
        await vi.waitFor(async () => expect(await fetchBody("/shop/_count")).toMatch(/"count":[1-9]/), {
          timeout: minutes,
        });
        await produce(round * 5000);
        await worker.kill();
        await worker.start();
      }
      const found = async (): Promise<Map<string, number>> => {
        const answer = JSON.parse(await fetchBody("/shop/_search?size=10000"));
        const hits = answer.hits.hits as readonly { readonly _id: string; readonly _source: { readonly n: number } }[];
        return new Map(hits.map(({ _id, _source }) => [_id, _source.n] as const).sort());
      };
      const wanted = new Map([...expected].sort());
      await vi.waitFor(async () => expect(await found()).toEqual(wanted), { timeout: 3 * minutes, interval: 500 });
    } finally {
      await broker.close();
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
