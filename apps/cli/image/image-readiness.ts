// `cub`, `ub` and `dub wait`: the checks with which compose files for Confluent's images wait for another container.

import { parseArgs } from "node:util";
import { type Clock, type Network, sleep, type Timers } from "@blumfeld/core/base";
import { callHttp } from "@blumfeld/host/http";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { TcpNetwork } from "@blumfeld/host/transport";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { CliFailure } from "@blumfeld/terminal/failure";
import { type CliIo, exitCode } from "@blumfeld/terminal/io";

/** Rejects with the reason unless the thing is ready. */
type Probe = (timeoutMs: number, parts: ReadinessParts) => Promise<void>;

export interface ReadinessParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly network: Pick<Network, "connect">;
  readonly fetch: typeof fetch;
  readonly withAdmin: typeof withAdmin;
}

const systemParts = (): ReadinessParts => ({
  clock: systemClock,
  timers: systemTimers,
  network: new TcpNetwork(),
  fetch,
  withAdmin,
});

const pauseMs = 500;
const probeMsMax = 5_000;
/** The page of each service that answers when it is ready, at Confluent's services too. */
const pages = new Map([
  ["sr-ready", "/config"],
  ["kr-ready", "/topics"],
  ["connect-ready", "/"],
  ["ksql-server-ready", "/info"],
]);
const options = {
  bootstrap_broker_list: { type: "string", short: "b" },
  "bootstrap-servers": { type: "string" },
  zookeeper_connect: { type: "string", short: "z" },
  config: { type: "string", short: "c" },
  secure: { type: "boolean" },
} as const;

const usage = (problem: string): CliFailure =>
  new CliFailure(
    problem,
    `write kafka-ready -b HOST:PORT [-c FILE] BROKERS SECONDS, or one of ${[...pages.keys(), "wait"].join(", ")} with HOST PORT SECONDS`,
    exitCode.usage,
  );

function argumentsOf(words: readonly string[]) {
  try {
    return parseArgs({ args: [...words], options, allowPositionals: true });
  } catch (error) {
    throw usage((error as Error).message);
  }
}

function countOf(text = ""): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw usage(`"${text}" is not an integer`);
}

export async function awaitReadiness(
  io: CliIo,
  check: string,
  words: readonly string[],
  parts = systemParts(),
): Promise<void> {
  if (check === "zk-ready") return io.error("blum: no ZooKeeper is needed, so there is nothing to wait for\n");
  const { positionals, values } = argumentsOf(words);
  if (check === "kafka-ready") {
    const bootstrap = values.bootstrap_broker_list ?? values["bootstrap-servers"];
    if (bootstrap === undefined && values.config === undefined) throw usage("kafka-ready needs a broker's address");
    const probe = brokersProbe(io, bootstrap, values.config, countOf(positionals[0]));
    return untilReady(bootstrap ?? "the cluster", countOf(positionals[1]), probe, parts);
  }
  const page = pages.get(check);
  if (page === undefined && check !== "wait") throw usage(`the check ${check} does not exist`);
  const [host = "", port, seconds] = positionals;
  const url = `${values.secure === true ? "https" : "http"}://${host}:${countOf(port)}${page}`;
  const probe = page === undefined ? portProbe(host, countOf(port)) : pageProbe(url);
  return untilReady(`${host}:${port}`, countOf(seconds), probe, parts);
}

function brokersProbe(io: CliIo, bootstrap: string | undefined, file: string | undefined, wanted: number): Probe {
  return async (timeoutMs, parts) => {
    const flags = { bootstrap, commandConfig: file, timeout: String(timeoutMs / 1000) };
    const { nodes } = await parts.withAdmin(io, flags, (admin) => admin.describeCluster());
    if (nodes.length < wanted) throw new Error(`it has ${nodes.length} of ${wanted} brokers`);
  };
}

const pageProbe =
  (url: string): Probe =>
  async (timeoutMs, parts) => {
    const { ok, status } = await callHttp(url, { fetch: parts.fetch, timeoutMs, bytesMax: 200, isCutOff: true });
    if (!ok) throw new Error(`${url} answers with the status ${status}`);
  };

const portProbe =
  (host: string, port: number): Probe =>
  async (timeoutMs, parts) => {
    const ignoring = { frameBytesMax: () => 0, onFrame() {}, onClose() {} };
    const connection = await parts.network.connect({ host, port, timeoutMs }, () => ignoring);
    connection.destroy();
  };

async function untilReady(name: string, seconds: number, probe: Probe, parts: ReadinessParts): Promise<void> {
  const { clock, timers } = parts;
  const endMs = clock.monotonicMs() + seconds * 1000;
  for (;;) {
    try {
      return await probe(Math.ceil(Math.min(probeMsMax, Math.max(pauseMs, endMs - clock.monotonicMs()))), parts);
    } catch (error) {
      if (error instanceof CliFailure) throw error;
      if (clock.monotonicMs() >= endMs)
        throw new CliFailure(`${name} is not ready after ${seconds} s: ${(error as Error).message}`, "see its log");
    }
    await sleep(timers, pauseMs);
  }
}
