// Who may do what in ksqlDB's server. The expected results are the rules of docs/reference/security.md.
import { expect } from "vitest";
import { type Actor, secrets, who } from "../actors.ts";
import { each, type Operation, type RouteRow, type Table } from "../table.ts";
import type { Response, World } from "../world.ts";
import { restoreConnector } from "./connect.ts";
import { runInConsole } from "./ksql-console.ts";
import { withdrawPermissions } from "./ksql-losses.ts";
import { fromStart, ksql, mustRun, on, openPush, ownPrefix, type Scene, setScene } from "./ksql-scene.ts";
import { changingRows, consoleRows, costlyRows, readingRows, type StatementRow } from "./ksql-statements.ts";

const { administrators, members, operators, owners, readers, users, writers } = who;
const shows = secrets.record.text;
const pushed = "SELECT note FROM payroll EMIT CHANGES";
const serviceId = "default_";

function socketRow(text: string, more: Readonly<Record<string, string>> = {}): RouteRow {
  const key = Buffer.alloc(16).toString("base64");
  const request = JSON.stringify({ ksql: `${text};`, streamsProperties: fromStart });
  return {
    may: readers,
    shows,
    query: `request=${encodeURIComponent(request)}`,
    headers: {
      connection: "upgrade",
      upgrade: "websocket",
      "sec-websocket-version": "13",
      "sec-websocket-key": key,
      ...more,
    },
    until: /"error":.*\}|done/,
    refusal: /"error":.*(permission|authoriz)/i,
  };
}

function routeRows(
  { copyId, totalsId }: Scene,
  pushId: () => Promise<string>,
  closed: () => Promise<void>,
): Table["rows"] {
  const lines = '{"target":"payroll_notes"}\n{"note":"new"}\n';
  return {
    ...each(["GET /healthcheck", "GET /chc/live", "GET /chc/ready"], { may: who.all }),
    "GET /": { may: users, yes: 307 },
    ...each(
      ["info", "v1/metadata", "v1/metadata/id", "status", "clusterStatus"].map((path) => `GET /${path}`),
      { may: users },
    ),
    "GET /is_valid_property/:name": { may: users, values: { name: "auto.offset.reset" } },
    "GET /status/:type/:name/:action": {
      may: members,
      no: 404,
      values: { type: "stream", name: "PAYROLL", action: "create" },
    },
    "POST /ksql": { may: users, body: { ksql: "SHOW STREAMS;" } },
    "POST /query": { may: readers, shows, body: { ksql: "SELECT * FROM payroll_totals;" } },
    "POST /query-stream": { may: readers, shows, body: { sql: `${pushed} LIMIT 1;`, properties: fromStart } },
    "GET /ws/query": socketRow(`${pushed} LIMIT 1`),
    "POST /inserts-stream": {
      may: writers,
      isHttp2: true,
      body: Buffer.from(lines),
      shows: '"ok"',
      refusal: /"error_code":403/,
    },
    "POST /close-query": async () => ({ may: owners, no: 400, body: { queryId: await pushId() }, undo: closed }),
    // The pattern is invalid, so that the server goes on.
    "POST /ksql/terminate": { may: administrators, yes: 400, body: { deleteTopicList: ["("] } },
    "POST /blumfeld/v1/plan": { may: users, body: { ksql: "CREATE TYPE planned AS INT;" } },
    "GET /blumfeld/v1/freshness": { may: users },
    "POST /blumfeld/v1/freshness": { may: users, body: { serviceId } },
    "GET /blumfeld/v1/notices": { may: users },
    "DELETE /blumfeld/v1/notices/:query": { may: operators, values: { query: copyId } },
    "POST /blumfeld/v1/facts": async () => {
      await pushId();
      return { may: users, body: { serviceId, ids: [copyId, totalsId] } };
    },
    "POST /blumfeld/v1/close-push": async () => ({
      may: owners,
      body: { serviceId, id: await pushId() },
      refusal: /"isClosed":false/,
      undo: closed,
    }),
    "POST /blumfeld/v1/rows": {
      may: readers,
      shows,
      body: {
        serviceId,
        queryId: totalsId,
        columnCount: 2,
        read: { partition: 0, range: [null, null], lookUp: null, after: null, lagMax: null },
      },
    },
  };
}

const sent =
  (way: string, send: (actor: Actor, text: string) => Promise<Response>) =>
  ([given, may, more]: StatementRow): Operation => {
    const textOf = typeof given === "string" ? () => given : given;
    return { ...more, may, name: `${textOf()} ${way}`, asked: textOf(), run: (actor) => send(actor, textOf()) };
  };

export async function ksqlTable(world: World): Promise<Table> {
  await restoreConnector(world);
  const scene = await setScene(world);
  const afterLosses = await withdrawPermissions(world);
  let push = await openPush(world, "owner", pushed, shows);
  const reopenPush = async (): Promise<void> => {
    await push.ended;
    push = await openPush(world, "owner", pushed, shows);
  };
  const overHttp1 = sent("over HTTP/1.1", (actor, text) => ksql(world, actor, text));
  const overHttp2 = sent("over HTTP/2", (actor, text) => ksql(world, actor, text, { isHttp2: true }));
  const overSocket = (name: string, row: RouteRow): Operation => ({
    ...row,
    name: `${name} over a WebSocket`,
    run: (actor) => world.send(actor, "ksql", { ...row, method: "GET", path: `/ws/query?${row.query}` }),
  });
  const rows: StatementRow[] = [
    ...readingRows(scene),
    ...changingRows(world, scene),
    [() => `EXPLAIN ${push.id}`, owners, { no: 400 }],
    [() => `TERMINATE ${push.id}`, owners, { no: 400, undo: reopenPush }],
  ];
  return {
    values: {},
    rows: routeRows(scene, async () => push.id, reopenPush),
    overHttp2: (route) => !/ws\/query|inserts-stream/.test(route),
    operations: [
      // The version changes with the login, so each statement is tried with all logins and in both versions.
      ...rows.map((row, index) =>
        ((index % 2 === 0) === (world.login === "bearer token") ? overHttp1 : overHttp2)(row),
      ),
      ...consoleRows(world, scene).map(sent("through the console", (actor, text) => runInConsole(world, actor, text))),
      overSocket("a pull query", socketRow("SELECT * FROM payroll_totals")),
      overSocket("PRINT", socketRow("PRINT 'payroll' FROM BEGINNING LIMIT 1")),
      // A browser sends a certificate or a remembered password for any page that asks.
      overSocket("another site's query", {
        ...socketRow(`${pushed} LIMIT 1`, { origin: "https://elsewhere.example" }),
        may: [],
      }),
      ...costlyRows(world, scene).map(overHttp1),
    ],
    async finish() {
      await mustRun(world, "owner", `TERMINATE ${push.id}; DROP STREAM payroll_shift_copy`);
      await push.ended;
      await afterLosses();
      const refused = await ksql(world, "owner", `CREATE STREAM mine ${on("payroll-ledger")} AS SELECT * FROM payroll`);
      expect(refused.text).toContain(`begin with ${ownPrefix}query_CSAS_MINE_;`);
      await checkDeletedTopic(world);
      await checkAuditLog(world, scene);
    },
  };
}

/** The brokers do not say who may read a topic that is gone, but the table's state is still there. */
async function checkDeletedTopic(world: World): Promise<void> {
  await world.cluster.admin.deleteTopic("payroll-totals");
  expect((await ksql(world, "writer", "SELECT * FROM payroll_totals")).text).not.toContain(shows);
  // The table is dropped, although the request fails.
  expect(await ksql(world, "owner", "DROP TABLE payroll_totals; EXPLAIN nothing")).toMatchObject({ status: 400 });
}

async function checkAuditLog({ cluster }: World, { totalsId }: Scene): Promise<void> {
  // Apache Kafka has no audit log.
  if (process.env.BLUMFELD_SUBJECT === "kafka") return;
  const request = (user: Actor, path: string, status: number) => ({
    event: "request",
    principal: `User:${user}`,
    path,
    status,
  });
  const refusal = (user: Actor, operation: string, resource: string) => ({
    principal: `User:${user}`,
    operation,
    resource,
    allowed: false,
  });
  for (const entry of [
    request("owner", "/ksql", 200),
    request("rival", "/ksql", 403),
    request("guest", "/query", 403),
    request("guest", "/inserts-stream", 403),
    request("owner", "/ksql/terminate", 403),
    { principal: "User:owner", operation: "DELETE", resource: "PAYROLL_TOTALS", allowed: true },
    refusal("writer", "READ", "payroll-totals"),
    refusal("reader", "WRITE", "payroll-ledger"),
    refusal("owner", "DELETE", "payroll-avro"),
    refusal("reader", "ALTER", totalsId),
  ])
    await cluster.audited({ service: "ksql", ...entry });
}
