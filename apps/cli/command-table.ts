// The commands by name. A command's module is loaded only when the command is called; `blum --help` loads none. The module exports a function that creates
// commander's Command with its options, examples and action.

import type { CommandRow } from "@blumfeld/terminal/command-row";
import type { CliIo } from "@blumfeld/terminal/io";
import { serviceTable, titleWithArticle } from "./services/service-table.ts";

export const commandTable: readonly CommandRow[] = [
  {
    name: "start",
    summary: "start a broker here, with or without a server.properties",
    load: async (io) => (await import("./commands/start.ts")).createStartCommand(io),
  },
  {
    name: "topic",
    summary: "create, list, describe, alter and delete topics",
    load: async (io) => (await import("./commands/topic.ts")).createTopicCommand(io),
  },
  {
    name: "config",
    summary: "show and change the settings of topics, brokers and groups",
    load: async (io) => (await import("./commands/config.ts")).createConfigCommand(io),
  },
  {
    name: "cluster",
    summary: "show the cluster: brokers, controller, features",
    load: async (io) => (await import("./commands/cluster.ts")).createClusterCommand(io),
  },
  {
    name: "group",
    summary: "show groups and their lag, reset their offsets, delete them",
    load: async (io) => (await import("./commands/group.ts")).createGroupCommand(io),
  },
  {
    name: "share-group",
    summary: "show share groups and their members, reset their offsets, delete them",
    load: async (io) => (await import("./commands/share-group.ts")).createShareGroupCommand(io),
  },
  {
    name: "transaction",
    summary: "show transactions and a partition's producers, abort hanging transactions",
    load: async (io) => (await import("./commands/transaction.ts")).createTransactionCommand(io),
  },
  {
    name: "acl",
    summary: "show and change ACLs",
    load: async (io) => (await import("./commands/acl.ts")).createAclCommand(io),
  },
  {
    name: "team",
    summary: "give a team a prefix with all that its work needs",
    load: async (io) => (await import("./commands/team.ts")).createTeamCommand(io),
  },
  {
    name: "secret",
    summary: "store passwords that connectors and SQL tables refer to",
    load: async (io) => (await import("./commands/secret.ts")).createSecretCommand(io),
  },
  {
    name: "role",
    summary: "grant sets of permissions by name",
    load: async (io) => (await import("./commands/role.ts")).createRoleCommand(io),
  },
  {
    name: "user",
    summary: "list users with passwords, set passwords, delete them",
    load: async (io) => (await import("./commands/user.ts")).createUserCommand(io),
  },
  {
    name: "quota",
    summary: "list, set and remove quotas of clients",
    load: async (io) => (await import("./commands/quota.ts")).createQuotaCommand(io),
  },
  {
    name: "plan",
    summary: "show how a cluster differs from a YAML file",
    load: async (io) => (await import("./commands/plan.ts")).createPlanCommand(io),
  },
  {
    name: "apply",
    summary: "change a cluster to match a YAML file",
    load: async (io) => (await import("./commands/plan.ts")).createApplyCommand(io),
  },
  {
    name: "doctor",
    summary: "check a cluster for problems, and show what to do about them",
    load: async (io) => (await import("./commands/doctor.ts")).createDoctorCommand(io),
  },
  {
    name: "top",
    summary: "watch a cluster: throughput, groups and their lag, brokers",
    load: async (io) => (await import("./commands/top.ts")).createTopCommand(io),
  },
  {
    name: "sniff",
    summary: "show each request and response between clients and a cluster",
    load: async (io) => (await import("./commands/sniff.ts")).createSniffCommand(io),
  },
  {
    name: "profile",
    summary: "save the addresses and logins of clusters under names",
    load: async (io) => (await import("./commands/profile.ts")).createProfileCommand(io),
  },
  {
    name: "produce",
    summary: "write records into a topic: lines, JSON lines, files",
    load: async (io) => (await import("./commands/produce.ts")).createProduceCommand(io),
  },
  {
    name: "consume",
    summary: "print records of topics: values, a format of your choice, JSON lines",
    load: async (io) => (await import("./commands/consume.ts")).createConsumeCommand(io),
  },
  {
    name: "kcat",
    summary: "produce, consume and list metadata with kcat's options",
    load: async (io) => (await import("@blumfeld/kafka-tools/kcat")).createKcatCommand(io),
  },
  {
    name: "schema",
    summary: "schemas: list, register and check them, write TypeScript types",
    load: async (io) => (await import("./commands/schema.ts")).createSchemaCommand(io),
  },
  {
    name: "sql",
    summary: "run Apache Flink's SQL: a statement, a script or a prompt",
    load: async (io) => (await import("./commands/sql.ts")).createSqlCommand(io),
  },
  {
    name: "ksql",
    summary: "run ksqlDB's SQL: a prompt, tests, migrations, and moving from ksqlDB",
    load: async (io) => (await import("./commands/ksql.ts")).createKsqlCommand(io),
  },
  {
    name: "mirror",
    summary: "copy topics and groups from one cluster to another",
    load: async (io) => (await import("./commands/mirror.ts")).createMirrorCommand(io),
  },
  {
    name: "standby",
    summary: "follow another cluster at the same offsets, and switch to this one",
    load: async (io) => (await import("./standby/standby-command.ts")).createStandbyCommand(io),
  },
  {
    name: "backup",
    summary: "copy a cluster continuously into a folder or a bucket",
    load: async (io) => (await import("./standby/backup-command.ts")).createBackupCommand(io),
  },
  {
    name: "restore",
    summary: "bring back a cluster or a topic from a backup, as of any moment",
    load: async (io) => (await import("./standby/restore-command.ts")).createRestoreCommand(io),
  },
  {
    name: "connector",
    summary: "connectors: create, show, pause, restart and delete them",
    load: async (io) => (await import("./commands/connector.ts")).createConnectorCommand(io),
  },
  {
    name: "notice",
    summary: "list and dismiss notices about missing, repeated or doubtful data",
    load: async (io) => (await import("./commands/notice.ts")).createNoticeCommand(io),
  },
  {
    name: "lake",
    summary: "topics as Apache Iceberg tables",
    load: async (io) => (await import("./lake/lake-command.ts")).createLakeCommand(io),
  },
  {
    name: "cdc",
    summary: "check whether a database's changes can be read",
    load: async (io) => (await import("./commands/cdc.ts")).createCdcCommand(io),
  },
  {
    name: "verify",
    summary: "compare a database's table with its copy, and show the rows that differ",
    load: async (io) => (await import("./verify/verify-command.ts")).createVerifyCommand(io),
  },
  {
    name: "resync",
    summary: "read one table of a database again, so that its copies are equal to it",
    load: async (io) => (await import("./commands/resync.ts")).createResyncCommand(io),
  },
  {
    name: "streams",
    summary: "Kafka Streams programs: describe and try a topology, reset an application",
    load: async (io) => (await import("./streams/streams-command.ts")).createStreamsCommand(io),
  },
  {
    name: "tier",
    summary: "show the segments in remote storage",
    load: async (io) => (await import("./commands/tier.ts")).createTierCommand(io),
  },
  {
    name: "storage",
    summary: "format and inspect data directories; generate a random id",
    load: async (io) => (await import("./commands/storage.ts")).createStorageCommand(io),
  },
  {
    name: "fsck",
    summary: "check a data directory while its node is stopped; repair it",
    load: async (io) => (await import("./commands/fsck.ts")).createFsckCommand(io),
  },
  {
    name: "dump",
    summary: "print the contents of a segment, index, snapshot, checkpoint or directory",
    load: async (io) => (await import("./commands/dump.ts")).createDumpCommand(io),
  },
  {
    name: "test",
    summary: "run any command against a temporary cluster",
    load: async (io) => (await import("./commands/test.ts")).createTestCommand(io),
  },
  {
    name: "fixture",
    summary: "run a temporary cluster for a test framework",
    load: async (io) => (await import("./commands/fixture.ts")).createFixtureCommand(io),
  },
  {
    name: "container",
    summary: "the entry point and the health check of the container image",
    load: async (io) => (await import("./commands/container.ts")).createContainerCommand(io, commandTable),
  },
  {
    name: "completion",
    summary: "print the completion script of bash, zsh or fish",
    load: async (io) => (await import("./commands/completion.ts")).createCompletionCommand(io, commandTable),
  },
  // Each service has a command of its own, such as `blum registry`. `blum sql start` and `blum ksql start` belong to the commands above.
  ...serviceTable
    .filter(({ name }) => name !== "sql" && name !== "ksql")
    .map((row) => ({
      name: row.name,
      summary: `start ${titleWithArticle(row)}, beside any Kafka cluster`,
      async load(io: CliIo) {
        if (row.name === "console") return (await import("./console/console-command.ts")).createConsoleCommand(io, row);
        if (row.name === "balancer")
          return (await import("./balance/balancer-command.ts")).createBalancerCommand(io, row);
        return (await import("./services/service-command.ts")).createServiceCommand(io, row);
      },
    })),
];
