// npm run check -- compat mqtt: tests Blumfeld's MQTT gateway with MQTT clients of other projects: Mosquitto's commands, Paho for Python, and MQTT.js.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { startMqtt } from "@blumfeld/mqtt";
import { startTarget, type Target } from "../runner/broker.ts";
import { compatDir } from "../runner/cache.ts";
import { type Check, judge, parseChecks } from "../runner/checks.ts";
import { npmProgram } from "../runner/npm.ts";
import { mustRun, run } from "../runner/process.ts";
import { pythonFor } from "../runner/python.ts";
import type { ClientReport } from "../runner/report.ts";
import { killChecks } from "./kills.ts";
import { fetchMosquitto, type Mosquitto } from "./mosquitto.ts";

export const mqttRun = "mqtt";
const folder = join(compatDir, mqttRun);
const programMsMax = 180_000;

export async function runMqtt(options: {
  readonly target: Target;
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}): Promise<ClientReport> {
  const startedMs = performance.now();
  const mosquitto = await fetchMosquitto();
  const python = await fetchPaho();
  const js = await npmProgram(mqttRun, { mqtt: "5.18.1" });
  const workDir = mkdtempSync(join(tmpdir(), "blumfeld-mqtt-"));
  const broker = await startTarget(options.target, join(workDir, "data"), { "group.initial.rebalance.delay.ms": 0 });
  const checks: Check[] = [];
  try {
    await using gateway = await startMqtt({ bootstrapServers: broker.bootstrap, port: 0 });
    const { port } = new URL(gateway.url);
    checks.push(...(await mosquittoChecks(mosquitto, port)));
    const programs = [
      { name: "paho", command: python, args: [join(folder, "main.py"), port] },
      { name: "mqtt.js", command: process.execPath, args: ["main.mjs", port], cwd: js },
    ];
    for (const { args, name, ...program } of programs) {
      const result = await run(program.command, args, { ...program, deadlineMs: programMsMax });
      if (options.verbose) options.say(`${name}\n${result.output}`);
      for (const check of parseChecks(result.output, result)) checks.push({ ...check, name: `${name} ${check.name}` });
    }
    if (options.target.kind === "command") checks.push(...(await killChecks(workDir)));
  } finally {
    await broker.stop();
    rmSync(workDir, { recursive: true, force: true });
  }
  return { client: mqttRun, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 };
}

const fetchPaho = (): Promise<string> => pythonFor("paho-venv", join(folder, "requirements.txt"));

async function mosquittoChecks({ publish, subscribe }: Mosquitto, port: string): Promise<Check[]> {
  const checks: Check[] = [];
  for (const version of ["311", "5"]) {
    for (const qos of ["0", "1", "2"]) {
      const topic = `mosquitto/${version}/${qos}`;
      const common = ["-p", port, "-V", version, "-q", qos];
      const reading = run(subscribe, [...common, "-t", `${topic}/#`, "-C", "2", "-W", "20", "-v"], {
        deadlineMs: 30_000,
      });
      // `mosquitto_sub` does not report when it has subscribed. So the first message is a retained one, which the subscriber gets even if it is published
      // before the subscription.
      await delay(300);
      for (const [index, flags] of [["-r"], []].entries())
        await mustRun(publish, [...common, "-t", `${topic}/${index}`, "-m", `message ${index}`, ...flags]);
      const { output } = await reading;
      const isOk = output.trim() === `${topic}/0 message 0\n${topic}/1 message 1`;
      checks.push({ name: `mosquitto version ${version} qos ${qos}`, ok: isOk, why: JSON.stringify(output) });
    }
  }
  return checks;
}
