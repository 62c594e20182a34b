// What the console shows of ksqlDB without a statement of the user's: its queries, and the names for the editor.
import type { QueryDescription } from "@blumfeld/ksql/client";
import { nameText } from "@blumfeld/ksql/syntax";
import type { KsqlQueryList, KsqlQueryPage, KsqlQueryRow, SqlNames } from "../../contract/index.ts";
import { ConsoleError } from "../base/console-error.ts";
import { shownNotices } from "../base/notices.ts";
import { type Asked, needed } from "../requests/router.ts";
import { clientOf, serverOf, throwRefusal } from "./server.ts";

export function queryRowOf(query: QueryDescription): KsqlQueryRow {
  const states = [query.state, ...Object.values(query.ksqlHostQueryStatus ?? {})];
  const errors = (query.queryErrors ?? []).map(({ errorMessage, timestamp }) => ({
    atMs: timestamp,
    message: errorMessage,
  }));
  return {
    id: query.id,
    state: ["ERROR", "PAUSED", "RUNNING"].find((state) => states.includes(state)) ?? "UNRESPONSIVE",
    isPersistent: query.queryType === "PERSISTENT",
    sources: query.sources,
    sink: query.sinks[0] ?? null,
    errors: errors.sort((one, other) => other.atMs - one.atMs),
    skipped: query.skipped?.map(({ count, example, reason }) => ({ reason, count, sample: example })) ?? null,
    notices: shownNotices(query.notices),
  };
}

export async function queryList(asked: Asked): Promise<KsqlQueryList> {
  const { queryDescriptions } = await clientOf(serverOf(asked))
    .entity("query_descriptions", "SHOW QUERIES EXTENDED", asked.signal)
    .catch(throwRefusal);
  return { rows: queryDescriptions.map(queryRowOf).sort((one, other) => (one.id < other.id ? -1 : 1)) };
}

export async function queryPage(asked: Asked): Promise<KsqlQueryPage> {
  const id = needed(asked.query, "id");
  const { queryDescription: query } = await clientOf(serverOf(asked))
    .entity("queryDescription", `EXPLAIN ${nameText(id)}`, asked.signal)
    .catch((error) => {
      if (error?.status !== 400) throwRefusal(error);
      throw new ConsoleError("NOT_FOUND", `ksqlDB has no query ${id}`, "it may have been terminated");
    });
  return {
    row: queryRowOf(query),
    statement: query.statementText,
    plan: query.executionPlan ?? "",
    topology: query.topology ?? "",
    groupId: query.consumerGroupId || null,
    servers: query.ksqlHostQueryStatus ?? {},
  };
}

export async function ksqlNames(asked: Asked): Promise<SqlNames> {
  const entities = await clientOf(serverOf(asked))
    .execute("DESCRIBE STREAMS; DESCRIBE TABLES; SHOW FUNCTIONS;", asked.signal)
    .catch(throwRefusal);
  const sources = entities.flatMap((entity) => ("sourceDescriptions" in entity ? entity.sourceDescriptions : []));
  return {
    sources: sources.map(({ fields, name, type }) => ({
      name: nameText(name),
      kind: type === "STREAM" ? "stream" : "table",
      columns: fields.map((field) => nameText(field.name)),
    })),
    functions: entities.flatMap((entity) =>
      entity["@type"] === "function_names" ? entity.functions.map(({ name }) => name) : [],
    ),
  };
}
