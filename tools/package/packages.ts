// The published packages. Each is bundled from one or more entry files of the workspaces.
import server from "blumfeld/package.json" with { type: "json" };
import type { threadEntries } from "../build/bundle-options.mjs";

export interface PublishedPackage {
  readonly name: string;
  /** The workspace that has the package's README. */
  readonly folder: string;
  /** The version in its package.json, if that is not the project's. */
  readonly ownVersion?: string;
  readonly description: string;
  readonly keywords: readonly string[];
  /** Entry files by import path; "." is the package itself. */
  readonly entries: Readonly<Record<string, string>>;
  /**
   * Entry files that only this project's other packages import, by their paths in the workspace. "./avro" is published
   * as "./internal/avro", without types and without any promise.
   */
  readonly internalEntries?: Readonly<Record<string, string>>;
  /** The entry file of each command that the package installs, by the command's name. */
  readonly commands: Readonly<Record<string, string>>;
  /** Whether the package only talks to brokers. If so, the broker's half of the protocol is left out. */
  readonly isClient: boolean;
  /** Whether the package bundles libraries that load Node.js modules with `require`. */
  readonly needsRequire?: boolean;
  /**
   * If true, Node.js gets one CommonJS build for both `require` and `import`, and bundlers get `bundlersEntry`. Otherwise there are an ES module build and a
   * CommonJS build.
   */
  readonly isCommonJsOnly?: boolean;
  readonly bundlersEntry?: string;
  /** Entry points of the package that exist only as ES modules, because they import a test runner that cannot be loaded with `require`. */
  readonly importedOnly?: readonly string[];
  /** The programs that the package runs in threads, by their names in tools/build/bundle-options.mjs. They must be in the package too. */
  readonly threads?: readonly (keyof typeof threadEntries)[];
  /** Whether the package serves the console, which reads its page from the folder `console` beside the bundle. */
  readonly hasConsolePage?: boolean;
  /**
   * Whether the package has no dependencies: it bundles all its libraries, and leaves talking to brokers, which needs
   * the native codecs, to a peer.
   */
  readonly isComplete?: boolean;
  /** Other published packages that this one has as required peers instead of bundling them, so that it shares their classes with the user's program. */
  readonly uses?: readonly string[];
  /** Optional peer dependencies, with version ranges: a user installs them for the features that need them. */
  readonly peers?: Readonly<Record<string, string>>;
  /**
   * Published packages whose code is bundled, but whose types are imported from an optional peer dependency. The compiler
   * would refuse their objects for a copy of a class that has private members.
   */
  readonly typePeers?: readonly string[];
  /** Optional dependencies, with version ranges: npm installs them if they support the platform, and the package works without them. */
  readonly optional?: Readonly<Record<string, string>>;
}

/**
 * The libraries that are bundled into the packages, with everything that they import. Every other dependency of a
 * workspace stays outside and becomes a dependency of the packages that use it.
 */
export const bundledLibraries: readonly string[] = [
  ...["fastify", "ws", "re2js", "preact"],
  ...["pg", "mysql2", "@aws-sdk/client-s3", "@smithy/core", "@smithy/signature-v4", "hyparquet", "hyparquet-writer"],
  ...["mongodb", "ioredis", "amqplib", "csv-parse", "randexp", "@faker-js/faker"],
  ...["jose", "openid-client", "@peculiar/x509", "reflect-metadata"],
  ...["commander", "yaml", "picomatch", "picocolors", "cli-progress"],
];

/** The version of all published packages. They depend on each other in exactly this version. */
export const version: string = server.version;

/**
 * Tools such as OpenTelemetry's instrumentation read the version of the package that is installed as `kafkajs`, and
 * ignore one that they do not know. So it has a version of kafkajs 2 that grows with ours: 0.6.0 becomes 2.1006.0.
 */
function kafkajsVersion(): string {
  const [major, minor, patch] = version.split(".");
  return `2.${1000 * (Number(major) + 1) + Number(minor)}.${patch}`;
}

/** The entry files of all packages. */
export const publishedEntries = (): string[] => publishedPackages.flatMap(({ entries }) => Object.values(entries));

/**
 * The package koffi is needed for Kerberos logins, which load it on first use (docs/decisions/0009), and to lock the directories of logs and of streams
 * applications (docs/internals/design/log.md). It also speeds up decompression (docs/decisions/0041).
 */
const koffi = { koffi: "^3.3.4" };

export const publishedPackages: readonly PublishedPackage[] = [
  {
    name: "blumfeld",
    folder: "apps/server",
    description:
      "Kafka without a JVM: a broker that starts in a blink, inside a program or by `blum start`, and the command line.",
    keywords: ["kafka", "broker", "streaming", "testing"],
    entries: { ".": "apps/server/index.ts" },
    commands: { blum: "apps/cli/main.ts" },
    isClient: false,
    threads: ["schema-validation", "sql-subtask"],
    hasConsolePage: true,
    optional: koffi,
  },
  {
    name: "@blumfeld/client",
    folder: "client",
    description: "A Kafka client in TypeScript: producer, consumer, admin. Works with any Kafka cluster.",
    keywords: ["kafka", "client", "producer", "consumer"],
    entries: { ".": "client/index.ts" },
    commands: {},
    isClient: true,
    peers: koffi,
  },
  {
    name: "@blumfeld/kafkajs",
    folder: "platform/kafkajs",
    ownVersion: kafkajsVersion(),
    description: "kafkajs's API on a client that is kept up: programs written for kafkajs run with it unchanged.",
    keywords: ["kafka", "kafkajs", "client", "nestjs"],
    entries: { ".": "platform/kafkajs/index.ts" },
    commands: {},
    isClient: true,
    isCommonJsOnly: true,
    bundlersEntry: "platform/kafkajs/bundlers/module.ts",
  },
  {
    name: "@blumfeld/schema-registry",
    folder: "platform/registry",
    description:
      "Avro, Protobuf and JSON Schema for the topics of @blumfeld/client, with any Schema Registry that has Confluent's API.",
    keywords: ["kafka", "schema-registry", "avro", "protobuf", "json-schema"],
    entries: { ".": "platform/registry/serdes/index.ts", "./server": "platform/registry/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/connect",
    folder: "platform/connect",
    description:
      "Kafka Connect without a JVM: write and test sources, sinks, transforms and converters in TypeScript, and run a worker inside a program.",
    keywords: ["kafka", "kafka-connect", "connector", "plugin"],
    entries: { ".": "platform/connect/plug-in.ts", "./data": "platform/connect/data/index.ts" },
    commands: {},
    isClient: true,
    internalEntries: {
      "./avro": "platform/connect/registry/avro.ts",
      "./documents": "platform/connect/transforms/debezium/document-data.ts",
      "./registered-data": "platform/connect/registry/registered-data.ts",
      "./waiting": "platform/connect/client/waiting.ts",
    },
    needsRequire: true,
    isComplete: true,
    // Only `startConnect` loads the client, so the author of a plug-in installs neither it nor its native codecs.
    peers: { "@blumfeld/client": version },
  },
  {
    name: "@blumfeld/connectors",
    folder: "platform/connectors",
    description:
      "Connectors for Kafka Connect without a JVM: change data capture from PostgreSQL, MySQL and MariaDB, JDBC, S3, Elasticsearch, HTTP, files and mirroring.",
    keywords: ["kafka", "kafka-connect", "cdc", "jdbc", "s3"],
    entries: { ".": "platform/connectors/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client", "@blumfeld/connect"],
    peers: { libsql: "^0.5.29" },
  },
  {
    name: "@blumfeld/rest-proxy",
    folder: "platform/rest-proxy",
    description: "Kafka over HTTP, with the API of Confluent's REST Proxy, inside a Node program.",
    keywords: ["kafka", "rest-proxy", "http"],
    entries: { ".": "platform/rest-proxy/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/mqtt",
    folder: "platform/mqtt",
    description: "An MQTT 3.1.1 and 5 gateway for any Kafka cluster, inside a Node program.",
    keywords: ["kafka", "mqtt", "gateway"],
    entries: { ".": "platform/mqtt/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/catalog",
    folder: "platform/catalog",
    description: "A REST catalog for Apache Iceberg's tables on any Kafka cluster, inside a Node program.",
    keywords: ["kafka", "iceberg", "catalog"],
    entries: { ".": "platform/catalog/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/balancer",
    folder: "platform/balancer",
    description: "Keeps the replicas of any Kafka cluster complete, apart and evenly spread, inside a Node program.",
    keywords: ["kafka", "balancer", "reassignment"],
    entries: { ".": "platform/balancer/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/console",
    folder: "apps/console",
    description: "A web console for any Kafka cluster and the services around it, inside a Node program.",
    keywords: ["kafka", "console", "ui"],
    entries: { ".": "apps/console/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    hasConsolePage: true,
    uses: ["@blumfeld/client"],
  },
  {
    name: "@blumfeld/sql",
    folder: "platform/sql",
    description:
      "Apache Flink's Table API and DataStream API in TypeScript on any Kafka cluster, without a JVM, and functions for SQL whose types the compiler checks.",
    keywords: ["kafka", "sql", "flink", "stream-processing"],
    entries: {
      ".": "platform/sql/api/index.ts",
      "./functions": "platform/sql/functions/user/index.ts",
      "./server": "platform/sql/server/index.ts",
    },
    commands: {},
    threads: ["sql-subtask"],
    typePeers: ["@blumfeld/connect"],
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
    optional: koffi,
  },
  {
    name: "@blumfeld/streams",
    folder: "platform/streams",
    description:
      "Kafka Streams in TypeScript: streams, tables, windows and joins inside a Node program, with state that survives a crash.",
    keywords: ["kafka", "kafka-streams", "stream-processing"],
    entries: { ".": "platform/streams/index.ts", "./test-driver": "platform/streams/test-driver/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
    optional: koffi,
  },
  {
    name: "@blumfeld/ksql",
    folder: "platform/ksql",
    description: "ksqlDB's language and REST API on any Kafka cluster, without a JVM, inside a Node program.",
    keywords: ["kafka", "ksqldb", "sql", "stream-processing"],
    entries: { ".": "platform/ksql/index.ts" },
    commands: {},
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
    optional: koffi,
  },
  {
    name: "@blumfeld/testkit",
    folder: "apps/testkit",
    description:
      "A Kafka cluster inside a test: it starts in milliseconds, has a clock that is steered and faults by script. Matchers for Vitest, Jest and node:test.",
    keywords: ["kafka", "testing", "vitest", "jest"],
    entries: {
      ".": "apps/testkit/index.ts",
      "./vitest": "apps/testkit/matchers/vitest.ts",
      "./jest": "apps/testkit/matchers/jest.ts",
      "./assert": "apps/testkit/matchers/assert.ts",
    },
    commands: {},
    isClient: false,
    importedOnly: ["./vitest"],
    uses: ["@blumfeld/client"],
    peers: { vitest: ">=3.2" },
  },
];
