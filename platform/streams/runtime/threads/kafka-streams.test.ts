import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { string } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { expect, onTestFinished, test } from "vitest";
import { StreamsBuilder } from "../../index.ts";
import { KafkaStreams } from "./kafka-streams.ts";
import { loadTopology } from "./module.ts";

const text = { key: string(), value: string() };

test("the state can be deleted before the start, also with global tables", async () => {
  const stateDirectory = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
  onTestFinished(() => rmSync(stateDirectory, { recursive: true }));
  const builder = new StreamsBuilder();
  builder.globalTable("countries", text);
  builder.stream("letters", text).to("copies", text);
  const state = join(stateDirectory, "unstarted", "0_0");
  mkdirSync(state, { recursive: true });
  const options = { applicationId: "unstarted", bootstrapServers: "127.0.0.1:9092", stateDirectory };
  const app = new KafkaStreams(builder.build(), options);
  await app.cleanUp();
  expect(existsSync(state)).toBe(false);
  await app.close();
});

test("a module with a topology may not export options that the main thread needs", async () => {
  const moduleWith = (options: string) =>
    new URL(`data:text/javascript,export const topology = { runInWorker() {} }; export const options = ${options}`);
  await expect(loadTopology(moduleWith(`{ uncaughtErrorHandler: () => "replaceThread" }`))).rejects.toThrow(
    "exports the option uncaughtErrorHandler",
  );
  expect((await loadTopology(moduleWith("{ maxTaskIdleMs: 5 }"))).options).toEqual({ maxTaskIdleMs: 5 });
});

test("all exports of a CommonJS module are found", async () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-streams-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "topology.cjs");
  writeFileSync(file, "module.exports = { topology: Object({ runInWorker() {} }), options: { maxTaskIdleMs: 5 } };");
  expect((await loadTopology(pathToFileURL(file))).options).toEqual({ maxTaskIdleMs: 5 });
});

test("numbers that would have no effect are refused", () => {
  const withOptions = (options: object) => () =>
    new KafkaStreams(new StreamsBuilder().build(), {
      applicationId: "a",
      bootstrapServers: "127.0.0.1:9092",
      ...options,
    });
  expect(withOptions({ futureMsMax: "60000" })).toThrow("futureMsMax is 60000: it must be a number of at least 0");
  expect(withOptions({ cacheBytesMax: -1 })).toThrow("cacheBytesMax is -1");
  expect(withOptions({ maxTaskIdleMs: Number.NaN })).toThrow("maxTaskIdleMs is NaN");
  const clients = { producer: { transactionTimeoutMs: 50 } };
  expect(withOptions({ processingGuarantee: "exactly_once_v2", clients })).toThrow(
    "transactionTimeoutMs is 50: it must be at least commitIntervalMs, 100",
  );
});

test("an applicationId that names another folder is refused", () => {
  const options = { applicationId: "..", bootstrapServers: "127.0.0.1:9092" };
  expect(() => new KafkaStreams(new StreamsBuilder().build(), options)).toThrow("a name that a folder can have");
});

test("with the streams protocol, a warning says where the number of standby replicas is set", async () => {
  const builder = new StreamsBuilder();
  builder.stream("letters", text).to("copies", text);
  for (const groupProtocol of ["streams", "classic"] as const) {
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (_fields: object, message: string) => void warnings.push(message) };
    const options = { applicationId: "copied", bootstrapServers: "127.0.0.1:9092", standbyReplicas: 1, logger };
    await new KafkaStreams(builder.build(), { ...options, groupProtocol }).close();
    const areHelpful = warnings.map((warning) => warning.includes("set streams.num.standby.replicas of the group"));
    expect(areHelpful).toEqual(groupProtocol === "streams" ? [true] : []);
  }
});
