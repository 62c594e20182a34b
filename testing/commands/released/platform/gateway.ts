// The requests to a site's SQL gateway.
import { GatewayClient } from "@blumfeld/sql/client";
import type { Site } from "./site.ts";

type Settings = Record<string, string>;

export interface ListedJob {
  readonly jid: string;
  readonly name: string;
  readonly state: string;
}

/** Runs statements in a new session, and returns the fields of each row of the last one's result. */
export async function sqlRows(site: Site, settings: Settings, statements: readonly string[]) {
  const client = await GatewayClient.open({ url: site.urlOf("sql"), fetch }, settings);
  let result: (readonly (string | null)[])[] = [];
  for (const statement of statements) {
    result = [];
    for await (const { rows } of client.run(statement)) result.push(...rows.map(({ fields }) => fields));
  }
  await client.close();
  return result;
}

/** Like `sqlRows`, but returns only the first field, such as a job's id. */
export async function runSql(site: Site, settings: Settings, statements: readonly string[]): Promise<string> {
  return (await sqlRows(site, settings, statements))[0]?.[0] ?? "";
}

/** The statement that declares a table on a topic of the site. `head` has its name and its columns. */
export const topicTable = (site: Site, head: string, connector: string, topic: string, options: string): string =>
  `CREATE TABLE ${head} WITH ('connector' = '${connector}', 'topic' = '${topic}',
     'properties.bootstrap.servers' = '${site.nodes.bootstrapServers}', ${options})`;

export async function jobsOf(site: Site): Promise<ListedJob[]> {
  return (await site.call<{ jobs: ListedJob[] }>("sql", "GET", "/jobs/overview")).jobs;
}

/** Waits, because a gateway with an empty folder is healthy before it has taken the cluster's jobs over. */
export const untilListed = (site: Site, name: string): Promise<ListedJob> =>
  site.until(`the gateway lists the job ${name}`, async () => (await jobsOf(site)).find((job) => job.name === name));

/** Describes the errors of a job, if it has had any. */
export async function failureOf(site: Site, id: string): Promise<string | undefined> {
  const path = `/jobs/${id}/exceptions`;
  const { entries } = (await site.call<{ exceptionHistory: { entries: unknown[] } }>("sql", "GET", path))
    .exceptionHistory;
  return entries.length > 0 ? JSON.stringify(entries).slice(0, 1000) : undefined;
}
