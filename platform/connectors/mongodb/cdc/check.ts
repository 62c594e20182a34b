// Checks whether MongoDB is ready for a connector: a replica set, and the right to watch the database. Changes nothing.
import { MongoClient, MongoServerError } from "mongodb";
import { NamePatterns } from "../../cdc/choice/patterns.ts";
import { type DatabaseCheck, type DatabaseFinding, fine, lacking, listing } from "../../cdc/finding.ts";
import { isInOplog } from "../base/history-check.ts";

const selectionMsMax = 10_000;
/** The server's error code Unauthorized. */
const unauthorizedCode = 13;
const hiddenOplog = lacking(
  "warning",
  "restores",
  "the oplog cannot be read, so a restore is noticed only if it loses a change that the connector has seen in a change stream",
  { nextStep: "On a replica set, give the user the role read on local; otherwise run blum verify after a restore" },
);

/**
 * Returns findings about the deployment and the user's permissions. With `publishes`, it also lists the collections
 * that the patterns in `tables` would capture.
 */
export const checkMongodb: DatabaseCheck = async (url, { publishes = false, tables }) => {
  const hasOwnTimeout = url.searchParams.has("serverSelectionTimeoutMS");
  await using client = await MongoClient.connect(
    url.href,
    hasOwnTimeout ? {} : { serverSelectionTimeoutMS: selectionMsMax },
  );
  const { msg, setName } = await client.db("admin").command({ hello: 1 });
  // `isdbgrid` is how the router of a sharded cluster identifies itself.
  if (msg !== "isdbgrid" && setName === undefined)
    return [
      lacking("problem", "replica set", "MongoDB runs without a replica set, so it has no change streams", {
        nextStep: "Start it with --replSet rs0, and run rs.initiate()",
      }),
    ];
  const server = fine("replica set", setName === undefined ? "a sharded cluster" : `the replica set ${setName}`);
  const database = decodeURIComponent(url.pathname.slice(1));
  const rights = await checkRights(client, database);
  if (rights.level !== "ok") return [server, rights];
  const findings = [server, rights, ...((await isInOplog(client, 1n)) === null ? [hiddenOplog] : [])];
  if (!publishes) return findings;
  return [...findings, await listCollections(client, database, NamePatterns.of(tables))];
};

/** Returns a finding that names the collections that would be captured. */
async function listCollections(
  client: MongoClient,
  namespace: string,
  included: NamePatterns,
): Promise<DatabaseFinding> {
  const options = { nameOnly: true, authorizedCollections: true } as const;
  const all = await client.db(namespace).listCollections({ type: "collection" }, options).toArray();
  const isChosen = (name: string): boolean =>
    !name.startsWith("system.") && (included.isEmpty || included.matches(`${namespace}.${name}`));
  return listing(all.filter(({ name }) => isChosen(name)).map(({ name }) => ({ namespace, name })));
}

/** Opens a change stream for a moment, to see whether the user may. An empty `database` stands for all. */
async function checkRights(client: MongoClient, database: string): Promise<DatabaseFinding> {
  const name = database === "" ? "all databases" : database;
  const stream = (database === "" ? client : client.db(database)).watch([], { maxAwaitTimeMS: 1 });
  try {
    await stream.tryNext();
    return fine("rights", `the user may watch ${name}`);
  } catch (error) {
    if (!(error instanceof MongoServerError) || error.code !== unauthorizedCode) throw error;
    const nextStep = `Give the user the role ${database === "" ? "readAnyDatabase" : `read on ${database}`}`;
    return lacking("problem", "rights", `the user may not watch ${name}`, { nextStep });
  } finally {
    await stream.close();
  }
}
