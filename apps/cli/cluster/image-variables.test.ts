// Tests `blum start --env` and the names of its variables.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test } from "vitest";
import { runBlum } from "../main.ts";
import { imageVariablesIn } from "./image-variables.ts";

test("names are read as the image apache/kafka reads them", () => {
  const { forJava, settings } = imageVariablesIn({
    KAFKA_NUM_PARTITIONS: "5",
    KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG: "x",
    KAFKA_HEAP_OPTS: "-Xmx1g",
    KAFKA_PORT: "tcp://10.0.0.1:9092",
    KAFKA_UI_SERVICE_HOST: "10.0.0.2",
    HOME: "/",
  });
  expect([...settings.keys()]).toEqual(["num.partitions", "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config"]);
  expect(forJava).toEqual(["KAFKA_HEAP_OPTS"]);
});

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
    await admin.createTopics([{ name: "new" }]);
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
