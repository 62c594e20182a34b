// Declares the console's requests about schemas, connectors and tables, which it answers with data from the services that hold them.
import type { ConnectClient } from "@blumfeld/connect/client";
import type { RegistryClient } from "@blumfeld/registry/client";
import type { ConnectorDraft, ConnectorRow, SchemaCandidate } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import type { JsonText } from "../base/json-text.ts";
import { RowVersions } from "../base/row-versions.ts";
import { connectorForm, connectorTry, plugins } from "../connectors/connector-form.ts";
import { connectorPage, connectorRows } from "../connectors/connector-pages.ts";
import { verifyLines } from "../connectors/verify-lines.ts";
import {
  type Asked,
  needed,
  neededNumber,
  neededService,
  type Router,
  requireWritable,
  Sent,
} from "../requests/router.ts";
import { tablesPage } from "../usage/table-writers.ts";
import { usageOf } from "../usage/usage.ts";
import { passOn } from "./passed-on.ts";

const registryOf = ({ neighbours }: Asked): RegistryClient =>
  neededService(neighbours.registry, "Schema Registry", "schema.registry.url");
const connectOf = ({ neighbours }: Asked): ConnectClient =>
  neededService(neighbours.connect, "Connect worker", "blumfeld.connect.url");

export function declareServices(router: Router): void {
  // The code for schemas is loaded when it is first needed, since a console without a Schema Registry never needs it.
  const schemas = () => import("../schemas/schema-pages.ts");
  router.get("/api/subjects", async (asked) => {
    const registry = registryOf(asked);
    return (await schemas()).subjectList(asked.view, registry, asked.query.get("since"));
  });
  router.get("/api/schema", async (asked) => {
    const { query, view } = asked;
    const versionIn = (name: string): number | null => (query.has(name) ? neededNumber(query, name) : null);
    return (await schemas()).schemaPage(view, registryOf(asked), {
      subject: needed(query, "subject"),
      v: versionIn("v"),
      with: versionIn("with"),
    });
  });
  router.post("/api/schema-check", async (asked) => {
    const candidate = asked.body as SchemaCandidate;
    if (typeof candidate?.subject !== "string" || typeof candidate.text !== "string")
      throw badRequest("name a subject, and give the schema's text");
    return (await schemas()).schemaCheck(registryOf(asked), candidate);
  });
  router.get("/api/connectors", (asked) => connectorList(asked, connectOf(asked)));
  router.get("/api/connector", async (asked) => {
    const { neighbours, query, view } = asked;
    return connectorPage(connectOf(asked), view, await usageOf(view, neighbours).read(), needed(query, "name"));
  });
  router.get("/api/tables", ({ neighbours, view }) => {
    const catalog = neededService(neighbours.targets.catalog, "Iceberg catalog", "blumfeld.catalog.url");
    return tablesPage(view, catalog, usageOf(view, neighbours).read());
  });
  router.get("/api/plugins", (asked) => plugins(connectOf(asked)));
  router.post("/api/connector-form", (asked) => connectorForm(connectOf(asked), asked.body as ConnectorDraft));
  router.post("/api/connector-try", (asked) => {
    requireWritable(asked);
    asked.decoder.rules.refuseIfMasking("a dry run");
    return connectorTry(connectOf(asked), asked.body as ConnectorDraft);
  });
  router.lines("/api/verify", (asked) => {
    asked.decoder.rules.refuseIfMasking("a comparison of tables");
    return verifyLines(connectOf(asked), asked.body, asked.signal);
  });
  for (const name of ["registry", "connect", "sql"] as const) {
    router.get(`/api/${name}/*`, async (asked) => new Sent(await passOn(asked, name, "GET")));
    router.post(`/api/${name}/*`, async (asked) => new Sent(await passOn(asked, name, "POST")));
    router.put(`/api/${name}/*`, async (asked) => new Sent(await passOn(asked, name, "PUT")));
  }
}

const fields: readonly (keyof ConnectorRow)[] = [
  "name",
  "type",
  "class",
  "state",
  "tasks",
  "failedTasks",
  "topics",
  "error",
  "notice",
  "behind",
  "rate",
];
const lists = new WeakMap<ConnectClient, RowVersions<ConnectorRow>>();

async function connectorList({ neighbours, query, view }: Asked, connect: ConnectClient): Promise<JsonText> {
  const { clock, random } = view.parts;
  let rows = lists.get(connect);
  if (rows === undefined) {
    rows = new RowVersions(Buffer.from(random.bytes(6)).toString("hex"), fields, ({ name }) => name);
    lists.set(connect, rows);
  }
  const model = await usageOf(view, neighbours).read();
  const byName = new Map((await connectorRows(connect, view, model)).map((row) => [row.name, row]));
  rows.replace(byName.values());
  const rest = { atMs: clock.wallMs(), mayHaveMore: false, isFilling: false, errors: [] };
  return rows.answer(query.get("since"), (name) => byName.get(name)!, rest);
}
