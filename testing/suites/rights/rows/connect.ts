// Who may do what in Kafka Connect.
import { join } from "node:path";
import { expect } from "vitest";
import { type Actor, secrets, who } from "../actors.ts";
import { each, type Operation, type Table } from "../table.ts";
import type { World } from "../world.ts";
import { secretName, secretReference, secretRows } from "./secrets.ts";

export const connectorName = "payroll-sink";
const at = `/connectors/${connectorName}`;
const strings = "org.apache.kafka.connect.storage.StringConverter";

export const sinkOf = ({ folder }: World) => ({
  "connector.class": "FileStreamSink",
  file: join(folder, "copy.txt"),
  topics: "payroll",
  "value.converter": strings,
});

/** Creates the owner's connector if it is missing, and waits until it runs. */
export async function restoreConnector(world: World): Promise<void> {
  const config = { ...sinkOf(world), "connection.password": secrets.password.text };
  await settled(() => world.send("owner", "connect", { method: "PUT", path: `${at}/config`, body: config }));
  await bringTo(world, "resume");
}

/** Waits until the worker has begun or finished a rebalance, during which it refuses changes. */
const settled = (send: () => Promise<{ readonly status: number; readonly text: string }>) =>
  expect
    .poll(async () => {
      const { status, text } = await send();
      return status < 300 || text;
    })
    .toBe(true);

export async function bringTo(world: World, action: "resume" | "stop"): Promise<void> {
  await settled(() => world.send("owner", "connect", { method: "PUT", path: `${at}/${action}` }));
  const states = async () => {
    const { text } = await world.send("owner", "connect", { method: "GET", path: `${at}/status` });
    return [...text.matchAll(/"state":"(\w+)"/g)].map(([, state]) => state);
  };
  await expect.poll(states, { interval: 20 }).toEqual(action === "stop" ? ["STOPPED"] : ["RUNNING", "RUNNING"]);
}

const failedName = "payroll-failed";

/** The ways to a connector whose error quotes the marked record. The operator may see the connector, but not the record. */
async function readingsOfFailedSink(world: World): Promise<Operation[]> {
  const failed = `/connectors/${failedName}`;
  const body = {
    ...sinkOf(world),
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
    "connection.password": secretReference,
    transforms: "cast",
    "transforms.cast.type": "Cast$Value",
    "transforms.cast.spec": "note:int32",
  };
  await settled(() => world.send("owner", "connect", { method: "PUT", path: `${failed}/config`, body }));
  const status = async () => (await world.send("owner", "connect", { method: "GET", path: `${failed}/status` })).text;
  await expect.poll(status).toContain(secrets.record.text);
  const reading = (service: "connect" | "console", path: string, may: readonly Actor[]): Operation => ({
    name: `GET ${path} beside a failed connector`,
    may,
    run: (actor) => world.send(actor, service, { method: "GET", path }),
  });
  return [
    ...["/status", "/tasks/0/status", "/tasks", "/logs"].flatMap((rest) => [
      reading("connect", failed + rest, who.operators),
      reading("console", `/api/connect${failed}${rest}`, who.operators),
    ]),
    reading("connect", "/connectors?expand=status", who.users),
    reading("connect", "/blumfeld/v1/freshness", who.users),
    reading("console", "/api/picture", who.users),
  ];
}

export async function connectTable(world: World): Promise<Table> {
  const undo = () => restoreConnector(world);
  await undo();
  const sink = sinkOf(world);
  const whileStopped = (body?: unknown) => async (actor: Actor) => {
    if (actor === "nobody") await bringTo(world, "stop");
    return { may: who.owners, body, ...(actor === "administrator" && { undo }) };
  };
  const removeNew = () => world.must("administrator", "connect", "DELETE /connectors/payroll-new");
  const source = { "connector.class": "FileStreamSource", topic: "payroll-copy", "value.converter": strings };
  /** Only the reach of a configuration is at stake here, so a refusal may also be one of validation. */
  const tried = (name: string, may: readonly Actor[], body: object): Operation => ({
    name: `a dry run that ${name}`,
    may,
    async run(actor) {
      const path = "/connector-plugins/any/config/dry-run";
      const response = await world.send(actor, "connect", {
        method: "PUT",
        path,
        body: { name: "payroll-try", ...body },
      });
      return response.status === 400 && /permission/.test(response.text) ? { ...response, status: 403 } : response;
    },
  });
  return {
    values: { connector: connectorName, task: "0", plugin: "FileStreamSink", logger: "connect", name: secretName },
    inConsole: (route) => /^GET (?!\/secrets)|^PUT \/connector-plugins/.test(route),
    rows: {
      ...(await secretRows(world, "connect")),
      ...each(["GET /", "GET /health", "GET /connector-plugins", "GET /connector-plugins/:plugin/config"], {
        may: who.users,
      }),
      "GET /blumfeld/v1/freshness": { may: who.users },
      "GET /connectors": { may: who.users, query: "expand=info&expand=status" },
      ...each(
        ["", "/config", "/tasks", "/status", "/tasks/:task/status", "/topics", "/logs", "/offsets"].map(
          (rest) => `GET /connectors/:connector${rest}`,
        ),
        { may: who.operators },
      ),
      "PUT /connector-plugins/:plugin/config/validate": { may: who.owners, body: { ...sink, name: connectorName } },
      "PUT /connector-plugins/:plugin/config/dry-run": { may: who.owners, body: { ...sink, name: "payroll-try" } },
      "POST /connectors": {
        may: who.owners,
        body: { name: "payroll-new", config: sink, initial_state: "STOPPED" },
        undo: removeNew,
      },
      "PUT /connectors/:connector/config": { may: who.owners, body: sink, undo },
      "PATCH /connectors/:connector/config": { may: who.owners, body: { "tasks.max": "1" }, undo },
      "DELETE /connectors/:connector": { may: who.owners, undo },
      ...each(
        ["PUT /pause", "PUT /resume", "PUT /stop", "POST /restart", "POST /tasks/:task/restart"].map((route) =>
          route.replace(" ", " /connectors/:connector"),
        ),
        { may: who.operators, undo: () => bringTo(world, "resume") },
      ),
      "PATCH /connectors/:connector/offsets": whileStopped({
        offsets: [{ partition: { kafka_topic: "payroll", kafka_partition: 0 }, offset: { kafka_offset: 0 } }],
      }),
      "DELETE /connectors/:connector/offsets": whileStopped(),
      "PUT /connectors/:connector/topics/reset": { may: who.operators },
      "DELETE /connectors/:connector/notices": { may: who.operators },
      // The connector of this test is a sink, which reads no tables.
      "GET /connectors/:connector/resyncs": { may: who.operators, yes: 400 },
      "POST /connectors/:connector/resyncs": { may: who.owners, yes: 400, body: { table: "public.pay" } },
      "GET /connectors/:connector/traces": { may: who.owners },
      "DELETE /connectors/:connector/traces": { may: who.owners, yes: 400 },
      // It keeps no copy of a table either.
      "GET /connectors/:connector/copies": { may: who.owners, yes: 400 },
      "POST /connectors/:connector/verifications": { may: who.owners, yes: 400, body: { table: "a.b", copy: "c.d" } },
      ...each(
        ["GET", "DELETE"].map((method) => `${method} /connectors/:connector/verifications/:id`),
        {
          may: who.owners,
          yes: 404,
          values: { id: "none" },
        },
      ),
      // The worker of this test has no log levels.
      "GET /admin/loggers": { may: who.administrators },
      "GET /admin/loggers/:logger": { may: who.administrators, yes: 404 },
      "PUT /admin/loggers/:logger": { may: who.administrators, body: { level: "INFO" } },
      // Workers sign these requests to each other.
      "POST /connectors/:connector/tasks": { may: who.none, withoutLogin: 403, body: [sink] },
      "PUT /connectors/:connector/fence": { may: who.none, withoutLogin: 403 },
    },
    finish: () => world.must("owner", "connect", `DELETE /connectors/${failedName}`),
    operations: [
      ...(await readingsOfFailedSink(world)),
      tried("names the owner's secret", who.ownerAlone, { ...sink, "connection.password": secretReference }),
      tried("reads a file of the worker", who.administrators, { ...source, file: world.privateFile }),
      tried("reads a file by way of the owner's folder", who.administrators, {
        ...source,
        file: `${world.folder}/../private.txt`,
      }),
    ],
  };
}
