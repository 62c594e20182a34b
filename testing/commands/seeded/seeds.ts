// Where seeds come from: a commit's hash in CI, the date at night, and chance in the hunt.
import { createHash, randomInt } from "node:crypto";

/** Generators take 31 bits. This bound leaves room for the seeds that follow a first one. */
const firstSeedMax = 1_000_000_000;

/** The same text always gives the same seed. */
export function seedOf(text: string): number {
  return 1 + (createHash("sha256").update(text).digest().readUInt32BE() % firstSeedMax);
}

export function freshSeed(): number {
  return randomInt(1, firstSeedMax);
}

/** A prime that is larger than any list of cases, so that steps of this size visit every case before they repeat one. */
const stride = 1_000_003;

/** Picks a case for a seed. As many consecutive seeds as there are cases pick each once, in a scattered order. */
export function itemOfSeed<Item>(items: readonly Item[], seed: number): Item {
  return items[((seed % items.length) * stride) % items.length]!;
}

/** Returns the items in an order that the seed decides, and in which each is as likely to come first as any other. */
export function shuffled<Item extends { readonly name: string }>(items: readonly Item[], seed: number): Item[] {
  const lots = new Map(items.map((item) => [item, seedOf(`${seed} ${item.name}`)]));
  return items.toSorted((one, other) => lots.get(one)! - lots.get(other)!);
}
