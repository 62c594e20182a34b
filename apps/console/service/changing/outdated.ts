// Decides whether a plan still says what its change would do, by comparing it with a plan that was made just now.
import { isDeepStrictEqual } from "node:util";
import type { Admin } from "@blumfeld/client";
import type { Planned, Sheet } from "./planned.ts";

/** The ids of topics, which tell a topic from a later one of the same name. Null for a topic that does not exist. */
export async function topicIds(admin: Admin, names: readonly string[]): Promise<(string | null)[]> {
  const described = names.length === 0 ? [] : await admin.describeTopics([...new Set(names)], { timeoutMs: 15_000 });
  return described.map(({ error, id }) => (error === null ? id : null));
}

/** Whether `now` names somebody as affected whom `shown` does not name. */
export function hitsMore(shown: Sheet["hit"], now: Sheet["hit"]): boolean {
  const known = new Set(shown.map(({ about }) => `${about.kind} ${about.name}`));
  return now.some(({ about }) => !known.has(`${about.kind} ${about.name}`));
}

/** What has to be equal. The effects of a growing change contain its count, which is compared apart. */
function promisesOf({ facts, growing, sheet }: Planned): unknown {
  const { commands, effects, moves, title, undo } = sheet;
  return [facts, title, commands, undo, moves, growing === undefined ? effects : null];
}

/** `mayGrow`: the user has confirmed that records which arrive meanwhile are included. */
export function isOutdated(shown: Planned, now: Planned, mayGrow: boolean): boolean {
  return (
    now.sheet.refused.length > 0 ||
    !isDeepStrictEqual(promisesOf(shown), promisesOf(now)) ||
    (now.sheet.typed !== null && now.sheet.typed !== shown.sheet.typed) ||
    hitsMore(shown.sheet.hit, now.sheet.hit) ||
    (!mayGrow && shown.growing?.count !== now.growing?.count)
  );
}
