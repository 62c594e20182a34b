// Tests nodes that really start with the variables of the images.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, type ClientOptions } from "@blumfeld/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test } from "vitest";
import { runBlum } from "../main.ts";
import { newFolder, plain } from "./test-support/files.ts";
import { optionsOf, withLogins } from "./test-support/nodes.ts";

/** Starts a node, and returns its cluster's id, the partitions of a new topic, and its warnings. */
async function startedWith(environment: CliIo["environment"], ...flags: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-env-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  let error = "";
  let stop = (): void => {};
  let ended!: Promise<number>;
  const ready = await new Promise<string>((out, reject) => {
    const onStopSignal: CliIo["onStopSignal"] = (callback) => {
      stop = () => callback("SIGTERM");
      return () => {};
    };
    const io: CliIo = { ...processIo, environment, out, onStopSignal, error: (text) => (error += text) };
    ended = runBlum(["start", "--json", "--no-console", "--listen", "0", "--data", join(folder, "data"), ...flags], io);
    void ended.then(() => reject(new Error(error)));
  });
  const { bootstrap, clusterId } = JSON.parse(ready) as { bootstrap: string; clusterId: string };
  try {
    await using admin = new Admin({ bootstrapServers: bootstrap });
    if (environment.KAFKA_CREATE_TOPICS === undefined) await admin.createTopics([{ name: "new" }]);
    return { clusterId, partitions: (await admin.describeTopics(["new"]))[0]!.partitions.length, error };
  } finally {
    stop();
    await ended;
  }
}

test("with --env a variable overrides the command, and without it the command warns", async () => {
  const environment = { KAFKA_NUM_PARTITIONS: "5" };
  expect(await startedWith(environment, "--env", "--set", "num.partitions=2")).toMatchObject({
    partitions: 5,
    error: "",
  });
  expect(await startedWith(environment)).toMatchObject({
    partitions: 1,
    error: expect.stringMatching(/num\.partitions.*--env/),
  });
});

test("variables can describe the whole node, and CLUSTER_ID formats its directory", async () => {
  const environment = {
    CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qg",
    KAFKA_NODE_ID: "7",
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_LISTENERS: "OUTER://127.0.0.1:0,QUORUM://127.0.0.1:0",
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "OUTER:PLAINTEXT,QUORUM:PLAINTEXT",
    KAFKA_INTER_BROKER_LISTENER_NAME: "OUTER",
    KAFKA_CONTROLLER_LISTENER_NAMES: "QUORUM",
    KAFKA_CONTROLLER_QUORUM_VOTERS: "7@127.0.0.1:0",
    KAFKA_NUM_PARTITIONS: "3",
  };
  expect(await startedWith(environment, "--env")).toMatchObject({ clusterId: environment.CLUSTER_ID, partitions: 3 });
});

test("a broker of a ZooKeeper cluster becomes a single node, and has its topics when it is ready", async () => {
  const environment = {
    KAFKA_BROKER_ID: "4",
    KAFKA_ZOOKEEPER_CONNECT: "127.0.0.1:2181",
    KAFKA_LISTENERS: "PLAINTEXT://127.0.0.1:0",
    KAFKA_CREATE_TOPICS: "other, new:4:1:compact",
  };
  expect(await startedWith(environment, "--env")).toMatchObject({
    partitions: 4,
    error: expect.stringContaining("zookeeper.connect have no effect. This node is a cluster of its own"),
  });
  await expect(startedWith({ KAFKA_CREATE_TOPICS: ".." }, "--env")).rejects.toThrow("the topic .. cannot be created");
});

test("Bitnami's users log in with PLAIN and SCRAM, and nobody else does", async () => {
  await using broker = await startBroker(optionsOf(withLogins));
  const clusterIdFor = async (login: Pick<ClientOptions, "sasl">): Promise<unknown> => {
    await using admin = new Admin({ bootstrapServers: broker.bootstrap, ...login });
    return (await admin.describeCluster()).clusterId;
  };
  for (const mechanism of ["PLAIN", "SCRAM-SHA-512"] as const) {
    expect(await clusterIdFor({ sasl: { mechanism, username: "bob", password: 'sec"ond' } })).toBe("my-local-cluster");
    for (const [username, password] of [
      ["bob", "first"],
      ["user", "bitnami"],
      ["controller_user", "of-controllers"],
    ] as const)
      await expect(clusterIdFor({ sasl: { mechanism, username, password } })).rejects.toThrow(
        /authentication|log ?in/i,
      );
  }
});

test("the users of sasl.jaas.config log in beside those of Bitnami's variables", async () => {
  await using broker = await startBroker(
    optionsOf({ ...withLogins, KAFKA_SASL_JAAS_CONFIG: `${plain} user_own="a b";` }),
  );
  for (const [username, password] of Object.entries({ own: "a b", ann: "first" })) {
    await using admin = new Admin({
      bootstrapServers: broker.bootstrap,
      sasl: { mechanism: "PLAIN", username, password },
    });
    expect((await admin.describeCluster()).clusterId).toBe("my-local-cluster");
  }
});

test.each(["this", "an earlier"])("SCRAM follows Bitnami's variables on the data of %s release", async (release) => {
  const KAFKA_LOG_DIRS = newFolder();
  const acceptedWith = async (KAFKA_CLIENT_USERS: string, KAFKA_CLIENT_PASSWORDS: string): Promise<string[]> => {
    await using broker = await startBroker(
      optionsOf({ ...withLogins, KAFKA_LOG_DIRS, KAFKA_CLIENT_USERS, KAFKA_CLIENT_PASSWORDS }),
    );
    const accepted = new Set<string>();
    for (const [username, password] of [
      ["a", "1"],
      ["a", "2"],
      ["b", "1"],
      ["c", "1"],
    ] as const)
      for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const) {
        await using admin = new Admin({
          bootstrapServers: broker.bootstrap,
          sasl: { mechanism, username, password },
        });
        await admin.describeCluster().then(
          () => accepted.add(username + password),
          (error: Error) => expect(error.message).toMatch(/authentication|log ?in/i),
        );
      }
    return [...accepted];
  };
  expect(await acceptedWith("a,b", "1,1")).toEqual(["a1", "b1"]);
  if (release !== "this") rmSync(`${KAFKA_LOG_DIRS}/declared-users.checkpoint`);
  expect(await acceptedWith("a,c", "2,1")).toEqual(["a2", "c1"]);
  expect(await acceptedWith("", "")).toEqual([]);
});
