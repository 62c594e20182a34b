// The SQL gateway's row of the service table. It has a file of its own, so that the bundle of `blum sql` holds no other service.
import type { Service } from "@blumfeld/service";
import { catalogTrustIn, registryLoginIn, type ServiceRow, secretsKeyIn } from "./service-row.ts";

/** The state of a job is in the heap. With V8's default, garbage could take three times as much memory again. */
export const sqlHeapGrowthPercent = 60;

export const sqlRow: ServiceRow = {
  name: "sql",
  title: "SQL gateway",
  onDemand: { port: 8084, environmentPrefix: "SQL_GATEWAY_", work: { topics: ["_sql_jobs"], folder: "sql" } },
  heapGrowthPercent: sqlHeapGrowthPercent,
  variable: "BLUM_GATEWAY",
  secured: (folder) => ({ ...registryLoginIn(folder), ...catalogTrustIn(folder), ...secretsKeyIn(folder) }),
  stored: (folder) => ({ "state.dir": `${folder}/sql`, ...secretsKeyIn(folder) }),
  neighbours: { registry: "schema.registry.url", catalog: "blumfeld.catalog.url" },
  load: async () => {
    const [{ sqlServiceOf }, { connectors }] = await Promise.all([
      import("@blumfeld/sql/gateway"),
      import("@blumfeld/connectors"),
    ]);
    return sqlServiceOf(connectors) as unknown as Service;
  },
};
