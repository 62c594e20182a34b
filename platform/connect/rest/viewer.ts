// Decides whose errors a user may see. Traces, notices, log lines and the offsets of sources may quote records, so they
// are only for users who could read those records anyway.

import { aclOperations } from "@blumfeld/client";
import { commaList } from "@blumfeld/core/base";
import type { User, UserRights } from "@blumfeld/service";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import type { PluginLibrary } from "../service/parts.ts";
import type { Worker } from "../service/worker.ts";

export interface Viewer {
  readonly rights: UserRights;
  seesRecordsOf(entry: ConnectorEntry): boolean;
}

interface ViewerParts {
  readonly worker: Pick<Worker, "statuses">;
  readonly plugins: Pick<PluginLibrary, "connector">;
}

/** `entries`: the connectors that the response will be about. */
export async function viewerOf(
  { plugins, worker }: ViewerParts,
  user: User,
  rights: UserRights,
  entries: Iterable<ConnectorEntry | undefined>,
): Promise<Viewer> {
  const isOwn = ({ name, owner }: ConnectorEntry): boolean => rights.isAdministrator || rights.owns(name, owner?.name);
  const topicsOf = ({ config, name }: ConnectorEntry): string[] => [
    ...commaList(config.topics),
    ...worker.statuses.topicsOf(name),
  ];
  const others = [...entries].flatMap((entry) => (entry === undefined || isOwn(entry) ? [] : [entry]));
  const readable = await readableAmong(user, others.flatMap(topicsOf));
  return {
    rights,
    seesRecordsOf(entry) {
      if (isOwn(entry)) return true;
      const topics = topicsOf(entry);
      if (!topics.every((topic) => readable.has(topic))) return false;
      const isSink = plugins.connector(entry.config["connector.class"] ?? "")?.type === "sink";
      // A pattern may have led a sink to a topic that was not noted yet.
      if (isSink && !entry.config["topics.regex"]?.trim()) return true;
      // A source's error quotes a record before its transforms, which may remove fields. Whoever may change them sees it.
      return rights.allows({ operation: "write", type: "connector", name: entry.name }) && entry.owner !== null;
    },
  };
}

async function readableAmong(user: User, topics: readonly string[]): Promise<ReadonlySet<string>> {
  if (topics.length === 0) return new Set();
  const described = await (await user.admin()).describeTopics([...new Set(topics)]);
  const readable = described.filter(
    ({ authorizedOperations, error }) =>
      error === null && ((authorizedOperations ?? -1) & (1 << aclOperations.read)) !== 0,
  );
  return new Set(readable.map(({ name }) => name));
}
