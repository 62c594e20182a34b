// The published packages. Each is bundled from one or more entry files of the workspaces.

export interface PublishedPackage {
  readonly name: string;
  readonly description: string;
  readonly keywords: readonly string[];
  /** Entry files by import path; "." is the package itself. */
  readonly entries: Readonly<Record<string, string>>;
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
  readonly threads?: readonly string[];
  /** Whether the package serves the console, which reads its page from the folder `console` beside the bundle. */
  readonly hasConsolePage?: boolean;
  /**
   * Whether the package needs no other packages, because it does not talk to brokers. All other packages need codecs for compression, which are loaded at run
   * time.
   */
  readonly isComplete?: boolean;
  /** Other published packages that this one depends on instead of bundling them, so that it shares their classes with the user's program. */
  readonly uses?: readonly string[];
  /** Optional peer dependencies, with version ranges: a user installs them for the features that need them. */
  readonly peers?: Readonly<Record<string, string>>;
  /** Optional dependencies, with version ranges: npm installs them if they support the platform, and the package works without them. */
  readonly optional?: Readonly<Record<string, string>>;
}

/** The entry files of all packages. */
export const publishedEntries = (): string[] => publishedPackages.flatMap(({ entries }) => Object.values(entries));

/**
 * The package koffi is needed for Kerberos logins, which load it on first use (docs/decisions/0009), and to lock the directories of logs and of streams
 * applications (docs/design/log.md).
 */
const koffi = { koffi: "^3.3.4" };

export const publishedPackages: readonly PublishedPackage[] = [
  {
    name: "blumfeld",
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
    description: "A Kafka client in TypeScript: producer, consumer, admin. Works with any Kafka cluster.",
    keywords: ["kafka", "client", "producer", "consumer"],
    entries: { ".": "client/index.ts" },
    commands: {},
    isClient: true,
    peers: koffi,
  },
  {
    name: "@blumfeld/kafkajs",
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
    description:
      "Writes plug-ins for Kafka Connect without a JVM: sources, sinks, transforms and converters in TypeScript, with functions that test them without a cluster.",
    keywords: ["kafka", "kafka-connect", "connector", "plugin"],
    entries: { ".": "platform/connect/plug-in.ts" },
    commands: {},
    isClient: true,
    isComplete: true,
  },
  {
    name: "@blumfeld/sql",
    description:
      "Apache Flink's Table API and DataStream API in TypeScript on any Kafka cluster, without a JVM, and functions for SQL whose types the compiler checks.",
    keywords: ["kafka", "sql", "flink", "stream-processing"],
    entries: { ".": "platform/sql/api/index.ts", "./functions": "platform/sql/functions/user/index.ts" },
    commands: {},
    threads: ["sql-subtask"],
    isClient: true,
    needsRequire: true,
    uses: ["@blumfeld/client"],
    optional: koffi,
  },
  {
    name: "@blumfeld/streams",
    description:
      "Kafka Streams in TypeScript: streams, tables, windows and joins inside a Node program, with state that survives a crash.",
    keywords: ["kafka", "kafka-streams", "stream-processing"],
    entries: { ".": "platform/streams/index.ts", "./test-driver": "platform/streams/test-driver/index.ts" },
    commands: {},
    isClient: true,
    uses: ["@blumfeld/client"],
    optional: koffi,
  },
  {
    name: "@blumfeld/testkit",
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
