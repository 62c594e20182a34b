// The long runs. `.ci/run nightly` runs the full form of each, and CI and the hunt take their slices (slices.ts).
import { balancerFolders, groupFolders, lakeFolders, replicationFolders, seededChecks } from "../seeded/checks.ts";
import { killTests } from "../seeded/kill-tests.ts";
import { type Check, check } from "./steps.ts";

export interface LongRun extends Pick<Check, "name" | "sources" | "isAlone" | "isForRelease"> {
  /** The folders whose faults this run finds. A change in one of them selects it. */
  readonly folders: readonly string[];
  /** The command line of the full form. */
  readonly full: string;
  /** The command line of the short form. Default: the full form. */
  readonly slice?: string;
}

export const compat = (words: string): string => check(`compat ${words}`);
export const onNode = (major: number, filters: string): string =>
  `node --import tsx testing/commands/ci/on-node.ts ${major} ${filters}`;

/** The tests of what differs between versions of Node: sockets, files, zlib, crypto and timers. */
export const ofNode =
  "host/ core/compression core/security broker/session broker/security broker/fetch apps/server testing/suites/whole";
export const overSockets = "client/ testing/suites/security testing/suites/hostile";
export const longTest = (file: string): string => `BLUMFELD_LONG_TESTS=1 npx vitest run ${file}.long.test.ts`;
export const packageManagers = longTest("tools/package/package-managers");
const inCompat = (...names: string[]): string[] => names.map((name) => `testing/commands/compat/${name}`);
const connectors = (...names: string[]): string[] => names.map((name) => `platform/connectors/${name}`);

/** The long runs that have slices. Command lines may use the variable BLUMFELD_SEED. */
export const longRuns: readonly LongRun[] = [
  {
    name: "flood",
    folders: ["host/transport", "broker/listener", "broker/session"],
    sources: ["testing/commands/flood"],
    isAlone: true,
    full: check("flood --same-priority"),
    slice: check("flood --same-priority --seconds 3"),
  },
  {
    name: "costs",
    folders: [
      "core",
      "host",
      "broker",
      "client",
      "platform/sql",
      "platform/connect",
      "platform/service",
      "platform/state",
      "apps/server",
    ],
    sources: ["testing/commands/costs", "testing/commands/distance"],
    // On busy cores, requests that were sent side by side are counted as sequential round trips.
    isAlone: true,
    full: check("costs"),
  },
  {
    name: "soak",
    folders: ["client"],
    sources: ["testing/commands/soak"],
    isForRelease: true,
    full: check("soak --minutes 20"),
    slice: check("soak"),
  },
  {
    name: "older-node",
    folders: ["host"],
    sources: ["testing/commands/ci/on-node.ts"],
    // Vitest starts workers for all cores, and several such runs at once starve the tests that have deadlines.
    isAlone: true,
    isForRelease: true,
    full: [20, 22, 24].map((major) => onNode(major, `${ofNode} ${overSockets}`)).join(" && "),
    slice: onNode(20, `${ofNode} ${overSockets}`),
  },
  {
    name: "packages",
    folders: ["tools/package", "tools/build"],
    sources: ["testing/commands/packages"],
    isForRelease: true,
    full: check("packages"),
  },
  {
    name: "fixtures",
    folders: ["apps/fixtures", "apps/cli/temporary", "tools/fixtures", "tools/executable"],
    sources: ["testing/commands/fixtures", "apps/fixtures"],
    isForRelease: true,
    full: check("fixtures"),
  },
  {
    name: "wine",
    folders: ["host", "apps/cli"],
    sources: ["testing/commands/machines"],
    isForRelease: true,
    full: check("machines wine wine-tests"),
    slice: check("machines wine"),
  },
  {
    name: "machines",
    folders: ["host/disk", "host/system", "tools/package"],
    sources: ["testing/commands/machines"],
    isForRelease: true,
    full: `${check("machines caseless arm64 newest-node pnpm yarn bun")} && ${packageManagers}`,
    slice: check("machines caseless newest-node"),
  },
  {
    name: "executables",
    folders: ["tools/executable"],
    sources: ["testing/commands/machines"],
    isForRelease: true,
    full: check("machines executable wine-executable arm64-executable"),
    slice: check("machines wine-executable"),
  },
  {
    name: "installs",
    folders: ["tools/package", "tools/build"],
    sources: ["testing/commands/installs"],
    isForRelease: true,
    full: check("installs"),
    slice: check("installs --node 26 --from git"),
  },
  {
    name: "groups",
    folders: groupFolders,
    sources: inCompat(
      "members",
      "java-coordinators",
      "kafka-coordinator-tools",
      "transactions",
      "java",
      "librdkafka",
      "franz-go",
    ),
    full: compat("groups share transactions transactions-answers"),
    slice: compat("groups-mixed-classic groups-mixed-consumer share-members transactions-copy"),
  },
  {
    name: "three-nodes",
    folders: replicationFolders,
    sources: inCompat(
      "java",
      "librdkafka",
      "franz-go",
      "sarama",
      "kafka-go",
      "go",
      "js",
      "kafkajs",
      "platformatic-kafka",
      "kcat",
      "kafka-tools",
      "kafka-tool-names",
      "members",
    ),
    isForRelease: true,
    full: compat("--nodes 3"),
    slice: compat("--nodes 3 java librdkafka"),
  },
  {
    name: "client",
    folders: ["client"],
    sources: [...inCompat("client", "versions"), "testing/suites/client"],
    isForRelease: true,
    full: compat("client versions"),
  },
  {
    name: "repartition",
    folders: ["apps/operations/partitions"],
    sources: inCompat("repartition"),
    full: compat("repartition"),
  },
  {
    name: "shop-on-kafka",
    folders: ["examples/shop", "client/database", "apps/cli/project"],
    sources: ["examples/shop/shop.system.test.ts"],
    isForRelease: true,
    full: "BLUMFELD_SUBJECT=kafka npx vitest run examples/shop/shop.system.test.ts",
  },
  {
    name: "kafkajs",
    folders: ["platform/kafkajs"],
    sources: inCompat("kafkajs-programs"),
    full: compat("kafkajs-programs"),
  },
  {
    name: "deploy",
    folders: ["deploy", "tools/release"],
    sources: inCompat("deploy"),
    isForRelease: true,
    full: compat("deploy-files deploy-chart deploy-kubernetes deploy-alerts deploy-release"),
    slice: compat("deploy-files"),
  },
  {
    name: "image",
    folders: ["apps/cli/image", "deploy", "tools/executable"],
    sources: [
      ...inCompat("deploy", "testcontainers"),
      "apps/cli/image",
      "apps/cli/cluster/container-addresses.ts",
      "apps/cli/commands/container.ts",
      "broker/listener/published-ports.ts",
      "host/process/container-network.ts",
    ],
    isForRelease: true,
    full: compat("deploy-image deploy-docker deploy-systemd deploy-compose deploy-testcontainers"),
    slice: compat("deploy-image"),
  },
  {
    name: "security",
    folders: ["core/security", "host/security", "broker/security"],
    sources: inCompat("security", "gssapi", "java", "librdkafka", "franz-go", "kafkajs"),
    full: compat("security"),
    slice: compat("security-java security-librdkafka"),
  },
  {
    name: "mixed",
    folders: [...replicationFolders, "core/quorum"],
    sources: inCompat("mixed", "cluster-tools"),
    full: compat("mixed"),
    slice: compat("mixed-kafka-broker"),
  },
  {
    name: "rolling-upgrade",
    folders: [...replicationFolders, "broker/metadata", "broker/ownership"],
    sources: inCompat("mixed"),
    full: compat("rolling-upgrade rolling-upgrade-0.4 rolling-upgrade-0.3"),
    slice: compat("rolling-upgrade"),
  },
  {
    name: "formats",
    folders: ["core/quorum/storage", "broker/metadata"],
    sources: inCompat("data-dirs"),
    full: compat("formats"),
    slice: compat("formats-kafka-static formats-storage-dynamic"),
  },
  { name: "kafka-opens-ours", folders: ["core/log"], sources: inCompat("data-dirs"), full: compat("kafka-opens-ours") },
  {
    name: "kafka-4.3",
    folders: ["core/controller/image"],
    sources: inCompat("mixed", "cluster-tools", "data-dirs"),
    isForRelease: true,
    full: compat("--kafka 4.3 mixed kafka-opens-ours"),
    slice: compat("--kafka 4.3 mixed-kafka-broker"),
  },
  {
    name: "tier",
    folders: ["core/tiering", "broker/tiering", "host/remote"],
    sources: inCompat("tier"),
    full: compat("tier"),
  },
  {
    name: "registry",
    folders: ["platform/registry", "platform/schemas"],
    sources: inCompat("registry"),
    full: compat("registry"),
  },
  {
    name: "field-encryption",
    folders: ["platform/registry/client/rules", "platform/schemas/rewriting"],
    sources: inCompat("field-encryption"),
    full: compat("field-encryption"),
  },
  { name: "rest", folders: ["platform/rest-proxy"], sources: inCompat("rest"), full: compat("rest") },
  { name: "balancer", folders: balancerFolders, sources: inCompat("balancer"), full: compat("balancer") },
  {
    name: "bucket",
    folders: ["broker/bucket"],
    sources: inCompat("bucket"),
    full: compat("bucket"),
    slice: compat("bucket-kafka"),
  },
  {
    name: "lake",
    folders: [...lakeFolders, "platform/catalog"],
    sources: inCompat("lake"),
    full: compat("lake"),
    slice: compat("lake-apache-sink"),
  },
  {
    name: "tools",
    folders: ["platform/catalog", "platform/registry", "platform/rest-proxy", "platform/sql/gateway"],
    sources: inCompat("tools"),
    full: compat("tools"),
  },
  { name: "mqtt", folders: ["platform/mqtt"], sources: inCompat("mqtt"), full: compat("mqtt") },
  {
    name: "connect",
    folders: ["platform/connect", ...connectors("base", "jdbc", "s3")],
    sources: inCompat("connect"),
    full: compat("connect-worker connect-kills connect-queues connect-logins connect-generated connect-debezium-sink"),
    slice: compat("connect-worker"),
  },
  {
    name: "types",
    folders: ["platform/connect/registry", ...connectors("cdc", "jdbc", "s3", "elasticsearch")],
    sources: ["testing/commands/types"],
    isForRelease: true,
    full: check("types --seed $BLUMFELD_SEED"),
    slice: check("types --seed $BLUMFELD_SEED --share 0.02"),
  },
  {
    name: "standby",
    folders: ["platform/standby", "apps/cli/standby"],
    sources: inCompat("standby"),
    full: compat("standby"),
    slice: compat("standby-switch"),
  },
  {
    name: "connect-mongodb",
    folders: connectors("mongodb"),
    sources: inCompat("connect"),
    full: compat("connect-mongodb"),
  },
  {
    name: "connect-search",
    folders: connectors("elasticsearch"),
    sources: inCompat("connect"),
    full: compat("connect-search"),
  },
  {
    name: "connect-mirror",
    folders: connectors("mirror"),
    sources: inCompat("connect"),
    full: compat("connect-mirror"),
  },
  {
    name: "cdc-postgres",
    folders: connectors("cdc", "postgres-cdc"),
    sources: [...inCompat("cdc"), "testing/suites/cdc"],
    full: compat("cdc-postgres cdc-postgres-newest"),
    slice: compat("cdc-postgres-newest"),
  },
  { name: "cdc-mysql", folders: connectors("cdc", "mysql-cdc"), sources: inCompat("cdc"), full: compat("cdc-mysql") },
  {
    name: "streams",
    folders: ["platform/streams"],
    sources: inCompat("streams", "members-streams"),
    full: compat("streams streams-topologies"),
    slice: compat("streams"),
  },
  {
    name: "sql",
    folders: ["platform/sql"],
    sources: inCompat("sql"),
    full: compat("sql sql-queries"),
    slice: compat("sql"),
  },
  {
    name: "ksql",
    folders: ["platform/ksql"],
    sources: inCompat("ksql"),
    full: `COMPAT_FAULTS=12 ${compat("ksql")}`,
    slice: `COMPAT_FAULTS=2 ${compat("ksql")}`,
  },
  {
    name: "tutorials",
    folders: ["docs/start/tutorials", "testing/suites/tutorials"],
    sources: ["testing/commands/examples"],
    isAlone: true,
    isForRelease: true,
    full: longTest("testing/commands/examples/tutorials"),
  },
  {
    name: "languages",
    folders: ["docs/apps/languages"],
    sources: ["testing/commands/examples"],
    isAlone: true,
    isForRelease: true,
    full: longTest("testing/commands/examples/languages"),
  },
  {
    name: "console",
    folders: ["apps/console"],
    sources: inCompat("console"),
    full: compat("console"),
    slice: compat("console-records"),
  },
];

/** CI runs these in other stages than that of the slices. */
const runsOfStages: readonly LongRun[] = [
  ...seededChecks.map(({ folders, name, words }) => ({
    name,
    folders,
    full: check(`${words} --seed $BLUMFELD_SEED --long`),
  })),
  {
    name: "sim-planted",
    folders: ["testing/commands/sim", "host/simulated"],
    full: check("sim planted"),
    slice: check("sim planted --suite quorum"),
  },
  ...killTests.map((test) => ({
    ...test,
    full: check(`${test.full} --seed $BLUMFELD_SEED`),
  })),
  { name: "released", folders: [], full: check("released") },
  { name: "released-3", folders: [], full: check("released --format 3") },
  { name: "wagtail", folders: [], full: check("migrations --wagtail") },
  { name: "system", folders: [], full: "npm run --silent test:system" },
];

export const allLongRuns: readonly LongRun[] = [...runsOfStages, ...longRuns];
