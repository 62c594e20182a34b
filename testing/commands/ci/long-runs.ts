// The long runs. `.ci/run nightly` runs the full form of each, and every CI run takes the short form of some (choice.ts).

export interface LongRun {
  readonly name: string;
  /** The folders whose faults this run finds. A change in one of them selects it. */
  readonly folders: readonly string[];
  /** The command line of the full form. */
  readonly full: string;
  /** The command line of the short form. Default: the full form. */
  readonly slice?: string;
  /** About how long the short form takes on two cores. */
  readonly seconds: number;
  /** Whether the run keeps all cores busy or has tight timeouts, so that no other may run beside it. */
  readonly isAlone?: boolean;
}

const check = (words: string): string => `npm run --silent check -- ${words}`;
const compat = (words: string): string => check(`compat ${words}`);
const onNode = (major: number, filters: string): string =>
  `node --import tsx testing/commands/ci/on-node.ts ${major} ${filters}`;

/** The tests of what differs between versions of Node: sockets, files, zlib, crypto and timers. */
const ofNode =
  "host/ core/compression core/security broker/session broker/security broker/fetch apps/server testing/suites/whole";
const overSockets = "client/ testing/suites/security testing/suites/hostile";
const groups = ["core/coordinator", "broker/coordinators"];
const replication = [
  "core/replication",
  "core/controller",
  "broker/replication",
  "broker/partition",
  "broker/controller",
];
const balancer = ["core/balance", "platform/balancer", "apps/cli/balance"];
const lake = ["platform/iceberg", "platform/connectors/iceberg"];
const connectors = (...names: string[]): string[] => names.map((name) => `platform/connectors/${name}`);

export const longRuns: readonly LongRun[] = [
  {
    name: "fuzz-frames",
    folders: ["core/protocol", "core/model", "broker/handlers", "broker/session", "host/transport"],
    full: check("fuzz"),
    seconds: 60,
  },
  {
    name: "fuzz-log",
    folders: ["core/log", "core/compression"],
    full: check("fuzz log"),
    slice: check("fuzz log --histories 300 --flips 2000 --stride 37"),
    seconds: 60,
  },
  { name: "sim-quorum", folders: ["core/quorum"], full: check("sim quorum --seeds 1000"), seconds: 60 },
  { name: "sim-cluster", folders: [...replication, ...balancer], full: check("sim cluster --seeds 50"), seconds: 60 },
  {
    name: "sim-connect",
    folders: ["platform/connect"],
    full: check("sim connect --seeds 10000"),
    slice: check("sim connect --seeds 500"),
    seconds: 30,
  },
  {
    name: "sim-planted",
    folders: ["testing/commands/sim", "host/simulated"],
    full: check("sim planted"),
    slice: check("sim planted --suite quorum"),
    seconds: 60,
  },
  {
    name: "schedules",
    folders: groups,
    full: check("schedules --count 100000"),
    slice: check("schedules --seed 2001 --count 2000"),
    seconds: 60,
  },
  {
    name: "crash",
    folders: ["core/log", "host/disk", "broker/partition"],
    full: check("crash --kills 200"),
    slice: check("crash --kills 20"),
    seconds: 60,
  },
  {
    name: "exactly-once",
    folders: [...groups, "client/producer", "client/consumer"],
    full: check("exactly-once"),
    slice: check("exactly-once --records 20000 --kills 3 --kill-every 1 --messages 20 --minutes 5"),
    seconds: 30,
  },
  {
    name: "streams-kills",
    folders: ["platform/streams", "platform/state"],
    full: check("streams-kills"),
    slice: check("streams-kills --orders 12000 --instances 2 --partitions 4 --kills 4 --kill-every 0.3 --minutes 5"),
    seconds: 60,
  },
  {
    name: "streams-restarts",
    folders: ["platform/streams", "platform/state"],
    full: check("streams-restarts"),
    slice: check("streams-restarts --share 0.3 --memory-disk"),
    seconds: 30,
  },
  {
    name: "streams-tables",
    folders: ["platform/streams"],
    full: check("streams-tables --count 200000"),
    slice: check("streams-tables --count 4000"),
    seconds: 30,
  },
  {
    name: "sql-restarts",
    folders: ["platform/sql/operators", "platform/sql/plan"],
    full: check("sql-restarts"),
    slice: check("sql-restarts --queries 500 --items 200 --seed 1"),
    seconds: 30,
  },
  {
    name: "sql-tables",
    folders: ["platform/sql/operators", "platform/sql/plan", "platform/sql/functions/aggregates"],
    full: check("sql-tables"),
    slice: check("sql-tables --queries 600 --seed 1"),
    seconds: 30,
  },
  {
    name: "sql-kills",
    folders: ["platform/sql/jobs", "platform/sql/connectors/kafka"],
    full: check("sql-kills"),
    slice: check("sql-kills --faults 4 --minutes 5 --seed 1"),
    seconds: 60,
  },
  {
    name: "chaos",
    folders: [...replication, "core/quorum"],
    full: check("chaos --minutes 20"),
    slice: check("chaos --minutes 1"),
    seconds: 90,
    isAlone: true,
  },
  {
    name: "flood",
    folders: ["host/transport", "broker/listener", "broker/session"],
    full: check("flood --same-priority"),
    slice: check("flood --same-priority --seconds 3"),
    seconds: 90,
    isAlone: true,
  },
  { name: "soak", folders: ["client"], full: check("soak --minutes 20"), slice: check("soak"), seconds: 65 },
  {
    name: "newer-node",
    folders: ["host"],
    full: [22, 24].map((major) => onNode(major, `${ofNode} ${overSockets}`)).join(" && "),
    slice: onNode(24, ofNode),
    seconds: 90,
    isAlone: true,
  },
  { name: "packages", folders: ["tools/package", "tools/build"], full: "npm run --silent package:check", seconds: 180 },
  {
    name: "groups",
    folders: groups,
    full: compat("groups share transactions transactions-answers"),
    slice: compat("groups-mixed-classic groups-mixed-consumer share-members transactions-copy"),
    seconds: 120,
    isAlone: true,
  },
  {
    name: "three-nodes",
    folders: replication,
    full: compat("--nodes 3"),
    slice: compat("--nodes 3 java librdkafka"),
    seconds: 120,
    isAlone: true,
  },
  { name: "client", folders: ["client"], full: compat("client versions"), seconds: 180, isAlone: true },
  { name: "kafkajs", folders: ["platform/kafkajs"], full: compat("kafkajs-programs"), seconds: 60 },
  {
    name: "deploy",
    folders: ["deploy", "tools/release"],
    full: compat("deploy"),
    slice: compat("deploy-files"),
    seconds: 40,
  },
  {
    name: "security",
    folders: ["core/security", "host/security", "broker/security"],
    full: compat("security"),
    slice: compat("security-java security-librdkafka"),
    seconds: 90,
  },
  {
    name: "mixed",
    folders: [...replication, "core/quorum"],
    full: compat("mixed"),
    slice: compat("mixed-kafka-broker"),
    seconds: 90,
    isAlone: true,
  },
  { name: "kafka-opens-ours", folders: ["core/log"], full: compat("kafka-opens-ours"), seconds: 120 },
  {
    name: "kafka-4.3",
    folders: ["core/controller/image"],
    full: compat("--kafka 4.3 mixed kafka-opens-ours"),
    slice: compat("--kafka 4.3 mixed-kafka-broker"),
    seconds: 90,
    isAlone: true,
  },
  { name: "tier", folders: ["core/tiering", "broker/tiering", "host/remote"], full: compat("tier"), seconds: 90 },
  { name: "registry", folders: ["platform/registry", "platform/schemas"], full: compat("registry"), seconds: 90 },
  {
    name: "field-encryption",
    folders: ["platform/registry/client/rules", "platform/schemas/rewriting"],
    full: compat("field-encryption"),
    seconds: 90,
  },
  { name: "rest", folders: ["platform/rest-proxy"], full: compat("rest"), seconds: 60 },
  { name: "balancer", folders: balancer, full: compat("balancer"), seconds: 300, isAlone: true },
  {
    name: "sim-bucket",
    folders: ["broker/bucket"],
    full: check("sim bucket --seeds 1000"),
    slice: check("sim bucket --seeds 30"),
    seconds: 30,
  },
  {
    name: "chaos-bucket",
    folders: ["broker/bucket"],
    full: check("chaos --bucket --minutes 20"),
    slice: check("chaos --bucket --minutes 1"),
    seconds: 100,
    isAlone: true,
  },
  {
    name: "bucket",
    folders: ["broker/bucket"],
    full: compat("bucket"),
    slice: compat("bucket-kafka"),
    seconds: 60,
    isAlone: true,
  },
  {
    name: "sim-lake",
    folders: lake,
    full: check("sim lake --seeds 2000"),
    slice: check("sim lake --seeds 50"),
    seconds: 30,
  },
  {
    name: "lake",
    folders: [...lake, "platform/catalog"],
    full: compat("lake"),
    slice: compat("lake-apache-sink"),
    seconds: 180,
    isAlone: true,
  },
  { name: "mqtt", folders: ["platform/mqtt"], full: compat("mqtt"), seconds: 60 },
  {
    name: "connect",
    folders: ["platform/connect", ...connectors("base", "jdbc", "s3")],
    full: compat("connect-worker connect-kills connect-queues connect-logins connect-generated connect-debezium-sink"),
    slice: compat("connect-worker"),
    seconds: 120,
  },
  {
    name: "types",
    folders: ["platform/connect/registry", ...connectors("cdc", "jdbc", "s3", "elasticsearch")],
    full: check("types"),
    slice: check("types --seed 1 --share 0.02"),
    seconds: 180,
  },
  { name: "connect-mongodb", folders: connectors("mongodb"), full: compat("connect-mongodb"), seconds: 120 },
  { name: "connect-search", folders: connectors("elasticsearch"), full: compat("connect-search"), seconds: 120 },
  { name: "connect-mirror", folders: connectors("mirror"), full: compat("connect-mirror"), seconds: 120 },
  {
    name: "cdc-postgres",
    folders: connectors("cdc", "postgres-cdc"),
    full: compat("cdc-postgres cdc-postgres-newest"),
    slice: compat("cdc-postgres-newest"),
    seconds: 90,
  },
  { name: "cdc-mysql", folders: connectors("cdc", "mysql-cdc"), full: compat("cdc-mysql"), seconds: 240 },
  {
    name: "streams",
    folders: ["platform/streams"],
    full: compat("streams streams-topologies"),
    slice: compat("streams"),
    seconds: 90,
  },
  {
    name: "sql",
    folders: ["platform/sql"],
    full: compat("sql sql-queries"),
    slice: compat("sql"),
    seconds: 180,
    isAlone: true,
  },
  {
    name: "sql-files",
    folders: ["platform/sql/connectors/files", "platform/sql/formats"],
    full: "FILE_SEEDS=50000 npx vitest run platform/sql/connectors/files/saved-files.test.ts",
    slice: "FILE_SEEDS=2000 npx vitest run platform/sql/connectors/files/saved-files.test.ts",
    seconds: 20,
  },
  {
    name: "ksql",
    folders: ["platform/ksql"],
    full: `COMPAT_FAULTS=12 ${compat("ksql")}`,
    slice: `COMPAT_FAULTS=2 ${compat("ksql")}`,
    seconds: 60,
  },
  {
    name: "tutorials",
    folders: ["docs/tutorials", "testing/suites/tutorials"],
    full: "BLUMFELD_LONG_TESTS=1 npx vitest run testing/commands/examples/tutorials.long.test.ts",
    seconds: 120,
    isAlone: true,
  },
  {
    name: "console",
    folders: ["apps/console"],
    full: compat("console"),
    slice: compat("console-records"),
    seconds: 200,
    isAlone: true,
  },
];
