// The connectors that come with the worker. Most of them load the code of their tasks only when a task starts, which saves memory and time in every worker that
// does not use them.

import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { datagenSource } from "./datagen/index.ts";
import { elasticsearchSink, openSearchSink } from "./elasticsearch/index.ts";
import { fileStreamSink } from "./file/file-sink.ts";
import { fileStreamSource } from "./file/file-source.ts";
import { httpSink, httpSource } from "./http/index.ts";
import { icebergSink } from "./iceberg/index.ts";
import { debeziumJdbcSink, jdbcSink, jdbcSource } from "./jdbc/index.ts";
import { mirrorCheckpoint, mirrorHeartbeat, mirrorSource } from "./mirror/index.ts";
import { mongodbCdc, mongoSink, mongoSource } from "./mongodb/index.ts";
import { mariadbCdc, mysqlCdc } from "./mysql-cdc/connectors.ts";
import { postgresCdc } from "./postgres-cdc/connector.ts";
import { rabbitmqSink } from "./rabbitmq/sink.ts";
import { rabbitmqSource } from "./rabbitmq/source.ts";
import { redisSink } from "./redis/index.ts";
import { s3Sink, s3Source } from "./s3/index.ts";
import { spoolDirCsvSource, spoolDirJsonSource } from "./spooldir/index.ts";

export const connectors: readonly (SourceConnector | SinkConnector)[] = [
  fileStreamSource,
  fileStreamSink,
  jdbcSource,
  jdbcSink,
  debeziumJdbcSink,
  postgresCdc,
  httpSink,
  datagenSource,
  httpSource,
  spoolDirCsvSource,
  spoolDirJsonSource,
  redisSink,
  rabbitmqSource,
  rabbitmqSink,
  elasticsearchSink,
  openSearchSink,
  s3Sink,
  s3Source,
  icebergSink,
  mirrorSource,
  mirrorCheckpoint,
  mirrorHeartbeat,
  mongodbCdc,
  mongoSink,
  mongoSource,
  mysqlCdc,
  mariadbCdc,
];
export {
  datagenSource,
  debeziumJdbcSink,
  elasticsearchSink,
  httpSink,
  httpSource,
  icebergSink,
  jdbcSink,
  jdbcSource,
  mariadbCdc,
  mirrorCheckpoint,
  mirrorHeartbeat,
  mirrorSource,
  mongodbCdc,
  mongoSink,
  mongoSource,
  mysqlCdc,
  openSearchSink,
  postgresCdc,
  rabbitmqSink,
  rabbitmqSource,
  redisSink,
  s3Sink,
  s3Source,
  spoolDirCsvSource,
  spoolDirJsonSource,
};
