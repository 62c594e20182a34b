// SQL jobs: three copy the orders, one of them at least once, and one as a team's member. One collects them in windows of
// their devices' time, and one counts them in a materialized table.

import { GatewayClient } from "@blumfeld/sql/client";
import { noOrder } from "../judge.ts";
import { commitRequests } from "../machine/trap.ts";
import type { User } from "../machine/users.ts";
import type { World } from "../world.ts";
import { ordersTopic, type Part, type Work } from "./part.ts";

/** Returns the first field of the last result. */
async function run(
  world: World,
  settings: Record<string, string>,
  statements: readonly string[],
  user: User = "admin",
): Promise<string> {
  const gateway = { url: world.machine.site.urlOf("sql"), fetch: world.users.fetchAs(user) };
  const client = await GatewayClient.open(gateway, settings);
  let field = "";
  for (const statement of statements)
    for await (const { rows } of client.run(statement)) field = rows[0]?.fields[0] ?? field;
  await client.close();
  return field;
}

function countedIds(records: readonly (readonly [string, string])[]): number[] {
  const rows = records.map(([, value]): { id: number; n: number } => JSON.parse(value));
  return rows.flatMap(({ id, n }) => Array<number>(n).fill(id));
}

interface JobText {
  readonly input: string;
  readonly columns: string;
  readonly query: string;
  readonly isAtLeastOnce?: boolean;
  readonly owner?: User;
}

const copying: JobText = { input: ordersTopic, columns: "id INT", query: "SELECT id, 1 FROM orders" };

async function startJob(world: World, name: string, text: JobText): Promise<Work> {
  const { columns, input, isAtLeastOnce, owner, query } = text;
  const isOld = world.machine.needsOldSettings;
  const oldGuarantee = `, 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '${name}'`;
  const guarantee = isAtLeastOnce ? ", 'sink.delivery-guarantee' = 'at-least-once'" : isOld ? oldGuarantee : "";
  const isolation = isOld ? ", 'properties.isolation.level' = 'read_committed'" : "";
  const kafka = (): string =>
    `'connector' = 'kafka', 'format' = 'json', 'properties.bootstrap.servers' = '${world.machine.site.bootstrap}'`;
  const statements = (): string[] => [
    `CREATE TABLE orders (${columns}) WITH (${kafka()}, 'topic' = '${input}',
       'scan.startup.mode' = 'earliest-offset', 'json.ignore-parse-errors' = 'true'${isolation})`,
    `CREATE TABLE results (id INT, n BIGINT) WITH (${kafka()}, 'topic' = '${name}'${guarantee})`,
    `INSERT INTO results ${query}`,
  ];
  const settings = {
    "pipeline.name": name,
    ...((isOld || isAtLeastOnce) && { "execution.checkpointing.interval": "1 s" }),
    ...(owner === undefined && { "execution.checkpointing.savepoint-dir": "savepoints" }),
  };
  await world.users.createTopic(name);
  let jobId = await run(world, settings, statements(), owner);
  return {
    listing: () => ({ list: "jobs", key: jobId }),
    ...(!isAtLeastOnce && { commit: { by: "sql", request: commitRequests.endTransaction } }),
    output: async () => countedIds(await world.users.recordsOf(name)),
    status: () => world.users.call("admin", "sql", `GET /jobs/${jobId}/exceptions`),
    holds: {
      async stopped() {
        const savepoint = await run(world, settings, [`STOP JOB '${jobId}' WITH SAVEPOINT`]);
        return async () => {
          jobId = await run(world, { ...settings, "execution.state-recovery.path": savepoint }, statements());
        };
      },
    },
  };
}

export const sqlCopy: Part = {
  name: "sql-copy",
  guarantee: { delivery: "exactly once" },
  announcesGaps: true,
  holds: ["stopped"],
  start: (world) => startJob(world, "sql-copy", copying),
};

export const sqlAtLeastOnce: Part = {
  name: "sql-at-least-once",
  guarantee: { delivery: "at least once" },
  announcesGaps: true,
  holds: ["stopped"],
  start: (world) => startJob(world, "sql-at-least-once", { ...copying, isAtLeastOnce: true }),
};

/** The team's one grant must suffice for exactly once. */
export const sqlOfTeam: Part = {
  name: "ledger-copy",
  guarantee: { delivery: "exactly once" },
  holds: [],
  neededPath: "docs/decisions/0136-exactly-once-by-default.md",
  async start(world) {
    await world.machine.site.mustBlum("team", "create", "ledger", "--members=member", `--reads=topic:${ordersTopic}`);
    return startJob(world, this.name, { ...copying, owner: "member" });
  },
};

export const sqlTable: Part = {
  name: "sql-table",
  guarantee: { delivery: "exactly once" },
  announcesGaps: true,
  holds: ["stopped"],
  neededPath: "docs/sql/materialized-tables.md",
  async start(world) {
    const name = "sql-table";
    const alter = (change: string) => run(world, {}, [`ALTER MATERIALIZED TABLE \`${name}\` ${change}`]);
    await run(world, {}, [
      `CREATE TABLE orders (id INT) WITH ('connector' = 'kafka', 'topic' = '${ordersTopic}', 'format' = 'json',
         'properties.bootstrap.servers' = '${world.machine.site.bootstrap}', 'json.ignore-parse-errors' = 'true')`,
      `CREATE MATERIALIZED TABLE \`${name}\` AS SELECT id, COUNT(*) AS n FROM orders GROUP BY id`,
    ]);
    const { jobs } = await world.users.call<{ jobs: { jid: string; name: string }[] }>(
      "admin",
      "sql",
      "GET /jobs/overview",
    );
    const { jid } = jobs.find((job) => job.name === name)!;
    return {
      listing: () => ({ list: "jobs", key: jid }),
      commit: { by: "sql", request: commitRequests.endTransaction },
      output: async () =>
        countedIds([...new Map(await world.users.recordsOf(name))].filter(([, value]) => value !== "")),
      status: () => world.users.call("admin", "sql", `GET /jobs/${jid}/exceptions`),
      holds: {
        async stopped() {
          await alter("SUSPEND");
          return () => alter("RESUME");
        },
      },
    };
  },
};

export const sqlWindows: Part = {
  name: "sql-windows",
  guarantee: { delivery: "exactly once" },
  holds: ["stopped"],
  async start(world) {
    // With a single partition no order is late, so each must be in the result.
    const topic = "shop-timed";
    const columns = "id INT, ms BIGINT, ts AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR ts AS ts";
    const query = `SELECT id, COUNT(*) FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' SECOND))
      GROUP BY id, window_start, window_end`;
    await world.users.createTopic(topic);
    return {
      ...(await startJob(world, "sql-windows", { input: topic, columns, query })),
      // The added row closes the window of the last order.
      accept: (rows, producer) => producer.send(world.recordsOf(topic, [...rows, world.rowOf(noOrder)])),
    };
  },
};
