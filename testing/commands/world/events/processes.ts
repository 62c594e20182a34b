// The events of processes: one or all are stopped, killed, frozen or upgraded.
import { isAlive } from "../../../support/service/started-command.ts";
import { lastReleasedCommit, releasedCommits } from "../../released/release.ts";
import { requireRedDoctor } from "../health/doctor.ts";
import { dayMs, minuteMs, yearMs } from "../machine/clocks.ts";
import type { ProcessName, ServiceName } from "../machine/site.ts";
import { gatewayCommits } from "../parts/mqtt-subscriptions.ts";
import { housekeeping, until } from "../waiting.ts";
import type { World } from "../world.ts";
import { durationsBetween, durationText } from "./durations.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** The services that some part needs. */
const services: readonly ServiceName[] = ["registry", "catalog", "connect", "mqtt", "sql", "ksql"];

async function whileFrozen(world: World, name: ProcessName, action: () => Promise<void>): Promise<void> {
  const pid = world.machine.site.pidOf(name);
  process.kill(pid, "SIGSTOP");
  try {
    await action();
  } finally {
    if (isAlive(pid)) process.kill(pid, "SIGCONT");
  }
}

function ofOneService(
  name: string,
  text: string,
  happen: (world: World, service: ServiceName) => Promise<void>,
): WorldEvent {
  return {
    name,
    draw(choose) {
      const service = choose(services);
      return { text: `${service} ${text}`, happen: (world) => happen(world, service) };
    },
  };
}

async function freezeFor({ clocks }: World, pids: readonly number[], ms: number): Promise<void> {
  for (const pid of pids) process.kill(pid, "SIGSTOP");
  // Their groups must be empty before the long time begins.
  await clocks.pass(2 * minuteMs);
  await housekeeping();
  await clocks.pass(ms);
  await housekeeping();
}

/** The processes wake up in the belief that they still have their groups and offsets. */
async function thawAfter(world: World, ms: number): Promise<void> {
  const pids = new Set(services.map((name) => world.machine.site.pidOf(name)));
  await world.forEachWork(async ({ commit }, part) => {
    if (typeof commit?.by === "object" && !world.held.has(part)) pids.add(commit.by.pid);
  });
  await freezeFor(world, [...pids], ms);
  for (const pid of pids) process.kill(pid, "SIGCONT");
  // A gateway that was frozen inside a transaction has to start again, because another may have adopted its sessions.
  await housekeeping();
  await until("the MQTT gateway commits", () => gatewayCommits(world));
}

/** The services are frozen before they are killed, because the command would restart them at once. */
async function takeAway(world: World, names: readonly ServiceName[], ms: number): Promise<void> {
  const { machine } = world;
  const pids = names.map((name) => machine.site.pidOf(name));
  await machine.site.untilStarted(names, async () => {
    await freezeFor(world, pids, ms);
    for (const pid of pids.filter(isAlive)) process.kill(pid, "SIGKILL");
  });
}

const upgradeFrom = (name: string, title: string, release: string): WorldEvent => ({
  name,
  release,
  draw(choose) {
    const ending = choose(["stop", "kill"] as const);
    return {
      text: `after a ${ending}, this build replaces ${title}`,
      async happen(world) {
        await world.machine.upgrade(ending);
        await world.startParts(world.absentParts);
      },
    };
  },
});

export const processEvents: readonly WorldEvent[] = [
  fixedEvent("restart", "blum is stopped and started", async ({ machine }) => {
    await machine.site.stop();
    await machine.site.start();
  }),
  fixedEvent("crash", "blum is killed and started", async ({ machine }) => {
    await machine.site.kill();
    await machine.site.start();
  }),
  upgradeFrom("upgrade", "the last release", lastReleasedCommit),
  upgradeFrom("upgrade-0.4", "release 0.4", releasedCommits[4]),
  ofOneService("kill", "is killed", ({ machine }, name) =>
    machine.site.untilStarted([name], () => process.kill(machine.site.pidOf(name), "SIGKILL")),
  ),
  {
    name: "freeze",
    draw(choose) {
      const name = choose<ProcessName>(["broker", ...services]);
      return { text: `${name} is frozen for some seconds`, happen: (world) => whileFrozen(world, name, housekeeping) };
    },
  },
  ofOneService("hang", "hangs until it is replaced", (world, name) =>
    whileFrozen(world, name, () =>
      world.machine.site.untilStarted([name], async () => {
        const pid = world.machine.site.pidOf(name);
        // The doctor has no address of the MQTT gateway.
        if (name !== "mqtt") await requireRedDoctor(world, "services", `${name} hangs`);
        // On a busy machine, many of the probes do not count.
        await world.clocks.stride(15 * minuteMs, () => !isAlive(pid));
      }),
    ),
  ),
  {
    name: "away",
    draw(choose) {
      const ms = choose(durationsBetween(7 * dayMs, yearMs));
      return {
        text: `the broker runs without its services for ${durationText(ms)}`,
        happen: (world) => takeAway(world, services, ms),
      };
    },
  },
  {
    name: "thaw",
    draw(choose) {
      const ms = choose(durationsBetween(7 * dayMs, yearMs));
      return {
        text: `the services and programs are frozen for ${durationText(ms)}, and continue`,
        happen: (world) => thawAfter(world, ms),
      };
    },
  },
];
