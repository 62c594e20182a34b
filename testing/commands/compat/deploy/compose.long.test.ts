// Starts the containers of public compose files with Blumfeld's image in place of theirs. compose-cases.yaml has the cases.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { parse } from "yaml";
import { mustRun } from "../runner/process.ts";
import { Container, removeContainers } from "./containers.ts";
import { onMachine, until, volumeWith } from "./machine/inside.ts";

interface Described {
  readonly names: readonly [string, ...string[]];
  readonly image: string;
  readonly variables?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly files?: Readonly<Record<string, string>>;
  readonly user?: string;
  readonly health?: string;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly ends?: boolean;
}

interface Case {
  readonly source: string;
  readonly containers: readonly Described[];
  readonly refused?: string;
  readonly client?: string;
  readonly lacksGroups?: boolean;
}

interface Started {
  readonly described: Described;
  readonly container: Container;
}

afterEach(removeContainers);

const cases: readonly Case[] = parse(readFileSync(join(import.meta.dirname, "compose-cases.yaml"), "utf8"));
const isService = ({ entrypoint = [], image }: Described): boolean =>
  /connect|registry|rest|ksql/.test(`${image} ${entrypoint[0]}`);
const isBroker = (described: Described): boolean => !isService(described) && described.ends !== true;

async function keyStore(): Promise<Buffer> {
  const cwd = volumeWith();
  const files = ["-subj", "/CN=kafka", "-keyout", "key.pem", "-out", "ca.pem"];
  await mustRun("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", ...files], { cwd });
  const store = ["-inkey", "key.pem", "-in", "ca.pem", "-passout", "pass:secret", "-out", "store"];
  await mustRun("openssl", ["pkcs12", "-export", ...store], { cwd });
  return readFileSync(join(cwd, "store"));
}

/** A keytab in MIT's format 0x0502, with one AES-256 key for the principal. */
function keytab(principal: string): Buffer {
  const [name = "", realm = ""] = principal.split("@");
  const parts = name.split("/");
  const counted = (bytes: Buffer): Buffer => Buffer.concat([Buffer.from([0, bytes.length]), bytes]);
  const names = [realm, ...parts].map((text) => counted(Buffer.from(text)));
  // The name's type, the time, the key's version and its type.
  const facts = Buffer.from([0, 0, 0, 1, 0, 0, 0, 0, 1, 0, 18]);
  const entry = Buffer.concat([Buffer.from([0, parts.length]), ...names, facts, counted(Buffer.alloc(32, 1))]);
  return Buffer.concat([Buffer.from([5, 2, 0, 0, 0, entry.length]), entry]);
}

async function bytesOf(content: string): Promise<Buffer | string> {
  if (content === "KEY STORE") return keyStore();
  return content.startsWith("KEYTAB ") ? keytab(content.slice("KEYTAB ".length)) : content;
}

/** Creates all containers of a file, and starts its brokers. */
async function create(containers: readonly Described[]): Promise<Started[]> {
  const all: Started[] = [];
  for (const described of containers) {
    const { command, entrypoint, files = {}, names, user, variables = {}, volumes = [] } = described;
    // These names stand for the machine whose published ports lead to the broker.
    const aliases = all.length === 0 ? [...names, "broker.example", "host.docker.internal"] : names;
    const mounts = Object.fromEntries(volumes.map((path) => [path, volumeWith()]));
    for (const [path, content] of Object.entries(files))
      mounts[path] = join(volumeWith({ file: await bytesOf(content) }), "file");
    const container = new Container({
      // Docker takes a service's name with an underscore only as an alias.
      name: names[0].replaceAll("_", "-"),
      environment: variables,
      entrypoint,
      command,
      user,
      aliases,
      startsLater: true,
      volumes: mounts,
    });
    all.push({ described, container });
  }
  for (const { container, described } of all) if (isBroker(described)) container.start();
  return all;
}

/** Runs the real kcat, which the machine has, with the network and the names of a container. */
function kcat(container: Container, script: string) {
  const [pid = "", hosts, resolver] = container.inspect("{{.State.Pid}} {{.HostsPath}} {{.ResolvConfPath}}").split(" ");
  const withNames = `mount --bind ${hosts} /etc/hosts && mount --bind ${resolver} /etc/resolv.conf && ${script}`;
  return onMachine("timeout", "60", "nsenter", "--target", pid, "--net", "unshare", "--mount", "sh", "-c", withNames);
}

/** The address and the protocol of each listener that a broker's variables advertise. */
function listenersOf({ names, variables = {} }: Described): { address: string; protocol: string }[] {
  const setting = (name: string): string | undefined => variables[`KAFKA_CFG_${name}`] ?? variables[`KAFKA_${name}`];
  const pairs = (setting("LISTENER_SECURITY_PROTOCOL_MAP") ?? "").split(",");
  const protocols = new Map(pairs.map((pair) => pair.trim().split(":") as [string, string]));
  const advertised = setting("ADVERTISED_LISTENERS") ?? `PLAINTEXT://${names[0]}:9092`;
  return [...advertised.matchAll(/(\w+):\/\/([^,\s]*)/g)].map(([, name = "", address = ""]) => ({
    address: address.replace(/^:/, `${names[0]}:`),
    protocol: protocols.get(name) ?? name,
  }));
}

/** The login among kcat's options, as the settings of a Java client. */
function propertiesOf(options: string): string {
  const [, name, password] = /sasl.username=(\S+) -X sasl.password=(\S+)/.exec(options) ?? [];
  if (name === undefined) return "";
  const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required username="${name}" password="${password}";`;
  return `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaas}`;
}

async function expectRunning(all: readonly Started[], { client, lacksGroups }: Partial<Case> = {}): Promise<void> {
  const brokers = all.filter(({ described }) => isBroker(described));
  for (const group of [brokers, all.filter(({ described }) => !isBroker(described))]) {
    if (group !== brokers) for (const { container } of group) container.start();
    for (const { container, described } of group) {
      if (described.ends === true) expect(await container.ended(), container.log()).toBe(0);
      // The image's health check does not know what another entry point has started.
      else if (described.entrypoint === undefined) await container.healthy();
      if (described.health !== undefined) await container.healthy(["sh", "-c", described.health]);
    }
  }
  const [{ container, described }] = brokers as [Started];
  const listeners = listenersOf(described);
  for (const { address } of listeners.filter(({ protocol }) => protocol !== "PLAINTEXT"))
    expect((await kcat(container, `kcat -L -m 2 -b ${address}`)).code, `${address} is open`).not.toBe(0);
  const open = listeners.filter(({ protocol }) => protocol === "PLAINTEXT");
  // A listener for other containers needs no published port.
  const inner = open.find(({ address }) => described.names.some((name) => address.startsWith(`${name}:`)));
  const options = client ?? `-b ${(inner ?? open[0])?.address}`;
  await until(async () =>
    expect((await kcat(container, `kcat -L ${options}`)).output).toContain(` ${brokers.length} brokers:`),
  );
  await container.shell(`cat > /tmp/client <<'END'\n${propertiesOf(options)}\nEND`);
  await container.shell(`blum topic create probe ${/-b \S+/.exec(options)} --command-config /tmp/client`);
  const source = lacksGroups === true ? "-C -t probe" : "-G g probe";
  const script = `echo hello | kcat -P -t probe ${options} && kcat -q -o beginning -c 1 ${options} ${source}`;
  expect((await kcat(container, script)).output).toContain("hello");
}

test("at least 9 of 10 files run", () => {
  expect(cases.length).toBeGreaterThanOrEqual(60);
  expect(cases.filter(({ refused }) => refused === undefined).length / cases.length).toBeGreaterThanOrEqual(0.9);
});

for (const { containers, refused, source, ...usage } of cases)
  test(`${source} ${refused === undefined ? "runs" : "is refused"}`, async () => {
    const all = await create(containers);
    if (refused === undefined) return expectRunning(all, usage);
    const last = all.findLast(({ described }) => isBroker(described))?.container;
    expect([await last?.ended(), last?.log()]).toEqual([2, expect.stringContaining(refused)]);
  });

test("the lines that the refusal of several brokers prints make them one cluster", async () => {
  const { containers } = cases.find(({ refused }) => refused?.includes("needs several brokers")) as Case;
  const refusals = await create(containers);
  const changed: Described[] = [];
  for (const [index, { container, described }] of refusals.entries()) {
    await container.ended();
    const lines = [...container.log().matchAll(/^ +(KAFKA_\w+): (\S+)(?: +# the first broker: (add )?(\S+))?$/gm)];
    const added = lines.map(([, name, value = "", isAdded, ofFirst]) => {
      if (index === 0 && ofFirst !== undefined) return [name, isAdded === undefined ? ofFirst : value + ofFirst];
      return [name, value.replace("FIRST_ID", "1").replace("FIRST_HOST", containers[0]?.names[0] ?? "")];
    });
    changed.push({ ...described, variables: { ...described.variables, ...Object.fromEntries(added) } });
  }
  await removeContainers();
  await expectRunning(await create(changed));
});
