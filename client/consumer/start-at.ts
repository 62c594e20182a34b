// Checks and parses the position where reading starts. The types are checked at run time too, because JavaScript programs have no compiler that does it.
import { logPlaceForms, logPlaceOf } from "@blumfeld/core/model";
import { clientError, type KafkaError } from "../base/errors.ts";
import type { OffsetWithEpoch, StartAt } from "./partition-set.ts";

/**
 * Parses a value for `startAt`: `beginning`, `end`, `42`, `-5` (five offsets before the end), `2024-03-01T12:00:00Z` or `@1709294400000`. A time without a
 * zone is UTC. Throws CLIENT_INVALID_ARGUMENT for anything else.
 */
export function parseStartAt(text: string): StartAt {
  const place = logPlaceOf(text);
  if (place === null) throw noPlace(text);
  return place;
}

/** Checks a value for `startAt`. Throws CLIENT_INVALID_ARGUMENT if it is invalid. */
export function checkStartAt(startAt: StartAt | OffsetWithEpoch): void {
  if (startAt === "beginning" || startAt === "end" || Number.isSafeInteger(startAt)) return;
  if (typeof startAt === "object" && startAt !== null && "offset" in startAt) return checkOffset(startAt);
  const timestamp = (startAt as { readonly timestamp?: unknown } | null)?.timestamp;
  if (!Number.isSafeInteger(timestamp) || (timestamp as number) < 0) throw noPlace(startAt);
}

/** Checks an offset and its leader epoch. Throws CLIENT_INVALID_ARGUMENT if one of them is invalid. */
export function checkOffset({ leaderEpoch = -1, offset }: OffsetWithEpoch): void {
  checkIsNumber("offset", offset);
  checkIsNumber("leaderEpoch", leaderEpoch);
  if (!Number.isSafeInteger(offset) || offset < 0)
    throw clientError("CLIENT_INVALID_ARGUMENT", `offset ${offset} is not an integer of 0 or more`);
  if (!Number.isInteger(leaderEpoch) || leaderEpoch < -1)
    throw clientError(
      "CLIENT_INVALID_ARGUMENT",
      `leaderEpoch ${leaderEpoch} is not an integer of 0 or more, or -1 for none`,
    );
}

/** Database drivers return a bigint column as a string or a bigint, which look like numbers in a message. */
function checkIsNumber(name: string, value: unknown): void {
  if (typeof value !== "string" && typeof value !== "bigint") return;
  const message = `${name} ${value} is a ${typeof value} instead of a number; convert it with Number(…)`;
  throw clientError("CLIENT_INVALID_ARGUMENT", message);
}

function noPlace(given: unknown): KafkaError {
  const isPlain = typeof given === "string" || typeof given === "bigint";
  const text = isPlain ? String(given) : JSON.stringify(given);
  const shown = isPlain && /^-?\d+$/.test(text) ? `the ${typeof given} ${text}` : text;
  return clientError("CLIENT_INVALID_ARGUMENT", `${shown} is not a position in a topic: use ${logPlaceForms}`);
}
