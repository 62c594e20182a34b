// What the joins of streams and tables have in common: which side may be missing, and the names of their processors.

import { checkedName } from "../names.ts";
import type { Plan } from "../plan/plan.ts";

/** Returns the joined value. The key comes last, because few joiners need it. */
export type ValueJoiner<K, Left, Right, Result> = (left: Left, right: Right, key: K) => Result;

/** A joiner for values of any types. */
export type AnyJoiner = (left: unknown, right: unknown, key: unknown) => unknown;

/** Which sides must have a record for a result: both in an inner join, the left one in a left join. In an outer join, either one is enough. */
export interface JoinKind {
  readonly left: boolean;
  readonly right: boolean;
}

export const innerJoin: JoinKind = { left: true, right: true };
export const leftJoin: JoinKind = { left: true, right: false };
export const outerJoin: JoinKind = { left: false, right: false };

/**
 * Returns a function that names the processors and stores of a join. If the program has named the join, each gets that name with a suffix. Otherwise each gets
 * a name with a number that counts up. The count goes on in both cases, so that naming one join does not rename later operations.
 */
export function partNames(plan: Plan, own: string | undefined): (suffix: string, prefix: string) => string {
  return (suffix, prefix) => {
    const name = plan.newName(prefix);
    return own === undefined ? name : checkedName(`${own}${suffix}`);
  };
}
