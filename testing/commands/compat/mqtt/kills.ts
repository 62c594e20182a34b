// Kills the gateway, the broker and the client with SIGKILL in every step of an exchange of QoS 2. The client comes back each time and goes on as the standard
// asks. In the end each message must be in Kafka exactly once.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Consumer } from "@blumfeld/client";
import { packetType } from "@blumfeld/mqtt/packets/packet.ts";
import { ack, publish } from "../../../support/mqtt/client-packets.ts";
import { SocketClient } from "../../../support/mqtt/socket-client.ts";
import { projectDir } from "../runner/cache.ts";
import type { Check } from "../runner/checks.ts";
import { freePort, type Service, startService } from "../runner/process.ts";

const steps = ["PUBLISH", "PUBREC", "PUBREL", "PUBCOMP"] as const;
type Step = (typeof steps)[number];
const victims = ["gateway", "broker", "client"] as const;
const exchangeMsMax = 90_000;
const topic = "kills/a";

class Processes {
  readonly bootstrap: string;
  readonly url: string;
  private readonly folder: string;
  private readonly ports: readonly [broker: number, gateway: number];
  private readonly running = new Map<string, Service>();

  constructor(folder: string, ports: readonly [number, number]) {
    this.folder = folder;
    this.ports = ports;
    this.bootstrap = `127.0.0.1:${ports[0]}`;
    this.url = `mqtt://127.0.0.1:${ports[1]}`;
  }

  /** Starts the broker and the gateway, unless they are running. */
  ensure(): void {
    const [broker, gateway] = this.ports;
    const data = join(this.folder, "kills");
    this.start("broker", ["start", "--listen", `127.0.0.1:${broker}`, "--data", data]);
    this.start("gateway", ["mqtt", "start", "-b", this.bootstrap, "--port", String(gateway)]);
  }

  async kill(name: string): Promise<void> {
    await this.running.get(name)?.kill();
  }

  private start(name: string, args: readonly string[]): void {
    const service = this.running.get(name);
    if (service !== undefined && service.exitCode() === undefined) return;
    const logFile = join(this.folder, `${name}.log`);
    this.running.set(name, startService(process.execPath, [join(projectDir, "bin", "blum"), ...args], { logFile }));
  }
}

/**
 * Sends one message of QoS 2, and connects again as often as necessary until it is acknowledged. Calls `onStep` when the exchange reaches a step for the first
 * time.
 */
async function exchange(
  processes: Processes,
  payload: string,
  onStep: (step: Step, client: SocketClient) => Promise<void>,
): Promise<void> {
  const seen = new Set<Step>();
  const reached = async (step: Step, client: SocketClient): Promise<void> => {
    if (seen.has(step)) return;
    seen.add(step);
    await onStep(step, client);
  };
  let isReceived = false;
  let isSent = false;
  for (const endMs = Date.now() + exchangeMsMax; Date.now() < endMs; await delay(200)) {
    processes.ensure();
    try {
      const [client, connack] = await SocketClient.connect(processes.url, 4, { clientId: "killer", isClean: false });
      if (connack?.code !== 0) continue;
      if (!isReceived) {
        client.send(publish(4, { topic, payload, qos: 2, packetId: 5, isDuplicate: isSent }));
        isSent = true;
        await reached("PUBLISH", client);
        if ((await client.next())?.type !== packetType.pubrec) continue;
        isReceived = true;
        await reached("PUBREC", client);
      }
      client.send(ack(packetType.pubrel, 5));
      await reached("PUBREL", client);
      if ((await client.next())?.type !== packetType.pubcomp) continue;
      await reached("PUBCOMP", client);
      client.drop();
      return;
    } catch {
      // The connection was refused, or no packet came in time. The loop connects again.
    }
  }
  throw new Error(`${payload} was not acknowledged within ${exchangeMsMax} ms`);
}

export async function killChecks(folder: string): Promise<Check[]> {
  const processes = new Processes(folder, [await freePort(), await freePort()]);
  const sent: string[] = [];
  const checks: Check[] = [];
  try {
    for (const victim of victims)
      for (const step of steps) {
        const payload = `${victim} killed after ${step}`;
        sent.push(payload);
        const kill = async (at: Step, client: SocketClient): Promise<void> => {
          if (at !== step) return;
          if (victim === "client") client.drop();
          else await processes.kill(victim);
        };
        const error = await exchange(processes, payload, kill).then(() => null, String);
        checks.push({ name: `qos 2, ${payload}`, ok: error === null, why: error ?? "" });
      }
    processes.ensure();
    const stored = await valuesOf(processes.bootstrap);
    const isOnce = JSON.stringify([...stored].sort()) === JSON.stringify([...sent].sort());
    checks.push({ name: "qos 2, each message is in Kafka exactly once", ok: isOnce, why: JSON.stringify(stored) });
  } finally {
    for (const name of ["gateway", "broker"]) await processes.kill(name);
  }
  return checks;
}

async function valuesOf(bootstrapServers: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics(["mqtt-messages"], "beginning");
  const values: string[] = [];
  for await (const message of consumer.messages({ until: "end" })) values.push(message.valueText() ?? "");
  return values;
}
