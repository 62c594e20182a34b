// Headless mode: builds the catalog from a script at each start. The ids of its queries follow their order in it.
import { FileDisk } from "@blumfeld/host/disk";
import { ServiceRefused } from "@blumfeld/service";
import { errorText, refusal } from "../base/errors.ts";
import type { Properties } from "../base/query-settings.ts";
import { Catalog } from "../catalog/catalog.ts";
import {
  type Cluster,
  ClusterDraft,
  type Effects,
  isChange,
  prepareChange,
  Session,
  withCreations,
} from "../engine/index.ts";
import type { Functions } from "../functions/index.ts";
import { statementsOf } from "../syntax/script.ts";
import { checkProperty, type ServerProperties, streamsOptionsOf } from "./base/streams-settings.ts";
import type { CommandLog } from "./commands/command-log.ts";
import type { ServerParts } from "./queries/parts.ts";
import { TopicAppeared, UserCluster } from "./users/user-cluster.ts";

const allowedKinds: ReadonlySet<string> = new Set(["createSource", "createAs", "createType", "insertSelect"]);
const attemptsMax = 10;

/**
 * Checks the whole script without changing anything. Returns the catalog that it defines, and the topics and subjects
 * that each statement needs. Throws an SqlError.
 */
export async function planScript(script: string, defaults: Properties, functions: Functions, cluster: Cluster) {
  const draft = new ClusterDraft(cluster);
  const effects: Effects[] = [];
  let catalog = Catalog.empty;
  let session = new Session(defaults);
  for (const part of statementsOf(script)) {
    const statement = session.parse(part);
    if (statement.kind === "set") checkProperty(statement.name, statement.value);
    const changed = session.with(statement);
    if (changed !== null) session = changed;
    else if (isChange(statement) && allowedKinds.has(statement.kind)) {
      const { properties, settings } = session;
      const environment = {
        catalog,
        functions,
        settings,
        draft,
        defaults,
        properties,
        queryNumber: catalog.queries.size,
      };
      const change = await prepareChange(statement, environment);
      if (change.command !== null) catalog = catalog.with(change.command);
      draft.add(change.effects);
      effects.push(change.effects);
    } else
      throw refusal(
        "A headless server runs only SET, UNSET, DEFINE, CREATE and INSERT … SELECT. Remove this statement.",
        statement.at,
      );
  }
  if (catalog.queries.size === 0)
    throw refusal("The script has no persistent query. Add one, or remove ksql.queries.file.");
  return { catalog, effects };
}

/** A headless service stores no queries. So a new one notes among its defaults that they read only committed records. */
export const headlessDefaults = ({ defaults, streams }: ServerProperties): Properties =>
  streamsOptionsOf(streams).isolationLevel === undefined
    ? { "ksql.streams.isolation.level": "read_committed", ...defaults }
    : defaults;

/**
 * Returns the default settings that the service had at its first start. If the log is empty, this is that start, and
 * this server's defaults (`own`) are stored as its first command. A later change of the server's file thus cannot
 * change the plans of the queries.
 */
async function firstDefaults(log: CommandLog, own: Properties): Promise<Properties> {
  if (log.history.last < 0) await log.append("settings", { statement: "", system: own }, -1);
  return log.history.system;
}

/**
 * Builds the catalog from `ksql.queries.file`, and creates the topics and subjects that it needs. If another server
 * creates one of the topics at the same time, the script is planned again. `fileDefaults` are the default settings in
 * this server's file. They are used, and stored in the log, only at the service's first start. Later starts use the
 * stored ones.
 */
export async function headlessCatalog(
  { context, functions, serviceClients }: ServerParts,
  log: CommandLog,
  fileDefaults: Properties,
): Promise<Catalog> {
  const file = context.settings.get("ksql.queries.file")!;
  const cluster = new UserCluster(context.owners.userOf(null), serviceClients.registry);
  const isFirstStart = log.history.last < 0;
  for (let attempt = 1; ; attempt++) {
    // This becomes true if another server creates one of the topics first.
    let hasLostRace = false;
    try {
      const script = new FileDisk().readFile(file).toString();
      const { catalog, effects } = await planScript(
        script,
        isFirstStart ? fileDefaults : log.history.system,
        functions,
        cluster,
      );
      // This creates what the statements from `index` on need. The calls are nested, so that a failure undoes the
      // creations of the earlier statements too.
      const createFrom = async (index: number): Promise<unknown> =>
        index === effects.length
          ? firstDefaults(log, fileDefaults)
          : withCreations(
              effects[index]!,
              cluster,
              () => createFrom(index + 1),
              () => hasLostRace,
            ).catch((error: unknown) => {
              // Another server that runs the same script has just created the topic, and uses what this one has made.
              // `hasLostRace` keeps that from being undone.
              hasLostRace ||= error instanceof TopicAppeared;
              throw error;
            });
      await createFrom(0);
      return catalog;
    } catch (error) {
      if (!hasLostRace || attempt === attemptsMax) throw new ServiceRefused(`${file}: ${errorText(error)}`, "", error);
    }
  }
}
