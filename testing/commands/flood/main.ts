// Floods a broker, which runs in a process of its own, with thousands of hostile connections, one kind after another. A client that writes a record every few
// ms meanwhile must be answered, and the broker's memory must stay bounded. The client's p99 is only reported.
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { authority } from "../../suites/security/certificates.ts";
import { readCommandLine } from "../../support/command-line.ts";
import { createTopic, paced, produce, type Target } from "../bench/load/drive.ts";
import { residentMegabytes } from "../bench/process-figures.ts";
import { ourCommand, startByCommand } from "../compat/runner/broker.ts";
import { freePort } from "../compat/runner/process.ts";

const usage = `npm run check -- flood [KIND…]
  --seconds N      of each flood (default 5)
  --same-priority  let the hostile peers compete with the broker and the measuring client for the processors
  --json           rows for a program
`;

/** The kinds of hostile connections. Section 1 of docs/internals/design/hostile-inputs.md describes them. */
const floods = [
  { kind: "idle", count: 20_000, says: "idle connections" },
  { kind: "slow-senders", count: 10_000, says: "senders of one byte in 10 s" },
  { kind: "half-handshakes", count: 5_000, says: "TLS handshakes left half-way" },
  { kind: "connects", count: 2_000, says: "connections a second" },
  { kind: "silent-readers", count: 200, says: "readers of 50 MiB that never read" },
] as const;
const addedMegabytesMax = 512 * 1.048576;
/** The most connections per process, which leaves room below the usual limit of open files. */
const peersPerProcess = 10_000;

interface Outcome {
  readonly flood: string;
  /** How many connections were opened; for the flood `connects`, in each second. */
  readonly open: number;
  readonly addedMegabytes: number;
  readonly beforeMs: number;
  readonly duringMs: number;
  readonly isGood: boolean;
}

const topic = "control";
const latency = async (target: Target, seconds: number): Promise<number> =>
  (await paced(target, { topic, partitionCount: 1, recordBytes: 100, ratePerSecond: 200, seconds, acks: -1 })).p99Ms;

const program = fileURLToPath(new URL("./peers-process.ts", import.meta.url));

/**
 * Returns the command that runs a program only while a processor has nothing else to do; none if this system lacks it. Real peers run on other machines. Here
 * they would make the measuring client wait for a processor: on two cores, even a flood of another program's port raises its p99 to several milliseconds.
 */
function idlePriority(): string[] {
  return spawnSync("chrt", ["--idle", "0", "true"]).status === 0 ? ["chrt", "--idle", "0"] : [];
}

/** Starts a process with hostile peers, and waits until the flood has begun. Returns a function that ends it and tells how many connections were opened. */
async function startPeers(prefix: readonly string[], args: readonly string[]): Promise<() => Promise<number>> {
  const [command, ...rest] = [...prefix, process.execPath, "--import", "tsx", program, ...args];
  const child = spawn(command!, rest, { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const { done, value } = await lines.next();
    if (done === true) throw new Error(`the peers of kind ${args[0]} ended early`);
    return value;
  };
  await nextLine();
  return async () => {
    child.stdin.end();
    return Number(await nextLine());
  };
}

async function run(
  flood: (typeof floods)[number],
  { pid, plain, tlsPort }: { readonly pid: number; readonly plain: Target; readonly tlsPort: number },
  { prefix, seconds }: { readonly prefix: readonly string[]; readonly seconds: number },
): Promise<Outcome> {
  const beforeMs = await latency(plain, seconds);
  const before = residentMegabytes(pid);
  const processes = Math.ceil(flood.count / peersPerProcess);
  const port = flood.kind === "half-handshakes" ? tlsPort : plain.port;
  const peers = await Promise.all(
    Array.from({ length: processes }, (_, index) => {
      const from = `127.0.0.${2 + floods.indexOf(flood) * 8 + index}`;
      return startPeers(prefix, [flood.kind, String(flood.count / processes), "127.0.0.1", String(port), from]);
    }),
  );
  let most = before;
  const watch = setInterval(() => {
    most = Math.max(most, residentMegabytes(pid));
  }, 100);
  const duringMs = await latency(plain, seconds * 2);
  clearInterval(watch);
  const open = (await Promise.all(peers.map((end) => end()))).reduce((sum, count) => sum + count, 0);
  // The client must also be answered after the peers have left.
  await latency(plain, 1);
  const addedMegabytes = Math.max(0, most - before);
  return {
    flood: `${flood.count.toLocaleString("en-US")} ${flood.says}`,
    beforeMs,
    duringMs,
    addedMegabytes,
    open,
    isGood: open > 0 && addedMegabytes <= addedMegabytesMax,
  };
}

function line({ addedMegabytes, beforeMs, duringMs, flood, isGood, open }: Outcome): string {
  return `${isGood ? "ok    " : "MISSED"} ${flood.padEnd(42)} ${String(open).padStart(6)} open  +${addedMegabytes.toFixed(0).padStart(4)} MB  p99 ${beforeMs.toFixed(2)} → ${duringMs.toFixed(2)} ms\n`;
}

async function main(): Promise<void> {
  const { positionals, values } = readCommandLine(usage, {
    allowPositionals: true,
    options: {
      seconds: { type: "string", default: "5" },
      "same-priority": { type: "boolean", default: false },
      json: { type: "boolean", default: false },
    },
  });
  const unknown = positionals.find((name) => !floods.some(({ kind }) => kind === name));
  if (unknown !== undefined)
    throw new Error(`no flood is called ${unknown}; there are ${floods.map(({ kind }) => kind)}`);
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-flood-"));
  const port = await freePort();
  const tlsPort = await freePort();
  const controllerPort = await freePort();
  const issued = await (await authority()).issue({ name: "CN=broker", hosts: ["127.0.0.1"] });
  writeFileSync(join(folder, "broker.pem"), issued.privateKey + issued.certificateChain);
  const clients = `PLAINTEXT://127.0.0.1:${port},SSL://127.0.0.1:${tlsPort}`;
  // Raises the limit of open files above the usual one. If that is refused, the table shows how many connections were open.
  const command = `bash -c 'ulimit -n 65536 2>/dev/null; exec ${ourCommand.replace("{props}", '"$0"')}' {props}`;
  const broker = await startByCommand(command, {
    port,
    properties: {
      "controller.quorum.voters": `1@127.0.0.1:${controllerPort}`,
      listeners: `${clients},CONTROLLER://127.0.0.1:${controllerPort}`,
      "advertised.listeners": clients,
      "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": join(folder, "broker.pem"),
    },
  });
  const plain = { host: "127.0.0.1", port };
  const outcomes: Outcome[] = [];
  const prefix = values["same-priority"] ? [] : idlePriority();
  try {
    await createTopic(plain, topic, 1);
    await createTopic(plain, "flood", 1);
    const shape = { topic: "flood", partitionCount: 1, batchBytes: 65_536, recordBytes: 1000, connectionCount: 1 };
    await produce(plain, { ...shape, inFlight: 5, acks: 1, bytesMax: 100e6, secondsMax: 30 });
    await latency(plain, 3);
    for (const flood of floods) {
      if (positionals.length > 0 && !positionals.includes(flood.kind)) continue;
      const outcome = await run(
        flood,
        { pid: broker.pid, plain, tlsPort },
        { prefix, seconds: Number(values.seconds) },
      );
      outcomes.push(outcome);
      if (!values.json) process.stdout.write(line(outcome));
      await sleep(2_000);
    }
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true, force: true });
  }
  if (values.json) process.stdout.write(`${JSON.stringify(outcomes, null, 2)}\n`);
  process.exitCode = outcomes.every(({ isGood }) => isGood) ? 0 : 1;
}

await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
