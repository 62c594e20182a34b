// Divides the long runs into slices of some minutes. A run's first slice is its short form in long-runs.ts. The further
// ones here are the rest of its full form, so that no test is left to the nightly run.
import { compat, longRuns, ofNode, onNode, overSockets, packageManagers } from "./long-runs.ts";
import { type Check, check } from "./steps.ts";

/** A slice's name and its command. The default is the run of `compat` with that name. */
type Slice = readonly [name: string, command?: string];

const onThreeNodes = (names: string): string => compat(`--nodes 3 ${names}`);
const assignors = "groups-range groups-roundrobin groups-sticky groups-cooperative-sticky groups-consumer";
const mixedQuorum = "mixed-kafka-controller mixed-voters";
const mixedJoins = "mixed-voter-joins-kafka mixed-kafka-voter-joins";
const mixedTools = "mixed-delayed kafka-tools-cluster";

/** By the name of the long run. */
export const furtherSlices: Readonly<Record<string, readonly Slice[]>> = {
  "older-node": [
    ["node-22", onNode(22, `${ofNode} ${overSockets}`)],
    ["node-24", onNode(24, `${ofNode} ${overSockets}`)],
  ],
  installs: [
    ["installs-tarballs", check("installs --from tarballs")],
    ["installs-git", check("installs --node 20 --node 22 --node 24 --from git")],
  ],
  wine: [["wine-tests", check("machines wine-tests")]],
  machines: [
    ["machines-arm64", check("machines arm64")],
    ["machines-managers", `${check("machines pnpm yarn bun")} && ${packageManagers}`],
  ],
  executables: [["executables-linux", check("machines executable arm64-executable")]],
  groups: [
    ["groups-assignors", compat(`java-groups kafka-tools-groups ${assignors}`)],
    ["share-and-transactions", compat("share transactions")],
    ["transactions-answers"],
  ],
  "three-nodes": [
    ["three-nodes-clients", onThreeNodes("franz-go sarama kafka-go kafkajs platformatic-kafka kafkajs-programs")],
    ["three-nodes-tools", onThreeNodes("kcat kcat-forms kafka-tools kafka-tool-names")],
    ["three-nodes-groups", onThreeNodes("groups")],
    ["three-nodes-transactions", onThreeNodes("share transactions")],
  ],
  deploy: [["deploy-chart"], ["deploy-kubernetes"], ["deploy-alerts"], ["deploy-release"]],
  image: [["deploy-docker"], ["deploy-systemd"], ["deploy-compose"], ["deploy-testcontainers"]],
  security: [
    ["security-rights", compat("security-authorization security-tools security-metrics")],
    ["security-clients", compat("security-franz-go security-kafkajs gssapi")],
  ],
  mixed: [
    ["mixed-quorum", compat(mixedQuorum)],
    ["mixed-joins", compat(mixedJoins)],
    ["mixed-tools", compat(mixedTools)],
  ],
  "rolling-upgrade": [["rolling-upgrade-0.4"], ["rolling-upgrade-0.3"]],
  formats: [
    ["formats-kafka", compat("formats-kafka-dynamic formats-kafka-storage-static formats-kafka-storage-dynamic")],
    ["formats-ours", compat("formats-storage-static formats-start-static formats-start-dynamic")],
  ],
  "kafka-4.3": [
    ["kafka-4.3-quorum", compat(`--kafka 4.3 ${mixedQuorum} ${mixedJoins}`)],
    ["kafka-4.3-tools", compat(`--kafka 4.3 ${mixedTools} kafka-opens-ours`)],
  ],
  bucket: [["bucket-kafka-tools"], ["bucket-franz-go"]],
  lake: [
    ["lake-catalogs"],
    // The hunt and the nightly run have all 50 kills.
    ["lake-kills", `COMPAT_FAULTS=10 ${compat("lake-kills")}`],
  ],
  connect: [
    ["connect-kills"],
    ["connect-queues"],
    ["connect-logins"],
    ["connect-generated"],
    ["connect-debezium-sink"],
  ],
  standby: [["standby-source"], ["standby-backup"]],
  "cdc-postgres": [["cdc-postgres-all", compat("cdc-postgres")]],
  streams: [["streams-topologies"]],
  sql: [["sql-queries"], ["sql-queries-known", `BLUMFELD_SEED=840284595 ${compat("sql-queries")}`]],
  console: [["console-cluster"], ["console-services"], ["console-use"]],
};

/** These slices belong to the release's list, although others of their long runs check behaviour. */
const releaseSlices = new Set([
  // They repeat a suite with another version or layout.
  ...["cdc-postgres", "formats-kafka", "formats-ours", "bucket-kafka-tools", "bucket-franz-go"],
  ...["rolling-upgrade-0.4", "rolling-upgrade-0.3"],
  // They gain from fresh seeds, which the hunt gives them.
  ...["sql-queries", "sql-queries-known", "streams-topologies"],
]);

const dockerMachineSlices = new Set([
  ...["deploy-chart", "deploy-kubernetes", "deploy-alerts"],
  ...["image", "deploy-docker", "deploy-systemd", "deploy-compose", "deploy-testcontainers"],
]);

export const slices: readonly Check[] = longRuns.flatMap(({ full, slice = full, ...run }) => {
  const own: readonly Slice[] = [[run.name, slice], ...(furtherSlices[run.name] ?? [])];
  return own.map(([name, command = compat(name)]) => ({
    ...run,
    stage: "long",
    name,
    command,
    isForRelease: run.isForRelease === true || releaseSlices.has(name),
    isSearch: name === "sql-queries",
    // A release needs a quarter of an hour of CPU time, so it misses its deadline if it has to share a core.
    isAlone: run.isAlone === true || name === "deploy-release",
    needsDockerMachine: dockerMachineSlices.has(name),
  }));
});
