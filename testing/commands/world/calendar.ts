// Draws the steps of a run from its seed.
import { seededRandom } from "@blumfeld/core/base";
import type { Choose, Occurrence, WorldEvent } from "./events/event.ts";
import type { Part, State } from "./parts/part.ts";

export interface Step extends Occurrence {
  /** From 1 on. */
  readonly number: number;
  readonly event: string;
  readonly release: string | null;
  /** Whether orders are still being processed when the event begins. */
  readonly isBusy: boolean;
  /** By the part's name. */
  readonly states: ReadonlyMap<string, State>;
  readonly endsRound: boolean;
}

/** So many consecutive seeds continue the turns of the states, so that their tables add up as those of rounds do. */
const seedFamilySize = 100;

export type Named = Pick<Part, "name" | "holds">;

export const statesOf = (part: Named): State[] => ["running", ...part.holds];

/**
 * A round has every event once. All rounds have the same order, so that their costs can be compared. From round to round
 * each part meets an event in its next state, so a few rounds reach every combination. An event that needs a
 * release begins a world, so it has all its `roundCount` steps first, and leaves one world to the rounds.
 */
export function* calendar(
  seed: number,
  parts: readonly Named[],
  events: readonly WorldEvent[],
  roundCount = 1,
): Generator<Step, never> {
  const random = seededRandom(seed);
  const choose: Choose = (items) => items[random.below(items.length)]!;
  const ofFamily = seededRandom(Math.floor(seed / seedFamilySize));
  const slots = events
    .map((event) => ({ event, rank: random.uint32(), turns: parts.map(() => ofFamily.uint32() + seed) }))
    .sort((one, other) => one.rank - other.rank);
  const openings = slots.filter(({ event }) => event.release !== undefined);
  const others = slots.filter(({ event }) => event.release === undefined);
  let number = 0;

  function stepOf(slot: (typeof slots)[number], round: number): Step {
    const states = parts.map((part, index) => {
      const all = statesOf(part);
      return [part.name, all[(slot.turns[index]! + round) % all.length]!] as const;
    });
    return {
      ...slot.event.draw(choose),
      number: ++number,
      event: slot.event.name,
      release: slot.event.release ?? null,
      isBusy: choose([true, false]),
      states: new Map(states),
      endsRound: slot === others.at(-1),
    };
  }

  for (let round = 0; round < roundCount || others.length === 0; round++)
    for (const slot of openings) yield stepOf(slot, round);
  for (let round = 0; ; round++) for (const slot of others) yield stepOf(slot, round);
}
