// The queries of ksqlDB as users of topics.
import { queryRowOf } from "../ksql/pages.ts";
import { clientOf, throwRefusal } from "../ksql/server.ts";
import type { Target } from "../requests/neighbours.ts";
import { faultOf, type Told, unique, userOf } from "./user.ts";

const answerMsMax = 10_000;

export async function queryUsers(server: Target): Promise<Told> {
  const entities = await clientOf(server)
    .execute("SHOW QUERIES EXTENDED; SHOW STREAMS; SHOW TABLES;", AbortSignal.timeout(answerMsMax))
    .catch(throwRefusal);
  const sources = entities.flatMap((one) => ("streams" in one ? one.streams : "tables" in one ? one.tables : []));
  const topicOf = new Map(sources.map(({ name, topic }) => [name, topic]));
  const topicsOf = (names: readonly string[]): string[] => unique(names.flatMap((name) => topicOf.get(name) ?? []));
  const queries = entities.flatMap((one) => ("queryDescriptions" in one ? one.queryDescriptions : []));
  const users = queries.map((query) => {
    const { errors, id, notices, state } = queryRowOf(query);
    return userOf({
      id: `query ${id}`,
      kind: "query",
      role: "ksqlDB query",
      name: id,
      about: { kind: "query", name: id },
      reads: topicsOf(query.sources),
      writes: topicsOf(query.sinks),
      groups: query.consumerGroupId ? [query.consumerGroupId] : [],
      idle: state === "RUNNING" || state === "ERROR" ? null : state.toLowerCase(),
      notices,
      fault:
        state === "ERROR" ? faultOf("problem", "failed", `ksqlDB's query ${id} has failed`, errors[0]?.message) : null,
    });
  });
  return { users, isWhole: true };
}
