// Finds the server and the persistent query that a command line names.
import { KsqlClient, type QueryDescription } from "@blumfeld/ksql/client";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import { ksqlFailure } from "./failure.ts";
import { type ShellFlags, sessionOptionsOf } from "./run-shell.ts";

export async function clientOf(io: CliIo, flags: ShellFlags): Promise<KsqlClient> {
  const { connect, properties, url, variables } = await sessionOptionsOf(io, flags.server, flags);
  return new KsqlClient({ ...connect(url), properties, variables });
}

export const execute = (client: KsqlClient, statement: string) =>
  client.execute(statement).catch((error: unknown) => Promise.reject(ksqlFailure(statement, error)));

async function persistentQueries(client: KsqlClient): Promise<readonly QueryDescription[]> {
  const [entity] = await execute(client, "SHOW QUERIES EXTENDED;");
  const all = entity?.["@type"] === "query_descriptions" ? entity.queryDescriptions : [];
  return all.filter(({ queryType }) => queryType === "PERSISTENT");
}

/** The query with this id, or else those that write the stream or table of this name. There is at least one. */
export async function queriesNamed(client: KsqlClient, name: string): Promise<readonly QueryDescription[]> {
  const queries = await persistentQueries(client);
  const found = [
    queries.filter(({ id }) => id === name.toUpperCase()),
    queries.filter(({ sinks }) => sinks.includes(name)),
    queries.filter(({ sinks }) => sinks.includes(name.toUpperCase())),
  ].find(({ length }) => length > 0);
  if (found !== undefined) return found;
  throw new CliFailure(
    `no query has the id ${name}, or writes to ${name}`,
    'list them with blum ksql "SHOW QUERIES". A terminated query is rebuilt by blum ksql apply',
  );
}
