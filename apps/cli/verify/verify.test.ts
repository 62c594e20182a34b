// Tests how `blum verify` finds its tables, and what it prints.
import { ConnectCallError } from "@blumfeld/connect/client";
import { expect, test } from "vitest";
import { findCopies } from "./find-copies.ts";
import { outcomeText, showComparison } from "./verify-text.ts";

const facts = { source: "shop", table: "public.orders", topic: "shop.public.orders", sink: "all", copy: "shop.orders" };
const dynamic = { info: { config: { "iceberg.tables.dynamic-enabled": "true" } } };
const worker = {
  async call(_: string, path: string): Promise<unknown> {
    if (path === "/connectors?expand=info") return { foreign: dynamic, all: dynamic };
    if (path === "/connectors/all/copies")
      return { copies: [facts], refused: [{ topic: "logs", reason: "no source" }] };
    throw new ConnectCallError("no write permission", 403);
  },
};

test("a sink stands for all its topics, and a table is found by either name", async () => {
  expect((await findCopies(worker, "all", undefined)).refused).toHaveLength(1);
  for (const [name, table] of [["all", "public.orders"], ["all", "shop.orders"], ["shop.orders"]])
    expect(await findCopies(worker, name!, table)).toEqual({ copies: [facts], refused: [] });
  await expect(findCopies(worker, "shop.logs", undefined)).rejects.toThrow(/no write permission; logs: no source/);
});

test("NULL, its name, an empty string and control characters look different", () => {
  const text = outcomeText({
    ...facts,
    verdict: "different",
    sourceRows: 1200,
    copyRows: 1200,
    differenceCount: 1,
    differences: [
      {
        kind: "changed",
        key: { id: "7" },
        columns: [
          { name: "a", source: null, copy: "" },
          { name: "b", source: "NULL", copy: "x\x1b[2J" },
          { name: "c", source: `${"s".repeat(100)}1`, copy: `${"s".repeat(100)}2` },
        ],
      },
    ],
    unsettled: null,
    rangesLeft: 0,
    columns: ["id", "a", "b", "c"],
    skipped: [{ column: "d e", reason: "the copy has no such column" }],
    ignored: [],
    repair: "blum resync shop public.orders",
  });
  expect(text).toMatch(/^shop\.orders differs from public\.orders in 1 row; the source has 1,200 rows/);
  expect(text).toMatch(/id=7 +changed +a +NULL +""\n.* b +"NULL" +x\\x1b\[2J\n.* c +…s{10}1 +…s{10}2\n/);
  expect(text).toContain("--ignore 'd e'\n  repair: blum resync shop public.orders\n");
});

test("the bar is shown only while the estimate holds", () => {
  const shown: unknown[] = [];
  for (const rows of [1000, 2001])
    showComparison((...step) => shown.push(step), {
      ...facts,
      progress: { step: "source", rows, rowsEstimate: 2000, waitingFor: null },
    });
  expect(shown).toEqual([
    [1000, 2000, "reading public.orders: 1,000 of about 2,000 rows"],
    [2001, null, "reading public.orders: 2,001 rows"],
  ]);
});
