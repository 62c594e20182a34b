// The switches to a standby, planned or forced, and the way back after each.
import { fixedEvent, type WorldEvent } from "../events/event.ts";
import { requireCurrent } from "../health/freshness.ts";
import { judgeNotices } from "../health/notices.ts";
import type { Site } from "../machine/site.ts";
import type { World } from "../world.ts";
import {
  contentsOf,
  forEachProgram,
  moveUsers,
  placeDoomedOrders,
  replaceGuest,
  requireContents,
  untilCopied,
} from "./moving.ts";

/** Starts a second site with the same command as the first, and lets it follow. */
async function startStandby(world: World) {
  const { machine, step } = world;
  const old = machine.site;
  const site = machine.addSite();
  await Promise.all([site.start(), replaceGuest(world)]);
  const words = ["standby", "start", ...old.asSource, ...site.asTarget];
  const copier = machine.startProgram(`follow-${step}`, () => [machine.blumFile, ...words]);
  await untilCopied(world, site, "standby", old.bootstrap);
  return { copier, old, site };
}

async function switchTo(world: World, site: Site, what: string): Promise<void> {
  const old = world.machine.site;
  await world.placeOrders();
  const [contents] = await Promise.all([contentsOf(old), forEachProgram(world, "stop")]);
  const startMs = performance.now();
  await site.mustBlum("standby", "switch", ...old.asSource, "--yes");
  await moveUsers(world, site, "planned");
  await requireContents(world, site, contents);
  await world.placeOrders();
  await world.judgeOutputs(0);
  await requireCurrent(world);
  world.noteRecovery(`from the command of ${what} until all work is current`, startMs);
}

/** Returns the old site, which still runs. */
async function switchAsPlanned(world: World): Promise<Site> {
  const { copier, old, site } = await startStandby(world);
  await site.mustBlum("standby", "drill", ...old.asSource);
  await switchTo(world, site, "a planned switch");
  await copier.stop();
  return old;
}

/** Returns the old site, which is killed. */
async function switchByForce(world: World): Promise<Site> {
  const { copier, old, site } = await startStandby(world);
  await world.placeOrders();
  await untilCopied(world, site, "standby", old.bootstrap);
  await copier.kill();
  const contents = await contentsOf(old);
  await placeDoomedOrders(world);
  await Promise.all([old.kill(), forEachProgram(world, "kill")]);
  await site.mustBlum("standby", "promote", "--force", "--yes");
  await moveUsers(world, site, "unplanned");
  await requireContents(world, site, contents);
  await acceptLoss(world, site);
  return old;
}

/** The promoted cluster owes a notice of the loss. */
async function acceptLoss(world: World, site: Site): Promise<void> {
  const notices = await site.blumJson<{ subject: string }[]>("notice", "list", "--of", "standby");
  const subjects = notices.map(({ subject }) => subject).filter((subject) => /^(forced|aborted):/.test(subject));
  if (!subjects.some((subject) => subject.startsWith("forced:")))
    world.faults.set("notices", "a forced switch has lost orders without a notice");
  for (const subject of subjects) await site.mustBlum("standby", "dismiss", subject);
  world.aloud.set("cluster", "The orders that the standby had not copied are lost, and a notice says so.");
}

async function failBack(world: World, old: Site): Promise<void> {
  const interim = world.machine.site;
  await Promise.all([judgeNotices(world), replaceGuest(world), world.users.replaceMemberPassword()]);
  await switchTo(world, old, "a fail-back");
  await interim.destroy();
}

export const switchEvents: readonly WorldEvent[] = [
  fixedEvent("switch", "a planned switch to a standby", async (world) => (await switchAsPlanned(world)).destroy()),
  fixedEvent("return", "a planned switch, and the way back", async (world) =>
    failBack(world, await switchAsPlanned(world)),
  ),
  fixedEvent("force", "a forced switch to a standby that lags", async (world) =>
    (await switchByForce(world)).destroy(),
  ),
  fixedEvent("reclaim", "a forced switch to a standby that lags, and the way back", async (world) => {
    const old = await switchByForce(world);
    await world.placeOrders();
    await world.judgeOutputs();
    await old.start("--set", "blumfeld.role=standby");
    await failBack(world, old);
  }),
];
