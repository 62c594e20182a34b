// What an event must offer to get into the calendar.
import type { World } from "../world.ts";

export type Choose = <Item>(items: readonly Item[]) => Item;

export interface Occurrence {
  readonly text: string;
  /** Resolves when the event is over. From then on, requests must succeed. */
  happen(world: World): Promise<unknown>;
}

export interface WorldEvent {
  readonly name: string;
  /** A release's commit. The event then happens in a new world, which runs that release. */
  readonly release?: string;
  /** Makes all random choices, so that the calendar does not depend on how a run goes. */
  draw(choose: Choose): Occurrence;
}

/** An event without choices. */
export const fixedEvent = (name: string, text: string, happen: Occurrence["happen"]): WorldEvent => ({
  name,
  draw: () => ({ text, happen }),
});
