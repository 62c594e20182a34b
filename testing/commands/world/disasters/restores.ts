// The restores from an encrypted backup: after the loss of the machine, to an earlier moment, and as a rehearsal.
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fixedEvent, type WorldEvent } from "../events/event.ts";
import type { Site } from "../machine/site.ts";
import { Users } from "../machine/users.ts";
import { ordersTopic } from "../parts/part.ts";
import { housekeeping, until } from "../waiting.ts";
import type { World } from "../world.ts";
import {
  contentsOf,
  forEachProgram,
  moveUsers,
  placeDoomedOrders,
  replaceGuest,
  requireContents,
  settleWork,
  untilCopied,
} from "./moving.ts";

/** No output of production may ever have this order. */
const rehearsedId = -2;

/** Resolves when a running backup has all orders, the last of which are still being processed. */
async function startBackup(world: World) {
  const { folder, machine, step } = world;
  const old = machine.site;
  const name = `whole-backup-${step}`;
  const place = join(folder, name);
  writeFileSync(join(folder, "passphrase"), "the passphrase of the shop");
  const store = [place, "--passphrase-file", "passphrase"];
  const words = ["backup", "start", ...store, ...old.asTarget, "--interval", "1s"];
  await replaceGuest(world);
  const copier = machine.startProgram(name, () => [machine.blumFile, ...words]);
  const catchUp = () => untilCopied(world, old, "backup", name);
  await catchUp();
  await world.placeOrders();
  const [contents] = await Promise.all([contentsOf(old), catchUp()]);

  async function restore(sharesWarehouse: boolean, ...options: readonly string[]): Promise<Site> {
    const site = machine.addSite(sharesWarehouse ? old.warehouse : undefined);
    await site.start("--restore", ...store, ...options);
    await requireContents(world, site, contents);
    return site;
  }
  return { catchUp, copier, old, place, restore };
}

async function loseMachine(world: World): Promise<void> {
  const { copier, old, restore } = await startBackup(world);
  await copier.kill();
  await settleWork(world);
  await Promise.all([old.destroy(), forEachProgram(world, "kill")]);
  rmSync(join(world.folder, "streams"), { recursive: true, force: true });
  await moveUsers(world, await restore(false), "unplanned");
}

async function rewind(world: World, keepsWarehouse: boolean): Promise<void> {
  const { catchUp, copier, old, restore } = await startBackup(world);
  const moment = new Date(world.clocks.wallMs).toISOString();
  await catchUp();
  await placeDoomedOrders(world);
  await catchUp();
  await Promise.all([copier.stop(), forEachProgram(world, "stop")]);
  await old.destroy({ keepsWarehouse });
  await moveUsers(world, await restore(keepsWarehouse, "--at", moment), "unplanned");
}

/** The restore must find out by itself that production runs. Each cluster then gets orders that the other lacks. */
async function rehearse(world: World, sharesWarehouse: boolean): Promise<void> {
  const { copier, old, place, restore } = await startBackup(world);
  const site = await restore(sharesWarehouse);
  {
    await using producer = new Users({ site }).producer();
    await producer.send(world.recordsOf(ordersTopic, [world.rowOf(rehearsedId)]));
  }
  await until("the restore has listed its work", () => site.log.includes('"restored":true'));
  await world.placeOrders();
  await housekeeping();
  await world.judgeOutputs();
  const { role } = await site.blumJson<{ role: string }>("standby", "role");
  if (role !== "rehearsal") world.faults.set("copy", `it is a ${role} beside its running original`);
  await Promise.all([site.stop(), copier.stop()]);
  await site.destroy({ keepsWarehouse: sharesWarehouse });
  await old.mustBlum("backup", "forget", place);
}

/** The copy has production's connectors, and must find out by itself that its original still exists. */
async function startCopiedFolder(world: World): Promise<void> {
  const { machine } = world;
  const copy = machine.addSite(machine.site.warehouse);
  await machine.site.stop();
  cpSync(machine.site.folder, copy.folder, { recursive: true });
  await Promise.all([machine.site.start(), copy.start()]);
  {
    await using producer = new Users({ site: copy }).producer();
    await producer.send(world.recordsOf(ordersTopic, [world.rowOf(rehearsedId)]));
  }
  await world.placeOrders();
  await housekeeping();
  await world.judgeOutputs();
  const { role } = await copy.blumJson<{ role: string }>("standby", "role");
  if (role !== "rehearsal") world.faults.set("copy", `it is a ${role} beside its original`);
  await copy.destroy({ keepsWarehouse: true });
}

function withEitherWarehouse(
  name: string,
  text: string,
  happen: (world: World, isSame: boolean) => Promise<void>,
): WorldEvent {
  return {
    name,
    draw(choose) {
      const isSame = choose([true, false]);
      return {
        text: `${text}, with ${isSame ? "the same" : "an empty"} warehouse`,
        happen: (world) => happen(world, isSame),
      };
    },
  };
}

export const restoreEvents: readonly WorldEvent[] = [
  fixedEvent("rebuild", "the machine is lost, and only its backup remains", loseMachine),
  withEitherWarehouse("rewind", "an earlier moment is restored", rewind),
  withEitherWarehouse("rehearse", "a restore is rehearsed beside production", rehearse),
  fixedEvent("clone", "the stopped machine's folder is copied, and both are started", startCopiedFolder),
];
