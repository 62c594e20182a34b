// Tests `blum test` as a process: the environment variables that it sets for the command, its signals and its exit codes.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

/** The directory in which kafkajs runs: in it, the name `kafkajs` refers to the original package. Elsewhere in the project it refers to `@blumfeld/kafkajs`. */
const cwd = join(root, "apps", "testkit");

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

function blumTest(
  args: readonly string[],
  onOutput: (text: string, child: ChildProcess) => void = () => {},
): Promise<Ended> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [join(root, "bin", "blum"), "test", ...args], { cwd });
    let output = "";
    const gather = (bytes: Buffer): void => {
      output += bytes;
      onOutput(output, child);
    };
    child.stdout.on("data", gather);
    child.stderr.on("data", gather);
    child.on("error", reject);
    child.on("close", (code) => resolve({ code, output }));
    child.stdin.end("typed\n");
  });
}

/** A program as a user might write it, with another client than Blumfeld's. It connects to the test cluster. */
const kafkajsProgram = `
const { Kafka, logLevel } = require("kafkajs");
const kafka = new Kafka({ brokers: process.env.BOOTSTRAP_SERVERS.split(","), logLevel: logLevel.ERROR });
const admin = kafka.admin();
admin.connect().then(() => admin.fetchTopicMetadata({ topics: ["orders"] })).then(async ({ topics }) => {
  console.log(topics[0].partitions.length, process.env.KAFKA_BOOTSTRAP_SERVERS === process.env.BOOTSTRAP_SERVERS);
  await admin.disconnect();
  process.exit(7);
});`;

describe.skipIf(!existsSync(join(root, "dist", "blum.mjs")))("blum test", () => {
  test("the command finds its cluster and topics; its exit code is passed on", async () => {
    // KafkaJS sets a timer with a negative delay, about which newer versions of Node warn.
    const program = [process.execPath, "--disable-warning=TimeoutNegativeWarning", "-e", kafkajsProgram];
    expect(await blumTest(["--topic", "orders:3", "--", ...program])).toEqual({ code: 7, output: "3 true\n" });
  });

  test("it has the input, and the options behind -- are its own", async () => {
    expect(await blumTest(["--", "grep", "--count", "typed"])).toEqual({ code: 0, output: "1\n" });
  });

  test("it gets the signal, and ends as it likes", async () => {
    const script = "trap 'echo told; exit 3' TERM; echo up; while true; do sleep 0.05; done";
    let isReported = false;
    const ended = await blumTest(["--", "bash", "-c", script], (output, child) => {
      if (isReported || !output.includes("up")) return;
      isReported = true;
      child.kill("SIGTERM");
    });
    expect(ended).toEqual({ code: 3, output: "up\ntold\n" });
  });

  test.each([
    [["--", "no-such-command"], 127, "there is no command no-such-command"],
    [["--brokers", "99", "--", "true"], 2, "1 to 32"],
    [["--topic", "a:b", "--", "true"], 2, "NAME:PARTITIONS"],
    [["--", "bash", "-c", "kill -KILL $$"], 137, ""],
  ])("%j ends with %i", async (args, code, said) => {
    const ended = await blumTest(args);
    expect(ended.code).toBe(code);
    expect(ended.output).toContain(said);
  });
});
