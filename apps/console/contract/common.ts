// Types that many answers of the console's service share: failures, parts of an answer that can fail without the others, lists sent as columns, and what the
// user may do.

/** Why something could not be done or read. Also the body of every HTTP answer with a status from 400 on. */
export interface Failure {
  /** A name that programs can compare: Kafka's name of the error, such as `TOPIC_AUTHORIZATION_FAILED`, or one of `ConsoleCode`. */
  readonly code: string;
  /** One sentence for the user. It names what was refused, the wrong value, and the limit that it breaks. */
  readonly message: string;
  /** What the user can do next. Null if the message already says it. */
  readonly nextStep: string | null;
  /** Where the mistake is in the SQL that the user has typed. Both numbers count from 1. */
  readonly at?: { readonly line: number; readonly column: number };
}

/** The codes of failures that the console itself has found, and not the cluster. */
export type ConsoleCode =
  /** The session has ended, or there was none. The page keeps what the user has typed, and logs in with `POST api/login`. */
  | "LOGIN_NEEDED"
  | "LOGIN_FAILED"
  /** The request was not sent by the console's own page (`FOREIGN_PAGE`), or was sent to a host name that the console does not know (`FOREIGN_HOST`). */
  | "FOREIGN_PAGE"
  | "FOREIGN_HOST"
  /** A service around the cluster has refused the user. The message names the missing right. */
  | "FORBIDDEN"
  /** The console was started with `blumfeld.read.only`. */
  | "READ_ONLY"
  | "BAD_REQUEST"
  | "NOT_FOUND"
  /** The request goes beyond a limit of the console, which the message names. */
  | "LIMIT"
  /** The plan is older than 10 minutes, was already applied, or was lost when the console was restarted. Ask for a new one. */
  | "PLAN_GONE"
  /** A topic that the plan would delete was deleted and created again since the plan was made. The failure is an `OutdatedPlan`. */
  | "PLAN_OUTDATED"
  /** The topic that was meant was deleted, and another topic now has its name. */
  | "ANOTHER_TOPIC"
  /** No broker answers. */
  | "CLUSTER_AWAY"
  /** The service is still reading the requested data from the cluster. Ask again soon. */
  | "READING"
  /** A service around the cluster, such as the Schema Registry, is not configured or does not answer. */
  | "SERVICE_AWAY"
  /** The brokers of this cluster do not support the request, or do not report what it asks for. */
  | "NOT_SUPPORTED";

/**
 * A part of an answer that the service reads separately, so that it can fail without the others. `value` is the newest known state, even if a later attempt to
 * read it has failed; null if it was never read.
 */
export interface Part<Value> {
  readonly value: Value | null;
  /** When `value` was read, in milliseconds since 1970 by the service's clock. 0 if never. */
  readonly atMs: number;
  /** Why `value` is missing or may be out of date: the latest attempt to read it has failed, or is still in progress (`READING`). Null if all is well. */
  readonly error: Failure | null;
}

/** Rows as one array for each field, which is smaller and faster to parse than an object for each row. All arrays have the same length. */
export type Columns<Row> = { readonly [Field in keyof Row]: readonly Row[Field][] };

/** A list that the page keeps up to date. The first answer has all rows, and later ones only those that have changed. */
export interface List<Row> {
  /** The page sends this as `since` with its next request, so that the answer has only the rows that have changed since. */
  readonly version: string;
  /** True: `rows` are all rows, and the page drops those that it had. False: each of them replaces the row with the same key. */
  readonly isWhole: boolean;
  readonly rows: Columns<Row>;
  /** The keys of rows that no longer exist. Always empty if `isWhole`. */
  readonly gone: readonly string[];
  readonly atMs: number;
  /** True if the user may not see everything, so that there may be more than the list shows. */
  readonly mayHaveMore: boolean;
  /** True while the service is still reading figures for the first time. The page then soon asks for the list again. */
  readonly isFilling: boolean;
  /** Why something could not be read. Each failure names the fields of the rows that are null or out of date because of it. Empty if all went well. */
  readonly errors: readonly (Failure & { readonly fields: readonly string[] })[];
}

/** Whether the user may do something. If not, the button for it stays visible and shows `missing` and `command`. */
export interface Permission {
  /** Whether the user may do what this permission is for. Null if the cluster does not say so; the user then finds out by trying. */
  readonly isAllowed: boolean | null;
  /** The right that is missing, such as `Delete on topic orders`. Null if nothing is. */
  readonly missing: string | null;
  /** The command with which an administrator can give the right, such as `blum acl add allow User:ann delete topic:orders`. */
  readonly command: string | null;
}

export type Permissions<Action extends string> = { readonly [Name in Action]: Permission };

/** Something that has a page of its own in the console, so that a text can link to it. */
export type Thing =
  | { readonly kind: "topic"; readonly name: string; readonly partition?: number; readonly offset?: number }
  | { readonly kind: "group"; readonly name: string }
  | { readonly kind: "broker"; readonly name: string }
  | { readonly kind: "connector"; readonly name: string }
  | { readonly kind: "query"; readonly name: string }
  | { readonly kind: "subject"; readonly name: string }
  | { readonly kind: "transaction"; readonly name: string }
  | { readonly kind: "user"; readonly name: string }
  | { readonly kind: "cluster"; readonly name: string }
  /** `groups`: the page with all groups that are behind; `connectors`: that with all connectors; `checks`: that with the results of all checks. */
  | { readonly kind: "list"; readonly name: string };

export interface Place {
  readonly topic: string;
  readonly partition: number;
}
