// Draws the steps of a run from its seed.
import { seededRandom } from "@blumfeld/core/base";
import type { Choose, Occurrence, WorldEvent } from "./events/event.ts";
import type { Part, State } from "./parts/part.ts";

export interface Step extends Occurrence {
  readonly event: string;
  /** Whether orders are still being processed when the event begins. */
  readonly isBusy: boolean;
  /** By the part's name. */
  readonly states: ReadonlyMap<string, State>;
  readonly endsRound: boolean;
}

export type Named = Pick<Part, "name" | "holds">;

export const statesOf = (part: Named): State[] => ["running", ...part.holds];

/**
 * A round has every event once. All rounds have the same order, so that their costs can be compared. From round to round
 * each part meets an event in its next state, so a few rounds reach every combination.
 */
export function* calendar(
  seed: number,
  parts: readonly Named[],
  events: readonly WorldEvent[],
): Generator<Step, never> {
  const random = seededRandom(seed);
  const choose: Choose = (items) => items[random.below(items.length)]!;
  const slots = events
    .map((event) => ({ event, rank: random.uint32(), turns: parts.map(() => random.uint32()) }))
    .sort((one, other) => one.rank - other.rank);
  for (let round = 0; ; round++)
    for (const slot of slots) {
      const states = parts.map((part, index) => {
        const all = statesOf(part);
        return [part.name, all[(slot.turns[index]! + round) % all.length]!] as const;
      });
      yield {
        ...slot.event.draw(choose),
        event: slot.event.name,
        isBusy: choose([true, false]),
        states: new Map(states),
        endsRound: slot === slots.at(-1),
      };
    }
}
