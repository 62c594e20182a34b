// GET api/overview, GET api/checks, GET api/picture and POST api/changes: problems that need attention, and what has changed in the cluster.
import type { Part, Thing } from "./common.ts";
import type { GroupRow } from "./groups.ts";
import type { Subject } from "./pipeline.ts";

export interface Overview {
  /** Problems that need somebody's attention, the worst first. */
  readonly needs: Part<readonly Finding[]>;
  /** How many checks have found nothing wrong. */
  readonly fine: number;
  /** Records written and read each second in the whole cluster, over the last hour. The arrays have the same length. */
  readonly rates: {
    readonly atMs: readonly number[];
    readonly written: readonly (number | null)[];
    readonly read: readonly (number | null)[];
  };
  /** The three groups that are furthest behind. */
  readonly furthest: Part<readonly GroupRow[]>;
  readonly keepingUp: number | null;
  readonly brokers: number | null;
  readonly partitions: number | null;
  readonly partitionsInSync: number | null;
  readonly bytes: number | null;
  /** Which of the first steps with a new cluster are done. Null: all of them, or that is not known yet. */
  readonly firstSteps: { readonly hasTopic: boolean; readonly hasRecord: boolean; readonly hasReader: boolean } | null;
}

/** The result of one check. The checks are those of `blum doctor`, and the console's own checks of groups, connectors, jobs and queries. */
export interface Finding {
  readonly level: "ok" | "warning" | "problem";
  /** What was checked, in one or two words. */
  readonly check: string;
  readonly text: string;
  readonly nextStep: string | null;
  readonly about: Subject | null;
}

/** `GET api/checks`: the results of all checks, also of those that have found nothing wrong. */
export interface Checks {
  readonly findings: readonly Finding[];
  readonly atMs: number;
}

/**
 * `GET api/picture`: the cluster's names and settings at this moment. The page stores this picture without looking inside, and sends it back later to learn
 * what has changed since.
 */
export interface Picture {
  readonly format: 1;
  readonly clusterId: string;
  readonly atMs: number;
  /** For each topic, by its name: its id, its number of partitions, and its own settings. */
  readonly topics: Readonly<
    Record<string, readonly [id: string, partitions: number, settings: Readonly<Record<string, string | null>>]>
  >;
  readonly groups: readonly string[] | null;
  /** For each broker, by its id: the settings that were made at run time and not in its properties file. `""` stands for all brokers together. */
  readonly brokers: Readonly<Record<string, Readonly<Record<string, string | null>>>> | null;
  readonly access: readonly string[] | null;
  readonly users: readonly string[] | null;
  /** For each subject: the number of its newest version. */
  readonly subjects: Readonly<Record<string, number>> | null;
  /** For each connector, by its name: a hash of its configuration. The hash shows that something has changed, but no password. */
  readonly connectors: Readonly<Record<string, string>> | null;
}

/**
 * A picture has the cluster's names and settings at one moment (`GET api/picture`). `POST api/changes` with an older picture returns what has changed since
 * then. `GET api/changes?since=MS` returns the changes that this service itself has noticed since it was started.
 */
export interface Changes {
  /** The time from which on changes are listed. For `GET`, this is later than the requested time if the service was started after it. */
  readonly sinceMs: number;
  /** When the service last looked for changes in the cluster. */
  readonly atMs: number;
  readonly changes: readonly ChangeRow[];
  /** What could not be compared, such as the groups if the user may not list them. */
  readonly missing: readonly string[];
}

export interface ChangeRow {
  readonly about: Thing;
  readonly what: "added" | "removed" | "changed" | "replaced";
  /** Which setting or other part of the thing has changed, such as `retention.ms`; null: the thing as a whole. */
  readonly field: string | null;
  readonly from: string | null;
  readonly to: string | null;
  /** When the change was made. Null if only a comparison with an older picture of the cluster has shown the change, which does not tell the time. */
  readonly atMs: number | null;
  /** The principal who has made the change. Null if the cluster keeps no record of it. */
  readonly by: string | null;
}

/** `GET api/topic-hot` and `api/group-why` watch for ten seconds. With `stored`, they judge at once what is stored. */
export interface DiagnosisRoute {
  readonly query: { readonly name: string; readonly stored?: string };
  readonly answer: { readonly findings: readonly Omit<Finding, "about">[] };
}
