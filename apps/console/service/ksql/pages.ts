// What the console shows of ksqlDB without a statement of the user's: its queries, and the names for the editor.
import type { QueryDescription } from "@blumfeld/ksql/client";
import { nameText } from "@blumfeld/ksql/syntax";
import type { Finding, KsqlQueryList, KsqlQueryPage, KsqlQueryRow, SqlNames } from "../../contract/index.ts";
import { ConsoleError } from "../base/console-error.ts";
import type { Target } from "../requests/neighbours.ts";
import { type Asked, needed } from "../requests/router.ts";
import { clientOf, serverOf, throwRefusal } from "./server.ts";

function rowOf(query: QueryDescription): KsqlQueryRow {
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
  };
}

export async function queryList(asked: Asked): Promise<KsqlQueryList> {
  const { queryDescriptions } = await clientOf(serverOf(asked))
    .entity("query_descriptions", "SHOW QUERIES EXTENDED", asked.signal)
    .catch(throwRefusal);
  return { rows: queryDescriptions.map(rowOf).sort((one, other) => (one.id < other.id ? -1 : 1)) };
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
    row: rowOf(query),
    statement: query.statementText,
    plan: query.executionPlan ?? "",
    topology: query.topology ?? "",
    groupId: query.consumerGroupId || null,
    servers: query.ksqlHostQueryStatus ?? {},
  };
}

export async function failedQueries(target: Target): Promise<Finding[]> {
  const { queries } = await clientOf(target).entity("queries", "SHOW QUERIES").catch(throwRefusal);
  return queries
    .filter(({ state, statusCount }) => state === "ERROR" || (statusCount?.ERROR ?? 0) > 0)
    .map(({ id }) => ({
      level: "problem",
      check: "queries",
      text: `ksqlDB's query ${id} has failed`,
      nextStep: "look at its errors",
      about: { kind: "query", name: id },
    }));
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
