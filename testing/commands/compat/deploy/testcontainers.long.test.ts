// The published Kafka modules of Testcontainers start the image on the machine's Docker, and kcat uses what they have started.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { projectDir } from "../runner/cache.ts";
import { mustRun, run } from "../runner/process.ts";
import { removeContainers } from "./containers.ts";
import { machineShell, until, volumeWith } from "./machine/inside.ts";
import { machineScript } from "./machine/machine.ts";
import type { TestcontainersPrograms } from "./testcontainers-programs.ts";

afterEach(removeContainers);

const programs: TestcontainersPrograms = JSON.parse(process.env.DEPLOY_TESTCONTAINERS ?? "");
/** The modules for Node and Python take a tag for the version of Confluent's platform, and want 7 or 8 for KRaft. */
const kraftImage = "blumfeld:8.0.0";

const machinePid = execFileSync("bash", [machineScript, "pid"], { encoding: "utf8" }).trim();
const socket = join("/proc", machinePid, "root", "run/docker.sock");

/** Returns the address that the module gives its user. */
async function start(words: readonly string[]): Promise<string> {
  const [command = "", ...args] = words;
  const env = {
    DOCKER_HOST: `unix://${socket}`,
    HOME: volumeWith(),
    TESTCONTAINERS_RYUK_DISABLED: "true",
    TESTCONTAINERS_CHECKS_DISABLE: "true",
    TESTCONTAINERS_CONNECTION_MODE: "docker_host",
    // If this test itself runs in a container, a module would take the bridge's address instead.
    TESTCONTAINERS_HOST_OVERRIDE: "localhost",
  };
  const { output } = await run(command, args, { env });
  const address = /^BOOTSTRAP (.*)$/m.exec(output)?.[1];
  expect(address, output + (await machineShell("docker ps -aq | xargs -rn1 docker logs"))).toBeDefined();
  return String(address);
}

const roundTrip = (options: string): Promise<string> =>
  mustRun(
    "sh",
    ["-c", `echo hello | kcat -P -t orders ${options} && kcat -q -G g -o beginning -c 1 ${options} orders`],
    {
      deadlineMs: 120_000,
    },
  );

test.each([
  ["java", "apache", "blumfeld"],
  ["java", "confluent", "blumfeld"],
  ["java", "zookeeper", "blumfeld"],
  ["java", "kraft", kraftImage],
  ["go", "kraft", "blumfeld"],
  ["python", "zookeeper", "blumfeld"],
  ["python", "kraft", kraftImage],
  ["node", "zookeeper", "blumfeld:0.6.0"],
  ["node", "kraft", kraftImage],
] as const)("the module for %s, in the mode %s, starts %s", async (language, mode, image) => {
  const address = await start([...programs[language], mode, image]);
  expect(await roundTrip(`-b ${address}`)).toContain("hello");
});

// This version mistakes its own line "Waiting for script..." for the end of the start, whatever the image is.
test.each(["blumfeld:0.6.0", kraftImage])("version 12.2 of the module for Node starts %s", async (image) => {
  const address = await start([...programs.node, "newest", image]);
  await until(() => machineShell("docker exec $(docker ps -q) blumfeld-health"));
  expect(await roundTrip(`-b ${address}`)).toContain("hello");
});

test("the module for Node adds a listener with TLS and a SCRAM user", async () => {
  const cwd = volumeWith();
  const names = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"];
  const files = ["-keyout", "key.pem", "-out", "ca.pem"];
  await mustRun("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", ...names, ...files], { cwd });
  const store = ["-inkey", "key.pem", "-in", "ca.pem", "-passout", "pass:changeit", "-out", "node.p12"];
  await mustRun("openssl", ["pkcs12", "-export", ...store], { cwd });
  const address = await start([...programs.node, "logins", kraftImage, join(cwd, "node.p12")]);
  // The librdkafka of Debian's kcat sends a SCRAM nonce that Apache Kafka refuses too, so blum is the client.
  const listTopics = (password: string) => {
    const jaas = `org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="${password}";`;
    const trust = `ssl.truststore.type=PEM\nssl.truststore.location=${cwd}/ca.pem`;
    const file = join(cwd, "client");
    writeFileSync(file, `security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${jaas}\n${trust}`);
    return run(join(projectDir, "bin/blum"), ["topic", "list", "-b", address, "--command-config", file]);
  };
  const { code, output } = await listTopics("secret");
  expect(code, output).toBe(0);
  expect(await listTopics("wrong")).toMatchObject({ code: 1, output: expect.stringMatching(/authentication|login/i) });
});
