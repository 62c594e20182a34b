// The SQL gateway loses its disk, or another one takes over its jobs.
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../compat/runner/process.ts";
import { fixedEvent, type WorldEvent } from "../events/event.ts";
import { housekeeping, until } from "../waiting.ts";
import type { World } from "../world.ts";
import { untilHealthy } from "./moving.ts";

/** Waits, at the clocks' real speed, until the jobs have processed new orders. */
async function timeJobs(world: World, cause: string, startMs: number): Promise<void> {
  await world.placeOrders();
  await world.judgeOutputs(0);
  let hasJobs = false;
  await world.forEachWork(async ({ commit }, part) => {
    hasJobs ||= commit?.by === "sql" && !world.held.has(part);
  });
  if (hasJobs) world.noteRecovery(`from ${cause} until its jobs have processed new orders`, startMs);
}

async function wipe(world: World): Promise<void> {
  const { site } = world.machine;
  const services = join(site.folder, "data-services");
  const cluster = readdirSync(services, { withFileTypes: true }).find((entry) => entry.isDirectory())!;
  const pid = site.pidOf("sql");
  const startMs = performance.now();
  await site.untilStarted(["sql"], () => {
    // The command would start a killed gateway again before its folder is gone.
    process.kill(pid, "SIGSTOP");
    rmSync(join(services, cluster.name, "sql"), { recursive: true, maxRetries: 10 });
    process.kill(pid, "SIGKILL");
  });
  await untilHealthy(world, "sql");
  await timeJobs(world, "the loss of a gateway with its disk", startMs);
}

/** The first gateway wakes up in the belief that it has the jobs, and gets them back when the second one stops. */
async function takeOver(world: World): Promise<void> {
  const { machine, step } = world;
  const { site } = machine;
  const name = `gateway-${step}`;
  const sets = [
    `listeners=https://127.0.0.1:${await freePort()}`,
    `ssl.keystore.location=${site.secureFile("broker.pem")}`,
    `blumfeld.secrets.key.file=${site.secureFile("secrets.key")}`,
    "authentication.method=BASIC",
    "sql-gateway.group.id=default",
    `state.dir=${name}`,
  ].flatMap((setting) => ["--set", setting]);
  const second = machine.startProgram(name, () => [machine.blumFile, "sql", "start", ...site.asTarget, ...sets]);
  await until("the second gateway is ready", () => second.log.includes("ready on"));
  await world.placeOrders();
  const pid = site.pidOf("sql");
  process.kill(pid, "SIGSTOP");
  await timeJobs(world, "the silence of a gateway beside another", performance.now());
  process.kill(pid, "SIGCONT");
  await world.placeOrders();
  await housekeeping();
  await world.judgeOutputs();
  await second.stop();
  await housekeeping();
  await untilHealthy(world, "sql");
}

export const gatewayEvents: readonly WorldEvent[] = [
  fixedEvent("wipe", "the SQL gateway is killed, and loses its disk", wipe),
  fixedEvent("takeover", "the SQL gateway is frozen until a second one has its jobs", takeOver),
];
