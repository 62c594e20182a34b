// A user of topics, in the form that all sources of the model share: groups, producers, Connect, the SQL gateway and ksqlDB.
import type { StepReport } from "@blumfeld/core/freshness";
import { LinearRegex, RegexProblem } from "@blumfeld/core/java";
import type { DataNotice, Fault, Lag, SystemKind, TableSubject, UserKind, UserName } from "../../contract/index.ts";

export interface User extends UserName {
  readonly id: string;
  readonly kind: UserKind;
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** The topics in which it stores its own state. */
  readonly keeps: readonly string[];
  /** The topic among `writes` that gets the records which it cannot process. */
  readonly deadLetters: string | null;
  /** The consumer groups with which it reads. They are no users of their own. */
  readonly groups: readonly string[];
  readonly sources: readonly OuterSystem[];
  readonly sinks: readonly OuterSystem[];
  readonly idle: string | null;
  /** What is wrong with the user itself. That its group is behind is no part of this. */
  readonly fault: Fault | null;
  readonly notices: readonly DataNotice[];
  /** How often it commits its offsets, if its settings say so. */
  readonly commitIntervalMs: number | null;
  /** The figures that its service reports. Null: they follow from its groups and topics. */
  readonly rate: number | null;
  readonly lag: Lag | null;
}

export interface OuterSystem {
  /** The same for all users of the same system. */
  readonly id: string;
  readonly kind: SystemKind;
  readonly role: string;
  readonly name: string;
  /** Its own page, if it has one. */
  readonly about?: TableSubject;
  /** It stands for the tables that the records name. */
  readonly isPlaceholder?: boolean;
}

/** What a service has told. `isWhole`: false if it has users whose topics it does not name. */
export interface Told {
  readonly users: readonly User[];
  readonly isWhole: boolean;
  readonly stepReport?: StepReport;
  /** Why the service has not reported its steps. */
  readonly stepsError?: unknown;
}

export const userOf = (known: Pick<User, "id" | "kind" | "name" | "role"> & Partial<User>): User => ({
  about: null,
  reads: [],
  writes: [],
  keeps: [],
  deadLetters: null,
  groups: [],
  sources: [],
  sinks: [],
  idle: null,
  fault: null,
  notices: [],
  commitIntervalMs: null,
  rate: null,
  lag: null,
  ...known,
});

export const unique = <Item>(items: Iterable<Item>): Item[] => [...new Set(items)];

const errorCharsMax = 500;

/** A fault whose text ends with the first line of the error. */
export function faultOf(level: Fault["level"], label: string, text: string, error?: string | null): Fault {
  return { level, label, text: error ? `${text}: ${error.split("\n", 1)[0]!.slice(0, errorCharsMax)}` : text };
}

/** The topics that match a user's pattern; null if it cannot be matched in linear time. */
export function matching(pattern: string, topics: readonly string[]): string[] | null {
  try {
    const regex = new LinearRegex(pattern);
    return topics.filter((topic) => regex.matches(topic));
  } catch (error) {
    if (error instanceof RegexProblem) return null;
    throw error;
  }
}
