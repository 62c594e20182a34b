// The runs of `npm run check -- compat lake`: Iceberg tables, judged by Iceberg's own parts and by other people's readers.
import { requirePostgresql } from "../connect/databases.ts";
import { fetchSeaweed } from "../connect/lake.ts";
import type { ConnectRun } from "../connect/runs.ts";
import { fetchJavaWorker } from "../connect/workers.ts";
import { fetchSparkJars, fetchTableReaders } from "./readers.ts";
import { fetchIcebergJars } from "./stage.ts";

const engines = [fetchSeaweed, fetchSparkJars, () => fetchTableReaders(true)];

export const lakeRuns: readonly ConnectRun[] = [
  { name: "lake-tables", folder: "lake", file: "tables.system", needs: [fetchTableReaders] },
  {
    name: "lake-catalogs",
    folder: "lake",
    file: "catalogs.long",
    needs: [...engines, fetchTableReaders, fetchIcebergJars],
  },
  {
    name: "lake-apache-sink",
    folder: "lake",
    file: "apache-sink.long",
    needs: [fetchSeaweed, fetchTableReaders, fetchIcebergJars, fetchJavaWorker],
  },
  { name: "lake-kills", folder: "lake", file: "kills.long", needs: [...engines, requirePostgresql] },
];
