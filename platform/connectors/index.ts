// The connectors that come with the worker. Most of them load the code of their tasks only when a task starts, which saves memory and time in every worker that
// does not use them.

import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { elasticsearchSink, openSearchSink } from "./elasticsearch/index.ts";
import { fileStreamSink } from "./file/file-sink.ts";
import { fileStreamSource } from "./file/file-source.ts";
import { httpSink } from "./http/index.ts";
import { icebergSink } from "./iceberg/index.ts";
import { debeziumJdbcSink, jdbcSink, jdbcSource } from "./jdbc/index.ts";
import { mirrorCheckpoint, mirrorHeartbeat, mirrorSource } from "./mirror/index.ts";
import { mariadbCdc, mysqlCdc } from "./mysql-cdc/connectors.ts";
import { postgresCdc } from "./postgres-cdc/connector.ts";
import { s3Sink, s3Source } from "./s3/index.ts";

export const connectors: readonly (SourceConnector | SinkConnector)[] = [
  fileStreamSource,
  fileStreamSink,
  jdbcSource,
  jdbcSink,
  debeziumJdbcSink,
  postgresCdc,
  httpSink,
  elasticsearchSink,
  openSearchSink,
  s3Sink,
  s3Source,
  icebergSink,
  mirrorSource,
  mirrorCheckpoint,
  mirrorHeartbeat,
  mysqlCdc,
  mariadbCdc,
];
export {
  debeziumJdbcSink,
  elasticsearchSink,
  httpSink,
  icebergSink,
  jdbcSink,
  jdbcSource,
  mariadbCdc,
  mirrorCheckpoint,
  mirrorHeartbeat,
  mirrorSource,
  mysqlCdc,
  openSearchSink,
  postgresCdc,
  s3Sink,
  s3Source,
};
