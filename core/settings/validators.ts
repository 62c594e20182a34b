// The rules for single values. Each rule has Kafka's own description (`text`, as in Kafka's documentation), and says what is wrong with a value.
import { isoDurationMs } from "../java/index.ts";
import type { SettingValue } from "./value.ts";

export interface Complaint {
  /** What is wrong, as the end of a sentence that begins with the setting: "is below 1048576" after "segment.bytes=14". */
  readonly complaint: string;
  readonly nextStep: string;
}

export interface Validator {
  /** The rule in Kafka's notation, such as `[1,...]`. Empty if Kafka prints no rule. */
  readonly text: string;
  /** What is wrong with the value; null if it is valid. */
  check(value: SettingValue): Complaint | null;
  /** The valid values, for the documentation; empty if every value is valid. */
  readonly meaning: string;
  /** True for a list from which duplicate entries are removed. Kafka does the same, and warns about them. */
  readonly isDistinct?: boolean;
}

export function atLeast(minimum: number): Validator {
  return {
    text: `[${minimum},...]`,
    meaning: `${minimum} or more`,
    check: (value) =>
      (value as number) < minimum
        ? { complaint: `is below ${minimum}`, nextStep: "raise it or remove the setting" }
        : null,
  };
}

/** A number from `minimum` to `maximum`. Pass `text` only for rules whose limits Kafka prints as doubles ("[0.0,...,0.25]"). */
export function between(minimum: number, maximum: number, text = `[${minimum},...,${maximum}]`): Validator {
  return {
    text,
    meaning: `${minimum} to ${maximum}`,
    check(value) {
      if ((value as number) < minimum)
        return { complaint: `is below ${minimum}`, nextStep: "raise it or remove the setting" };
      if ((value as number) > maximum)
        return { complaint: `is above ${maximum}`, nextStep: "lower it or remove the setting" };
      return null;
    },
  };
}

/** A compression level for gzip: a number from `minimum` to `maximum`, or -1 for the library's default. */
export function betweenOrDefaultLevel(minimum: number, maximum: number): Validator {
  const range = between(minimum, maximum, `[${minimum},...,${maximum}] or -1`);
  return {
    ...range,
    meaning: `${minimum} to ${maximum}, or -1`,
    check: (value) => (value === -1 ? null : range.check(value)),
  };
}

export function oneOf(...choices: readonly string[]): Validator {
  return {
    text: `[${choices.join(", ")}]`,
    meaning: choices.join(", "),
    check: (value) => (choices.includes(value as string) ? null : notAmong(choices)),
  };
}

export function oneOfAnyCase(...choices: readonly string[]): Validator {
  return anyCase(`(case insensitive) [${choices.join(", ")}]`, choices);
}

/**
 * One of the choices, in upper or lower case. Unlike `oneOfAnyCase`, its printed rule does not say "case insensitive". Use it for the settings where Kafka's
 * rule does not say so either.
 */
export function oneOfAnyCaseUnsaid(...choices: readonly string[]): Validator {
  return anyCase(`[${choices.join(", ")}]`, choices);
}

function anyCase(text: string, choices: readonly string[]): Validator {
  const lower = choices.map((choice) => choice.toLowerCase());
  return {
    text,
    meaning: `${choices.join(", ")} (any case)`,
    check: (value) => (lower.includes((value as string).toLowerCase()) ? null : notAmong(choices)),
  };
}

function notAmong(choices: readonly string[]): Complaint {
  return { complaint: `is not one of ${choices.join(", ")}`, nextStep: "use one of these values" };
}

/** An offset reset policy: one of `choices`, or `by_duration:` with an ISO 8601 duration that is not negative. */
export function oneOfOrDuration(...choices: readonly string[]): Validator {
  const printed = `[${choices.join(", ")}, by_duration:PnDTnHnMn.nS]`;
  return {
    text: printed,
    meaning: `${choices.join(", ")}, by_duration:PnDTnHnMn.nS`,
    check(value) {
      const text = value as string;
      if (choices.includes(text) || (text.startsWith("by_duration:") && isoDurationMs(text.slice(12)) !== null))
        return null;
      return { complaint: `is not one of ${printed}`, nextStep: "use one of these values" };
    },
  };
}

export const nonNullString: Validator = { text: "non-null string", meaning: "", check: () => null };

export const nonEmptyString: Validator = {
  text: "non-empty string",
  meaning: "not empty",
  check: (value) =>
    value === "" ? { complaint: "is empty", nextStep: "give it a value or remove the setting" } : null,
};

function listFaults(items: readonly string[], mayBeEmpty: boolean): Complaint | null {
  if (items.length === 0 && !mayBeEmpty)
    return { complaint: "is an empty list", nextStep: "name at least one entry or remove the setting" };
  return items.includes("") ? { complaint: "has an empty entry", nextStep: "remove the additional comma" } : null;
}

/** A list without empty entries; the list itself may be empty. Duplicate entries are removed. */
export const distinct: Validator = {
  text: "",
  meaning: "",
  isDistinct: true,
  check: (value) => (value === null ? null : listFaults(value as readonly string[], true)),
};

/** A list with at least one entry, and without empty ones. Duplicate entries are removed. */
export const distinctSome: Validator = {
  text: "",
  meaning: "at least one entry",
  isDistinct: true,
  check: (value) => (value === null ? null : listFaults(value as readonly string[], false)),
};

function listOf(mayBeEmpty: boolean, choices: readonly string[]): Validator {
  return {
    text: `[${choices.join(", ")}]`,
    meaning: `any of ${choices.join(", ")}${mayBeEmpty ? "" : ", at least one"}`,
    isDistinct: true,
    check(value) {
      const items = value as readonly string[];
      const strange = items.find((item) => !choices.includes(item));
      if (strange !== undefined && strange !== "")
        return {
          complaint: `contains ${strange}, which is not one of ${choices.join(", ")}`,
          nextStep: "use only these values",
        };
      return listFaults(items, mayBeEmpty);
    },
  };
}
export const someOf = (...choices: readonly string[]): Validator => listOf(false, choices);
export const anyOf = (...choices: readonly string[]): Validator => listOf(true, choices);

/** A list of entries of the form `{id}@{host}:{port}`. */
export const quorumVoters: Validator = {
  text: "non-empty list",
  meaning: "entries of the form {id}@{host}:{port}",
  check(value) {
    const strange = (value as readonly string[]).find((entry) => !/^\d+@(\[[^\]]+\]|[^:@]+):\d{1,5}$/.test(entry));
    return strange === undefined
      ? null
      : { complaint: `contains ${JSON.stringify(strange)}`, nextStep: "write each entry as {id}@{host}:{port}" };
  },
};

/** A list of entries of the form `{host}:{port}`. */
export const hostAndPortList: Validator = {
  text: "non-empty list",
  meaning: "entries of the form {host}:{port}",
  check(value) {
    const strange = (value as readonly string[]).find((entry) => !/^(\[[^\]]+\]|[^:@]+):\d{1,5}$/.test(entry));
    return strange === undefined
      ? null
      : { complaint: `contains ${JSON.stringify(strange)}`, nextStep: "write each entry as {host}:{port}" };
  },
};

/** Either `*`, or a list of entries of the form `{partition}:{broker}`. */
export const throttledReplicas: Validator = {
  text: "[partitionId]:[brokerId],[partitionId]:[brokerId],...",
  meaning: "* or entries of the form {partition}:{broker}",
  check(value) {
    const items = value as readonly string[];
    if (items.length === 1 && items[0] === "*") return null;
    const strange = items.find((entry) => !/^\d+:\d+$/.test(entry));
    return strange === undefined
      ? null
      : {
          complaint: `contains ${JSON.stringify(strange)}`,
          nextStep: "write *, or entries of the form {partition}:{broker}",
        };
  },
};
