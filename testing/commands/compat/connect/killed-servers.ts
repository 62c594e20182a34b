// Starts a Connect worker and a broker that tests can kill, and start again with the data that they had.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ourCommand, startByCommand } from "../runner/broker.ts";
import type { RunningBroker } from "../runner/kafka.ts";
import { freePort } from "../runner/process.ts";
import { type ConnectWorker, startWorker } from "./workers.ts";

export interface KilledServer extends AsyncDisposable {
  /** Ends the process with SIGKILL, as when its machine fails. */
  kill(): Promise<void>;
  /** Starts the process again, with the data that it had. Resolves when it answers. */
  start(): Promise<void>;
}

export interface KilledWorker extends KilledServer {
  /** Creates a connector, or changes it. */
  put(connector: string, config: Readonly<Record<string, string>>): Promise<void>;
  ask(method: string, path: string): Promise<unknown>;
}

const putMsMax = 60_000;

/** Starts a Connect worker that writes values as JSON without schemas. It stores its offsets often, so that some kills happen while it stores them. */
export async function startKilledWorker(
  bootstrap: string,
  folder: string,
  properties: Readonly<Record<string, string | number>> = {},
): Promise<KilledWorker> {
  const json = {
    "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    "value.converter.schemas.enable": "false",
    "offset.flush.interval.ms": 500,
    // The sink tasks of a killed worker keep their partitions until their sessions expire: by default, for 45 s.
    "consumer.session.timeout.ms": 6000,
    "consumer.heartbeat.interval.ms": 1000,
    ...properties,
  };
  const run = (): Promise<ConnectWorker> =>
    startWorker({ kind: "blumfeld", folder, bootstrap, group: "killed", properties: json });
  let worker = await run();
  const kill = async (): Promise<void> => worker[Symbol.asyncDispose]();
  return {
    kill,
    async start() {
      worker = await run();
    },
    ask: (method, path) => worker.ask(method, path),
    async put(connector, config) {
      for (const untilMs = performance.now() + putMsMax; ; await delay(200)) {
        try {
          return void (await worker.ask("PUT", `/connectors/${connector}/config`, config));
        } catch (error) {
          // During a rebalance, the worker answers 409. The loop then tries again.
          if (performance.now() > untilMs || !(error as Error).message.includes(": 409 ")) throw error;
        }
      }
    },
    [Symbol.asyncDispose]: kill,
  };
}

/** Starts a broker with its data in `folder`, and always on the same port. */
export async function startKilledBroker(folder: string): Promise<KilledServer & { readonly bootstrap: string }> {
  const port = await freePort();
  const options = { dataDir: join(folder, "broker"), port, properties: { "group.initial.rebalance.delay.ms": 0 } };
  const run = (): Promise<RunningBroker> => startByCommand(ourCommand, options);
  let broker = await run();
  const kill = async (): Promise<void> => {
    if (broker.exitCode() === undefined) process.kill(broker.pid, "SIGKILL");
    while (broker.exitCode() === undefined) await delay(10);
    broker.remove();
  };
  return {
    bootstrap: broker.bootstrap,
    kill,
    async start() {
      broker = await run();
    },
    [Symbol.asyncDispose]: kill,
  };
}
