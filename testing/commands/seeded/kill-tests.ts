// The kill tests: real processes under load are killed, paused and cut off. A seed repeats the plan but not its timing,
// so CI keeps one seed for each, and the hunt gives them fresh ones.
import { groupFolders, replicationFolders } from "./checks.ts";

export interface KillTest {
  readonly name: string;
  readonly folders: readonly string[];
  /** The words after `npm run check --` for the form of CI and the hunt, and for the nightly run. Both lack `--seed`. */
  readonly short: string;
  readonly full: string;
  readonly ciSeed: number;
}

const clientFolders = ["client/producer", "client/consumer"];

export const killTests: readonly KillTest[] = [
  {
    name: "crash",
    folders: ["core/log", "host/disk", "broker/partition"],
    short: "crash --kills 20",
    full: "crash --kills 200",
    ciSeed: 8231,
  },
  {
    name: "streams-kills",
    folders: ["platform/streams", "platform/state", ...clientFolders],
    short: "streams-kills --orders 12000 --instances 2 --partitions 4 --kills 4 --kill-every 0.3 --minutes 5",
    full: "streams-kills",
    ciSeed: 1,
  },
  {
    name: "sql-kills",
    folders: [
      "platform/sql/jobs",
      "platform/sql/connectors/kafka",
      "platform/sql/operators",
      "platform/state",
      ...clientFolders,
    ],
    short: "sql-kills --faults 4 --minutes 5",
    full: "sql-kills",
    ciSeed: 1,
  },
  {
    name: "query-faults",
    folders: ["platform/ksql/server", "platform/ksql/engine"],
    short: "query-faults --seeds 3",
    full: "query-faults --seeds 120",
    ciSeed: 1,
  },
  {
    name: "budgets",
    folders: ["platform/sql/gateway", "platform/service/rights", "platform/connectors/datagen"],
    short: "budgets --seeds 9",
    full: "budgets --seeds 460",
    ciSeed: 18,
  },
  {
    name: "exactly-once",
    folders: [...groupFolders, ...clientFolders],
    short: "exactly-once --records 20000 --kills 3 --kill-every 1 --messages 20 --minutes 5",
    full: "exactly-once",
    ciSeed: 1,
  },
  {
    name: "chaos",
    folders: [...replicationFolders, "core/quorum"],
    short: "chaos --minutes 1",
    full: "chaos --minutes 20",
    ciSeed: 1,
  },
  {
    name: "chaos-bucket",
    folders: ["broker/bucket"],
    short: "chaos --bucket --minutes 1",
    full: "chaos --bucket --minutes 20",
    ciSeed: 1,
  },
  {
    name: "migrations",
    folders: ["base", "cdc", "postgres-cdc", "mysql-cdc", "mongodb", "iceberg", "jdbc", "elasticsearch"].map(
      (name) => `platform/connectors/${name}`,
    ),
    short: "migrations --seeds 4",
    full: "migrations --seeds 200 --search",
    ciSeed: 3,
  },
  {
    name: "world",
    folders: ["platform", "client", "apps/cli/services"],
    short: "world --events days,crash",
    full: "world --long --events days,tear,abort,freeze,grow,lose,password",
    ciSeed: 1,
  },
  {
    name: "world-switches",
    folders: ["platform/standby", "apps/cli/standby"],
    short: "world --events return,reclaim",
    full: "world --long --events switch,return,force,reclaim",
    ciSeed: 2,
  },
  {
    name: "world-restores",
    folders: ["platform/standby", "platform/sql/failover", "apps/cli/standby"],
    short: "world --events rebuild,rewind,rehearse,clone,wipe,takeover",
    full: "world --long --events rebuild,rewind,rehearse,clone,wipe,takeover",
    ciSeed: 2,
  },
];
