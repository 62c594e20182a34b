// The seeded checks: generators of hostile situations in which a number, the seed, decides everything. A row in this
// table puts a check into every CI run, into the nightly runs and into the hunt.

export interface SeedOutcome {
  /** What went wrong, or null. A check may also throw. */
  readonly failure: string | null;
  /** What happened, event by event. It is printed above a failure, and for a single seed. */
  readonly trace?: string;
}

export type RunSeed = (seed: number, isTraced: boolean) => SeedOutcome | Promise<SeedOutcome>;

export interface SeededCheck {
  readonly name: string;
  /** The words after `npm run check --` that start it. */
  readonly words: string;
  /** The module below testing/commands, without `.ts`, and the name of its export of the type `RunSeed`. */
  readonly runSeed: readonly [module: string, name: string];
  /** The folders whose faults it finds. */
  readonly folders: readonly string[];
  /** How many seeds a CI run takes. They need about `ciSeedsSeconds` of one core. */
  readonly ciSeeds: number;
  /** How many seeds a long run takes. A run with at least so many must reach all of the check's rare branches. */
  readonly longSeeds: number;
  /** Whether it uses sockets or files in real time, so that a seed repeats the input but not the timing. */
  readonly isTimed?: boolean;
}

export const ciSeedsSeconds = 20;

export const replicationFolders = [
  "core/replication",
  "core/controller",
  "broker/replication",
  "broker/partition",
  "broker/controller",
];
export const balancerFolders = ["core/balance", "platform/balancer", "apps/cli/balance"];
export const groupFolders = ["core/coordinator", "broker/coordinators"];
export const lakeFolders = ["platform/iceberg", "platform/connectors/iceberg"];

export const seededChecks: readonly SeededCheck[] = [
  {
    name: "sim-quorum",
    words: "sim quorum",
    runSeed: ["sim/quorum/quorum-sim", "runQuorumSeed"],
    folders: ["core/quorum"],
    ciSeeds: 150,
    longSeeds: 1000,
  },
  {
    name: "sim-cluster",
    words: "sim cluster",
    runSeed: ["sim/cluster/cluster-sim", "runClusterSeed"],
    folders: [...replicationFolders, ...balancerFolders, ...groupFolders, "client"],
    ciSeeds: 10,
    longSeeds: 100,
  },
  {
    name: "sim-damage",
    words: "sim damage",
    runSeed: ["sim/damage/damage-sim", "runDamageSeed"],
    folders: ["core/log", "core/quorum", "broker/healing"],
    ciSeeds: 9,
    longSeeds: 300,
  },
  {
    name: "sim-bucket",
    words: "sim bucket",
    runSeed: ["sim/cluster/cluster-sim", "runBucketSeed"],
    folders: ["broker/bucket"],
    ciSeeds: 8,
    longSeeds: 100,
  },
  {
    name: "sim-lake",
    words: "sim lake",
    runSeed: ["sim/lake/lake-sim", "runLakeSeed"],
    folders: lakeFolders,
    ciSeeds: 16,
    longSeeds: 300,
  },
  {
    name: "sim-standby",
    words: "sim standby",
    runSeed: ["sim/standby/standby-sim", "runStandbySeed"],
    folders: ["platform/standby"],
    ciSeeds: 6,
    longSeeds: 100,
  },
  {
    name: "sim-client",
    words: "sim client",
    runSeed: ["sim/client/client-sim", "runClientSeed"],
    folders: ["client/consumer", "client/producer", "client/group", "client/handlers"],
    ciSeeds: 60,
    longSeeds: 2000,
  },
  {
    name: "sim-queue",
    words: "sim queue",
    runSeed: ["sim/client/queue-sim", "runQueueSeed"],
    folders: ["client/share", "client/handlers", "broker/share", "core/coordinator/share"],
    ciSeeds: 21,
    longSeeds: 1000,
  },
  {
    name: "sim-connect",
    words: "sim connect",
    runSeed: ["sim/connect/workers-sim", "runConnectSeed"],
    folders: ["platform/connect/herder"],
    ciSeeds: 4000,
    longSeeds: 20_000,
  },
  {
    name: "schedules",
    words: "schedules",
    runSeed: ["schedules/suites", "runSchedulesSeed"],
    folders: groupFolders,
    ciSeeds: 250,
    longSeeds: 20_000,
  },
  {
    name: "fuzz-frames",
    words: "fuzz frames",
    runSeed: ["fuzz/parser", "runParserSeed"],
    folders: ["core/protocol", "core/model"],
    ciSeeds: 20,
    longSeeds: 300,
  },
  {
    name: "fuzz-sockets",
    words: "fuzz sockets",
    runSeed: ["fuzz/broker", "runSocketSeed"],
    folders: ["broker/handlers", "broker/session", "host/transport"],
    ciSeeds: 2,
    longSeeds: 20,
    isTimed: true,
  },
  {
    name: "fuzz-log",
    words: "fuzz log",
    runSeed: ["fuzz/log", "runLogSeed"],
    folders: ["core/log", "core/compression"],
    ciSeeds: 15,
    longSeeds: 1000,
  },
  {
    name: "fuzz-json",
    words: "fuzz json",
    runSeed: ["fuzz/json", "runJsonSeed"],
    folders: ["core/columns", "core/json", "platform/sql/formats", "platform/ksql/formats"],
    ciSeeds: 200,
    longSeeds: 10_000,
  },
  {
    name: "streams-tables",
    words: "streams-tables",
    runSeed: ["streams-tables/run-seed", "runStreamsSeed"],
    folders: ["platform/streams"],
    ciSeeds: 2500,
    longSeeds: 200_000,
  },
  {
    name: "streams-restarts",
    words: "streams-restarts",
    runSeed: ["streams-restarts/run-seed", "runRestartsSeed"],
    folders: ["platform/streams", "platform/state"],
    ciSeeds: 300,
    longSeeds: 3000,
  },
  {
    name: "sql-tables",
    words: "sql-tables",
    runSeed: ["sql-tables/run-seed", "runTablesSeed"],
    folders: ["platform/sql/operators", "platform/sql/plan", "platform/sql/functions/aggregates"],
    ciSeeds: 300,
    longSeeds: 20_000,
  },
  {
    name: "sql-sources",
    words: "sql-sources",
    runSeed: ["sql-sources/run-seed", "runSourcesSeed"],
    folders: ["platform/sql/connectors", "platform/sql/formats", "platform/sql/plan", "platform/sql/catalog"],
    ciSeeds: 42,
    longSeeds: 1000,
    isTimed: true,
  },
  {
    name: "sql-edits",
    words: "sql-edits",
    runSeed: ["sql-edits/run-seed", "runEditsSeed"],
    folders: [
      "platform/sql/session",
      "platform/sql/jobs",
      "platform/sql/connectors",
      "apps/cli/project",
      "apps/cli/sql",
    ],
    ciSeeds: 3,
    longSeeds: 200,
    isTimed: true,
  },
  {
    name: "sql-restarts",
    words: "sql-restarts",
    runSeed: ["sql-restarts/run-seed", "runRestartsSeed"],
    folders: ["platform/sql/operators", "platform/sql/plan", "platform/state"],
    ciSeeds: 125,
    longSeeds: 5000,
  },
  {
    name: "sql-files",
    words: "sql-files",
    runSeed: ["sql-files/run-seed", "runFilesSeed"],
    folders: ["platform/sql/connectors/files", "platform/sql/formats"],
    ciSeeds: 2500,
    longSeeds: 50_000,
  },
  {
    name: "ksql-tables",
    words: "ksql-tables",
    runSeed: ["ksql-tables/run-seed", "runKsqlSeed"],
    folders: ["platform/ksql", "platform/streams"],
    ciSeeds: 400,
    longSeeds: 20_000,
  },
];

export function seededCheck(name: string): SeededCheck {
  const check = seededChecks.find((each) => each.name === name);
  if (check === undefined) throw new Error(`There is no seeded check ${name}.`);
  return check;
}

/** The shortest command that repeats one seed. */
export function repeatCommand({ words }: SeededCheck, seed: number): string {
  return `npm run check -- ${words} --seed ${seed}`;
}
