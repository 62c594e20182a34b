// The events of time: it passes, the wall clock is wrong for a while, or the machine sleeps.
import { requireRedDoctor } from "../health/doctor.ts";
import { dayMs, hourMs, minuteMs, yearMs } from "../machine/clocks.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import { durationsBetween, durationText } from "./durations.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** A quarter is shorter than what is left of a certificate when its renewal is due. */
const quarterCount = 4;
const outageMs = 3 * minuteMs;

function lasting(
  name: string,
  text: string,
  lengthsMs: readonly number[],
  happen: (world: World, ms: number) => Promise<void>,
): WorldEvent {
  return {
    name,
    draw(choose) {
      const ms = choose(lengthsMs);
      return { text: `${text} ${durationText(ms)}`, happen: (world) => happen(world, ms) };
    },
  };
}

const pass = (world: World, ms: number): Promise<void> => world.clocks.pass(ms);
const days = durationsBetween(dayMs, yearMs);

export const timeEvents: readonly WorldEvent[] = [
  lasting("minutes", "time passes by", durationsBetween(minuteMs, dayMs), pass),
  lasting("days", "time passes by", days, pass),
  fixedEvent("year", "a year passes, with orders in each quarter", async (world) => {
    for (let quarter = 0; quarter < quarterCount && world.faults.size === 0; quarter++) {
      await pass(world, Math.round(yearMs / quarterCount));
      await housekeeping();
      await world.placeOrders();
      await world.judgeOutputs();
    }
  }),
  fixedEvent("outage", `all outside systems are away for ${durationText(outageMs)}`, async (world) => {
    await world.forEachWork(async (work, part) => {
      if (!world.held.has(part) && part.holds.includes("cut off")) await world.hold(part, work, "cut off");
    });
    await world.placeOrders();
    await world.clocks.stride(outageMs);
    if (world.hasCutOffWork) await requireRedDoctor(world, "freshness", "work is cut off");
  }),
  lasting("sleep", "the machine sleeps for", days, ({ clocks }, ms) => clocks.sleep(ms)),
  lasting("off", "blum is stopped for", days, async ({ clocks, machine }, ms) => {
    await machine.site.stop();
    await clocks.pass(ms);
    await machine.site.start();
  }),
  lasting("leap", "for some seconds the wall clock is ahead by", [30 * dayMs, yearMs], async ({ clocks }, ms) => {
    await clocks.setError(ms);
    await housekeeping();
    await clocks.setError(0);
    // A certificate that was renewed meanwhile is not valid yet, and is renewed again.
    await housekeeping();
  }),
  lasting("back", "orders are processed, and then a fast clock is set back by", [2 * hourMs], async (world, ms) => {
    await world.clocks.setError(ms);
    await world.placeOrders();
    await world.judgeOutputs();
    await world.clocks.setError(0);
  }),
];
