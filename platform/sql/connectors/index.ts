// The connectors that come with Blumfeld.

import type { SinkConnector, SourceConnector } from "@blumfeld/connect";
import { blackhole } from "./blackhole.ts";
import { cdcConnector } from "./cdc/cdc-connector.ts";
import { connectConnector } from "./connect/connect-connector.ts";
import type { Connector } from "./connector.ts";
import { datagen } from "./datagen.ts";
import { elasticsearch } from "./elasticsearch/elasticsearch-connector.ts";
import { fakerConnector } from "./faker/faker-connector.ts";
import { fileConnector } from "./files/file-connector.ts";
import { iceberg } from "./iceberg/iceberg-connector.ts";
import { jdbc } from "./jdbc/jdbc-connector.ts";
import { type FindFormat, kafkaConnector } from "./kafka/kafka-connector.ts";
import { print } from "./print.ts";

export { Connectors } from "./connectors.ts";

/** The connectors for SQL tables that come with Blumfeld. `ofConnect` are the connectors of Kafka Connect that a table with the connector `connect` can use. */
export function builtInConnectors(
  findFormat: FindFormat,
  ofConnect: readonly (SourceConnector | SinkConnector)[],
): readonly Connector[] {
  return [
    kafkaConnector(findFormat, false),
    kafkaConnector(findFormat, true),
    fileConnector(findFormat),
    jdbc,
    cdcConnector("postgres-cdc"),
    cdcConnector("mysql-cdc"),
    elasticsearch,
    iceberg,
    connectConnector(ofConnect),
    datagen,
    fakerConnector,
    print,
    blackhole,
  ];
}
