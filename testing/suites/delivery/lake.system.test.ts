// The delivery scenarios for the Iceberg sink. The faults hit its requests to the catalog, and DuckDB reads its tables.
import { startCatalog } from "@blumfeld/catalog";
import { afterAll } from "vitest";
import { startReaders } from "../../commands/compat/lake/readers.ts";
import { ConnectCluster } from "./connect-cluster.ts";
import type { Row } from "./rows.ts";
import { describeSink } from "./sink-scenarios.ts";
import { temporaryFolder } from "./temporary-folder.ts";

const properties = { warehouse: temporaryFolder() };
const cluster = await ConnectCluster.start();
const catalog = await startCatalog({ bootstrapServers: cluster.bootstrap, port: 0, properties });
afterAll(() => catalog.close());
const readers = await startReaders(catalog.url);
afterAll(() => readers[Symbol.asyncDispose]());
await readers.sql("CREATE SCHEMA blum.shop");

describeSink(cluster, {
  connector: "IcebergSink",
  serverPort: Number(new URL(catalog.url).port),
  keeps: "table",
  writeMarker: "add-snapshot",
  refusedRecord: (id) => ({
    key: JSON.stringify({ id }),
    value: JSON.stringify({ id, text: "refused", count: "many" }),
  }),
  keyOf: (id) => JSON.stringify({ id }),
  async create({ name, port }) {
    await readers.sql(`CREATE TABLE blum.shop.${name} (id VARCHAR NOT NULL, text VARCHAR, count INTEGER)`);
    return {
      config: {
        "iceberg.catalog.uri": `http://127.0.0.1:${port}`,
        "iceberg.tables": `shop.${name}`,
        "iceberg.tables.upsert-mode-enabled": "true",
        "iceberg.control.commit.interval-ms": "200",
        "key.converter": "JsonConverter",
        "key.converter.schemas.enable": "false",
      },
      async rows() {
        const rows = await readers.sql(`SELECT id, text FROM blum.shop.${name}`);
        return rows.map(([id, text]) => ({ id, text }) as Row);
      },
    };
  },
});
