// The parts of the world. One that is added here meets every event.
import { consumerGroups, shareGroup, streams } from "./applications.ts";
import { avroSink } from "./avro-sink.ts";
import { delayedRecords, retainedWeek } from "./broker-topics.ts";
import { repartition, replay } from "./commands.ts";
import { backup, standby } from "./copies.ts";
import { httpSink } from "./http-sink.ts";
import { ksqlTable } from "./ksql-table.ts";
import { lakeTable } from "./lake-table.ts";
import { mqttSubscriptions } from "./mqtt-subscriptions.ts";
import { ownWorker } from "./own-worker.ts";
import type { Part } from "./part.ts";
import { postgresSource } from "./postgres-source.ts";
import { shop } from "./shop.ts";
import { sqlAtLeastOnce, sqlCopy, sqlOfTeam, sqlTable, sqlWindows } from "./sql-jobs.ts";

export const allParts: readonly Part[] = [
  httpSink,
  avroSink,
  ownWorker,
  postgresSource,
  lakeTable,
  sqlCopy,
  sqlAtLeastOnce,
  sqlWindows,
  sqlTable,
  ksqlTable,
  streams,
  ...consumerGroups,
  shareGroup,
  ...mqttSubscriptions,
  delayedRecords,
  retainedWeek,
  standby,
  backup,
  shop,
  sqlOfTeam,
  replay,
  repartition,
];
