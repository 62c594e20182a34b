// npm run check -- bench mqtt: compares the MQTT gateway, with a broker behind it, with Mosquitto, which keeps nothing on disk.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { spawnBlum } from "../../../support/started-process.ts";
import { fetchMosquitto } from "../../compat/mqtt/mosquitto.ts";
import { freePort, startService } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { residentMegabytes } from "../process-figures.ts";
import { startSubject } from "../subject.ts";
import { latency, openIdle, throughput } from "./load.ts";

/** The number of idle connections. On many machines, one process may have 20,000 open files, and it needs some of them for itself. */
const idleCount = 19_500;

export const mqttFigures: readonly Figure[] = [
  { name: "QoS 0: JSON messages from client to client", unit: "/s", better: "higher" },
  { name: "– of what Mosquitto does", unit: "×", better: "higher", least: 0.7 },
  { name: "QoS 1 at 5,000 messages/s: p99 until stored and acknowledged", unit: "ms", better: "lower" },
  { name: "– Mosquitto, which stores nothing", unit: "ms", better: "lower" },
  {
    name: `memory with ${idleCount.toLocaleString("en-US")} idle connections`,
    unit: "MB",
    better: "lower",
    bound: 300,
  },
];

export async function measureMqtt(isQuick: boolean): Promise<number[]> {
  const [messages, seconds, idle] = isQuick ? [50_000, 2, 1_000] : [500_000, 10, idleCount];
  const mosquitto = await fetchMosquitto();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bench-mqtt-"));
  const subject = await startSubject("blumfeld", { properties: {} });
  const port = await freePort();
  const otherPort = await freePort();
  const config = join(folder, "mosquitto.conf");
  writeFileSync(config, `listener ${otherPort} 127.0.0.1\nallow_anonymous true\nmax_queued_messages 0\n`);
  const other = startService(mosquitto.server, ["-c", config], { logFile: join(folder, "mosquitto.log") });
  const gateway = spawnBlum(["mqtt", "start", "-b", subject.broker.bootstrap, "--port", String(port)]);
  try {
    await gateway.line();
    await throughput(port, messages / 10);
    await throughput(otherPort, messages / 10);
    const own = await throughput(port, messages);
    const others = await throughput(otherPort, messages);
    const latencyAt = async (server: number): Promise<number> => {
      await latency(server, 5_000, 1);
      return latency(server, 5_000, seconds);
    };
    const ownMs = await latencyAt(port);
    const othersMs = await latencyAt(otherPort);
    const connections = await openIdle(port, idle);
    await delay(5_000);
    const megabytes = residentMegabytes(gateway.pid);
    connections.close();
    return [own, own / others, ownMs, othersMs, megabytes];
  } finally {
    await gateway.end();
    await other.kill();
    await subject.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
