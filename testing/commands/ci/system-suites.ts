// Which product folders each suite of system tests covers. Most suites start `blum` or install the packages, so their
// imports do not show it. `.ci/run changed` and the table of testing/README.md read this list.

const broker = ["core", "host", "broker", "apps/server"];
const services = ["registry", "connect", "sql", "ksql", "catalog", "rest-proxy", "mqtt", "balancer", "service"].map(
  (name) => `platform/${name}`,
);

/** By the suite's folder in testing/suites. */
export const foldersBySuite: Readonly<Record<string, readonly string[]>> = {
  cdc: ["cdc", "postgres-cdc", "mysql-cdc", "mongodb"].map((name) => `platform/connectors/${name}`),
  ci: [".ci", ".github", "testing/commands"],
  client: ["client", "platform/kafkajs", "apps/operations", "apps/testkit", "core/delivery", "broker/delivery"],
  connect: ["platform/connect", "platform/connectors/jdbc", "platform/connectors/s3", "platform/file-formats"],
  console: ["apps/console", "platform/standby/state"],
  coordinators: ["core/coordinator", "broker/coordinators"],
  crash: ["core/log", "host/disk"],
  "data-dirs": ["core/log", "core/controller", "core/coordinator"],
  delivery: ["platform/connectors"],
  examples: ["examples", "docs", "client"],
  "foreign-clients": [...broker, "apps/kafka-tools"],
  hostile: broker,
  lake: ["platform/iceberg", "platform/catalog", "platform/connectors/iceberg", "platform/file-formats"],
  network: ["host/transport", "host/http", "client/database", "platform/connectors"],
  pipeline: ["platform/connect", "platform/connectors/postgres-cdc", "platform/sql", "platform/registry", "apps/cli"],
  "refused-records": [
    ...["connect", "connectors/mirror", "streams", "sql", "ksql", "rest-proxy", "mqtt"].map(
      (name) => `platform/${name}`,
    ),
    "client/producer",
  ],
  released: [...services, "platform/streams", "platform/state"],
  rights: [...services, "apps/console/service"],
  security: ["core/security", "host/security", "broker/security"],
  service: ["platform/service", "platform/registry"],
  share: ["core/coordinator/share", "client/share"],
  sql: ["platform/sql"],
  streams: ["platform/streams", "platform/state"],
  teams: ["apps/operations/access", "platform/catalog", "platform/service/secrets"],
  tiering: ["core/tiering", "broker/tiering", "broker/bucket", "host/remote"],
  transcripts: ["broker/handlers", "core/protocol"],
  tutorials: ["docs/start", "examples/shop", "apps/cli", "apps/terminal"],
  types: ["platform/connect/registry", "platform/connectors", "platform/schemas"],
};
