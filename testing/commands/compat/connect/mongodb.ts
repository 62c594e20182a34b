// A real replica set of MongoDB, and the Java connectors for it.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MongoClient } from "mongodb";
import { fetchDebezium } from "../cdc/debezium.ts";
import { cached } from "../runner/cache.ts";
import { fetchFromConda } from "../runner/conda.ts";
import { fetchArtifacts } from "../runner/kafka.ts";
import { freePort, mustRun, startService } from "../runner/process.ts";

export const fetchMongodb = (): Promise<string> => fetchFromConda("mongodb", "mongodb=8");

/** Returns the `plugin.path` of Java's worker. */
export async function fetchMongoPlugins(): Promise<string> {
  const own = await fetchArtifacts("mongo-kafka-2.0.1", ["org.mongodb.kafka:mongo-kafka-connect:2.0.1"]);
  // The jar has no service manifests, without which the worker has to scan every class.
  const plugins = await cached("mongo-kafka-plugin", own, async (target) => {
    const services = join(target, "META-INF", "services");
    mkdirSync(services, { recursive: true });
    for (const kind of ["Source", "Sink"])
      writeFileSync(
        join(services, `org.apache.kafka.connect.${kind.toLowerCase()}.${kind}Connector`),
        `com.mongodb.kafka.connect.Mongo${kind}Connector`,
      );
    const jars = join(target, "plugins", "mongo");
    cpSync(own, jars, { recursive: true, filter: (file) => !/(kafka-clients|connect-api)[^/]*$/.test(file) });
    await mustRun("jar", ["cf", join(jars, "manifests.jar"), "-C", target, "META-INF"]);
  });
  return `${await fetchDebezium("mongodb")},${join(plugins, "plugins")}`;
}

export async function startReplicaSet(size: number, flags: readonly string[] = []) {
  const program = join(await fetchMongodb(), "mongod");
  const folder = mkdtempSync(join(tmpdir(), "mongodb-"));
  const servers = new Map<string, ReturnType<typeof startService>>();
  while (servers.size < size) {
    const port = String(await freePort());
    const cwd = join(folder, port);
    mkdirSync(cwd);
    const args = [
      "--replSet=rs0",
      "--bind_ip=127.0.0.1",
      `--port=${port}`,
      "--nounixsocket",
      `--dbpath=${cwd}`,
      "--wiredTigerCacheSizeGB=0.25",
      ...flags,
    ];
    servers.set(`127.0.0.1:${port}`, startService(program, args, { cwd, logFile: `${cwd}.log` }));
  }
  const hosts = [...servers.keys()];
  const uri = `mongodb://${hosts.join(",")}/?replicaSet=rs0`;
  const client = new MongoClient(uri);
  const end = async (): Promise<void> => {
    await client.close();
    for (const server of servers.values()) await server.kill();
    rmSync(folder, { recursive: true });
  };
  try {
    const replSetInitiate = {
      _id: "rs0",
      members: hosts.map((host, _id) => ({ _id, host })),
      settings: { electionTimeoutMillis: 3000, heartbeatIntervalMillis: 500 },
    };
    for (const host of hosts) {
      await using direct = await MongoClient.connect(`mongodb://${host}/?directConnection=true`);
      await direct.db("admin").command(host === hosts.at(-1) ? { replSetInitiate } : { ping: 1 });
    }
    await client.connect();
  } catch (error) {
    await end();
    throw error;
  }
  return {
    uri,
    client,
    async killPrimary(): Promise<void> {
      await servers.get((await client.db("admin").command({ hello: 1 })).primary)!.kill();
    },
    [Symbol.asyncDispose]: end,
  };
}
