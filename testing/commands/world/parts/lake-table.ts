// An Iceberg table of the orders. Its files are read from the warehouse's folder.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseExact } from "@blumfeld/core/json";
import type { TableMetadata } from "@blumfeld/iceberg/format";
import { memoryStore, scan } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import { commitRequests } from "../machine/trap.ts";
import { plainJson, startConnector } from "./connector.ts";
import { ordersTopic, type Part } from "./part.ts";

function filesIn(warehouse: string): Map<string, Buffer> {
  const paths = readdirSync(warehouse, { recursive: true, encoding: "utf8" }).filter((path) =>
    /\.(avro|parquet)$/.test(path),
  );
  return new Map(paths.map((path) => [`s3://blumfeld-lake/${path}`, readFileSync(join(warehouse, path))]));
}

export const lakeTable: Part = {
  name: "lake-table",
  guarantee: { delivery: "exactly once" },
  announcesGaps: true,
  holds: ["paused", "stopped"],
  async start(world) {
    const { machine, users } = world;
    const connector = await startConnector(world, "admin", "lake-table", {
      ...plainJson,
      "connector.class": "IcebergSink",
      "iceberg.tables": "shop.orders",
      "iceberg.tables.auto-create-enabled": "true",
      "iceberg.control.commit.interval-ms": "1000",
      "errors.tolerance": "all",
      topics: ordersTopic,
    });
    return {
      ...connector,
      listing: () => ({ list: "tables", key: "shop.orders" }),
      commit: { by: "connect", request: commitRequests.tableCommit },
      async output() {
        const response = await users.fetchAs("admin")(
          `${machine.site.urlOf("catalog")}/v1/namespaces/shop/tables/orders`,
        );
        const text = await response.text();
        if (!response.ok) throw new Error(`the catalog responds with ${response.status} ${text}`);
        const { metadata } = parseExact(text) as unknown as { metadata: TableMetadata };
        const rows = await scan({ metadata, store: memoryStore(filesIn(machine.site.warehouse)) });
        return rows.map(([id]) => Number(id));
      },
    };
  },
};
