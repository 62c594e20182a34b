// What a seed decides about the programs of a run: how they read, and how they misbehave.
import type { ConsumerOptions } from "@blumfeld/client";
import type { SimWorld } from "../world.ts";

export const input = "input";
export const output = "output";
export const partitionCount = 3;
export const pollIntervalMsMax = 2500;

export const ways = [
  "loop",
  "batches",
  "poll",
  "run",
  "run by key",
  "run without order",
  "run with batches",
  "transactions after poll",
  "transactions in a handler",
  "run with a transaction",
] as const;
export type Way = (typeof ways)[number];

const classic = { sessionTimeoutMs: 6000, heartbeatIntervalMs: 500 };
export const protocols = {
  eager: { ...classic, assignors: ["range"] },
  cooperative: { ...classic, assignors: ["cooperative-sticky"] },
  consumer: { groupProtocol: "consumer" },
} satisfies Record<string, Partial<ConsumerOptions>>;

/** With these habits, members still join and leave in an orderly way, and no message may be handled twice. */
const orderlyHabits = ["pauses", "commits", "re-enters", "slow listeners"] as const;
const otherHabits = ["throws", "stalls", "seeks", "failing listeners", "faults"] as const;
export type Habit = (typeof orderlyHabits)[number] | (typeof otherHabits)[number];

export interface Plan {
  readonly way: Way;
  readonly protocol: keyof typeof protocols;
  readonly habits: ReadonlySet<Habit>;
  readonly isOrderly: boolean;
  readonly isTransactional: boolean;
}

/** The way and the protocol follow from the seed itself, so that 30 consecutive seeds have every combination. */
export function drawPlan(world: SimWorld): Plan {
  const way = ways[world.seed % ways.length]!;
  const protocol = (["eager", "cooperative", "consumer"] as const)[world.seed % 3]!;
  const isOrderly = world.chance(0.25);
  const isTransactional = way.includes("transaction");
  const possible = [...orderlyHabits, ...(isOrderly ? [] : otherHabits)].filter(
    (habit) => !isTransactional || (habit !== "seeks" && habit !== "commits"),
  );
  return { way, protocol, habits: new Set(possible.filter(() => world.chance(0.5))), isOrderly, isTransactional };
}

/** An error that a program throws on purpose. */
export class PlannedError extends Error {}
