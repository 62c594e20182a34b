// The events of time: it passes, the wall clock is wrong for a while, or the machine sleeps.
import { dayMs, hourMs, minuteMs, yearMs } from "../machine/clocks.ts";
import { housekeeping } from "../waiting.ts";
import type { World } from "../world.ts";
import { durationsBetween, durationText } from "./durations.ts";
import { fixedEvent, type WorldEvent } from "./event.ts";

/** Three strides are shorter than any session timeout, because a rebalance gives a failing task new retries. */
const strideCount = 350;
const strideMs = 3000;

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
  lasting("year", "time passes by", [yearMs], pass),
  fixedEvent("strides", `${durationText(strideCount * strideMs)} pass in short strides`, async ({ clocks }) => {
    for (let stride = 0; stride < strideCount; stride++) await clocks.pass(strideMs);
  }),
  lasting("sleep", "the machine sleeps for", days, ({ clocks }, ms) => clocks.sleep(ms)),
  lasting("off", "blum is stopped for", days, async ({ clocks, machine }, ms) => {
    await machine.stop();
    await clocks.pass(ms);
    await machine.start();
  }),
  lasting("leap", "for some seconds the wall clock is ahead by", [30 * dayMs, yearMs], async ({ clocks }, ms) => {
    await clocks.setError(ms);
    await housekeeping();
    await clocks.setError(0);
  }),
  lasting("back", "orders are processed, and then a fast clock is set back by", [2 * hourMs], async (world, ms) => {
    await world.clocks.setError(ms);
    await world.placeOrders();
    await world.judgeOutputs();
    await world.clocks.setError(0);
  }),
];
