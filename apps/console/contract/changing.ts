// POST api/plan and POST api/apply: every change of the cluster and its services. The page first asks for a plan, which says what will happen and can be
// applied for 10 minutes. Nothing is ever changed without one.

import type { Failure, Place, Thing } from "./common.ts";
import type { NoticeHolder } from "./notices.ts";
import type { BrokenLine, RecordsRequest } from "./records.ts";
import type { SettingsOwner } from "./settings.ts";
import type { KsqlSession } from "./sql.ts";

export type Change =
  | { readonly kind: "topic.create"; readonly topics: readonly NewTopic[] }
  | { readonly kind: "topic.delete"; readonly topics: readonly TopicIdentity[] }
  | { readonly kind: "topic.addPartitions"; readonly topic: TopicIdentity; readonly count: number }
  /** Deletes records from the beginning of each partition. `offset` is the first offset that remains; null deletes all records. */
  | {
      readonly kind: "records.delete";
      readonly topic: TopicIdentity;
      readonly before: readonly { readonly partition: number; readonly offset: number | null }[];
    }
  | { readonly kind: "records.send"; readonly topic: string; readonly records: readonly NewRecord[] }
  /** Copies committed records of `topic` to the topic `to`. Default: all. */
  | { readonly kind: "records.copy"; readonly topic: string; readonly to: string; readonly records?: CopiedRecords }
  | {
      readonly kind: "records.import";
      readonly topic: string;
      readonly fileName: string;
      /** The whole file, of at most `importBytesMax` bytes. */
      readonly text: string;
      /** `jsonl`: each line is a record, as a download has it. `lines`: each line is a value. */
      readonly format: "jsonl" | "lines";
      /** False: the partitions that lines name are ignored, and the keys choose. Default: true. */
      readonly keepsPartitions?: boolean;
    }
  /** Sends the records of a dead-letter topic back to the groups that failed or, if those cannot get them alone, to their topics. */
  | {
      readonly kind: "deadLetters.send";
      readonly topic: string;
      /** Only the letters of this group. */
      readonly group?: string;
      /** True: the letters go to the topics in which they failed, and so to all groups that read these. */
      readonly toAllGroups?: boolean;
      /** The dead letters to send back. Default: all that were not sent back yet. */
      readonly records?: readonly (Omit<Place, "topic"> & { readonly offset: number })[];
    }
  /** Changes settings. A value of null removes the setting from the topic, broker or group, so that the inherited value applies again. */
  | {
      readonly kind: "settings";
      readonly type: SettingsOwner;
      readonly names: readonly string[];
      readonly values: Readonly<Record<string, string | null>>;
    }
  | {
      readonly kind: "group.move";
      readonly group: string;
      readonly to: OffsetGoal;
      /** The topics in which the group's offsets are moved. Default: all for which the group has offsets. */
      readonly topics?: readonly string[];
      readonly partitions?: readonly Place[];
    }
  | { readonly kind: "group.removeMembers"; readonly group: string; readonly members: readonly string[] | null }
  | { readonly kind: "group.delete"; readonly groups: readonly string[] }
  /** Elects leaders for these partitions; `partitions` null: for every partition. */
  | {
      readonly kind: "leaders.elect";
      readonly partitions: readonly Place[] | null;
      readonly election: "preferred" | "unclean";
    }
  /**
   * Moves replicas to other brokers. `replicas` are the ids of all brokers that are to have the partition, the preferred leader first; null cancels a move that
   * is in progress.
   */
  | {
      readonly kind: "replicas.move";
      readonly moves: readonly (Place & { readonly replicas: readonly number[] | null })[];
    }
  | { readonly kind: "access.add"; readonly entries: readonly AccessEntry[] }
  | { readonly kind: "access.remove"; readonly entries: readonly AccessEntry[] }
  | { readonly kind: "team.set"; readonly team: TeamRow; readonly isNew: boolean }
  | { readonly kind: "team.delete"; readonly name: string }
  | { readonly kind: "role.grant"; readonly grant: RoleGrant }
  | { readonly kind: "role.revoke"; readonly grant: RoleGrant }
  | { readonly kind: "user.setPassword"; readonly user: string; readonly password: string; readonly mechanism?: string }
  | { readonly kind: "user.delete"; readonly users: readonly string[] }
  | {
      readonly kind: "quota.set";
      readonly entity: QuotaEntity;
      readonly values: Readonly<Record<string, number | null>>;
    }
  /** Aborts the open transaction of the transactional `id` and fences its producer, or the hanging one that begins `at` an offset. */
  | { readonly kind: "transaction.abort"; readonly id?: string; readonly at?: Place & { readonly offset: number } }
  | {
      readonly kind: "schema.register";
      readonly subject: string;
      readonly type: string;
      readonly text: string;
      readonly references?: readonly SchemaUse[];
    }
  | { readonly kind: "schema.delete"; readonly subject: string; readonly version: number | null }
  /** Sets a compatibility level. `subject` null: for every subject without a level of its own. `level` null: removes the subject's own level. */
  | { readonly kind: "schema.setCompatibility"; readonly subject: string | null; readonly level: string | null }
  /** Runs SQL that starts a job or writes into a table. */
  | { readonly kind: "sql.run"; readonly statements: string }
  /** Runs ksqlDB's statements up to the last one that changes something. PAUSE, RESUME and TERMINATE are among these. */
  | { readonly kind: "ksql.run"; readonly statements: string; readonly session?: KsqlSession }
  | { readonly kind: "job.stop"; readonly id: string; readonly name: string }
  | ({ readonly kind: "notice.dismiss"; readonly subject: string } & NoticeHolder)
  | { readonly kind: "connector.resync"; readonly name: string; readonly table: string }
  | { readonly kind: "connector.save"; readonly name: string; readonly config: Readonly<Record<string, string>> }
  | {
      readonly kind: "connector.act";
      readonly name: string;
      readonly action: "pause" | "resume" | "stop" | "restart" | "restartFailed" | "resetOffsets" | "delete";
    };

export type ChangeKind = Change["kind"];

export const importBytesMax = 16 * 1024 * 1024;

/** Chooses records as a list does. They are written from the oldest on, also with `back`. */
export type CopiedRecords = Pick<
  RecordsRequest,
  "topicId" | "partitions" | "from" | "position" | "back" | "untilMs" | "filter" | "decode"
>;

/** A topic by its name and the id that the page has shown. If it was deleted and created again since, the id differs, and the new topic is left alone. */
export interface TopicIdentity {
  readonly name: string;
  readonly id: string;
}

export interface NewTopic {
  readonly name: string;
  /** How many partitions the new topic gets. Default: as many as the cluster's settings say. */
  readonly partitions?: number;
  readonly replicas?: number;
  readonly settings?: Readonly<Record<string, string>>;
}

export interface NewRecord {
  /** The partition to which the record is written. Default: chosen by the key, as Kafka's own producers do it. */
  readonly partition?: number;
  /** The record's timestamp. Default: now. */
  readonly timeMs?: number;
  readonly key: NewBytes | null;
  readonly value: NewBytes | null;
  readonly headers?: readonly { readonly name: string; readonly value: NewBytes | null }[];
}

/**
 * The bytes of a new key, value or header. `text` is sent exactly as the user typed it, so that no number is rounded. With `schema`, it is JSON, which the
 * service encodes by the newest schema of this subject. With `from`, the bytes are copied unchanged from another record.
 */
export type NewBytes =
  | { readonly text: string; readonly encode?: "text" | "int16" | "int32" | "int64" | "float32" | "float64" | "uuid" }
  | { readonly base64: string }
  | { readonly text: string; readonly schema: string; readonly version?: number }
  | { readonly from: Place & { readonly offset: number; readonly part: "key" | "value"; readonly header?: number } };

/**
 * Where to move a group's offsets. `undo` restores the offsets that the last move has overwritten, whether the page or `blum group reset` has made that move.
 */
export type OffsetGoal =
  | "beginning"
  | "end"
  | "undo"
  | { readonly timeMs: number }
  | { readonly agoMs: number }
  | { readonly shift: number }
  | { readonly offset: number };

export interface TeamRow {
  readonly name: string;
  readonly prefix: string;
  readonly members: readonly string[];
  readonly hosts: readonly string[];
  readonly folders: readonly string[];
  /** What other teams share with this one, such as `topic:orders-paid`. */
  readonly reads: readonly string[];
}

export interface RoleGrant {
  readonly role: string;
  readonly principal: string;
  /** A name, a prefix such as `orders-*`, or `*`. */
  readonly scope: string;
  readonly host: string;
}

export interface AccessEntry {
  /** One of Kafka's types, or one of the platform's, whose entries the cluster stores with the type `user`. */
  readonly resourceType:
    | "topic"
    | "group"
    | "cluster"
    | "transactional-id"
    | "delegation-token"
    | "user"
    | "connector"
    | "job"
    | "subject"
    | "table"
    | "secret"
    | "mqtt-topic"
    | "file"
    | "host"
    | "config-provider"
    | "function";
  readonly resourceName: string;
  readonly patternType: "literal" | "prefixed";
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: "allow" | "deny";
}

/**
 * Whom a quota applies to. `{ user: "ann" }` applies to all clients of ann, because a field that is left out sets no condition. `{ user: null }` is the default
 * for all users without a quota of their own.
 */
export interface QuotaEntity {
  readonly user?: string | null;
  readonly clientId?: string | null;
  readonly ip?: string | null;
}

export interface SchemaUse {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** The answer to `POST api/plan`. The body of that request is a `Change`. */
export interface Plan {
  /** The plan's id, which `POST api/apply` has to send. Null: the plan cannot be applied, for the reasons in `refused`. */
  readonly id: string | null;
  readonly untilMs: number;
  readonly change: ChangeKind;
  /** What the plan does, in a few words such as `Delete orders-old`. */
  readonly title: string;
  /** What will happen, in sentences. What cannot be undone comes first. */
  readonly effects: readonly Effect[];
  /** The records that are lost for good; null: none. */
  readonly lost: Loss | null;
  readonly hit: readonly Affected[];
  /** What the change leaves behind and the user may want to delete too, such as the ACL entries and schemas of a deleted topic. */
  readonly stays: readonly string[];
  /** Shell commands that make the same change. They have a variable in place of a secret. */
  readonly commands: readonly string[];
  /** How to take the change back; null: it cannot be taken back. */
  readonly undo: string | null;
  /** The text that the user has to type before the plan can be applied; null: none. */
  readonly typed: string | null;
  /** How long `POST api/apply` waits before it changes anything. During this time, closing the request stops the change. */
  readonly delayMs: number;
  /** Members that have to leave the group first. `POST api/apply` waits for that, and then makes the change unless the offsets have moved. */
  readonly waitsFor: readonly { readonly member: string; readonly clientId: string; readonly host: string }[];
  readonly moves: readonly OffsetMove[];
  /** The first records that a copy, an import or a replay of dead letters will write. */
  readonly preview?: readonly PreviewedRecord[];
  /**
   * Why the cluster or a service would refuse the change, each reason with the field of the change that is wrong, such as `partitions`. Empty if nothing is
   * wrong.
   */
  readonly refused: readonly (Failure & { readonly field: string | null })[];
}

export interface PreviewedRecord {
  /** Where the record is now, such as `0 @ 17` or `line 3`. */
  readonly from: string;
  /** The topic that it goes to; null for a dead letter that does not name one. */
  readonly to: string | null;
  /** The beginning of the key, decoded and masked; null if the record has none. */
  readonly key: string | null;
  readonly value: string | null;
}

export interface Effect {
  readonly text: string;
  readonly level: "info" | "warning" | "loss";
}

export interface Loss {
  /** How many offsets the deleted records take up. There may be fewer records, but not more. */
  readonly offsets: number | null;
  readonly bytes: number | null;
  readonly fromMs: number | null;
  readonly toMs: number | null;
}

export interface Affected {
  readonly about: Thing;
  /** How this topic, group or other thing depends on what is changed, such as `reads it, 4 members run`. */
  readonly text: string;
}

export interface OffsetMove extends Place {
  /** The committed offset before the move; null: none is committed. */
  readonly from: number | null;
  readonly to: number | null;
  /** How many offsets the group will read a second time. There may be fewer records, but not more. */
  readonly readAgain: number;
  readonly skipped: number;
  /** The first record that the group will read after its offset was moved; null: there is none yet. */
  readonly first: {
    readonly offset: number;
    readonly timeMs: number;
    readonly key: string | null;
    readonly value: string | null;
  } | null;
}

/** The body of `POST api/apply`. */
export interface Apply {
  readonly plan: string;
  /** The text that the user has typed to confirm the change, if the plan demands one in its own field `typed`. */
  readonly typed?: string;
}

/** The answer of `POST api/apply` with the code `PLAN_OUTDATED`: why the plan was refused, and a new plan for the same change in the cluster as it is now. */
export interface OutdatedPlan extends Failure {
  readonly plan: Plan;
}

/**
 * The answer of `POST api/apply`: lines of JSON. Some changes begin only after a countdown, or after all members have left the group. If the request is closed
 * before the change begins, nothing is changed.
 */
export type ApplyLine =
  | { readonly kind: "countdown"; readonly leftMs: number }
  | { readonly kind: "waiting"; readonly for: Plan["waitsFor"] }
  /** The plan became outdated during the countdown or the wait, so nothing is changed. This new plan can be applied instead. */
  | { readonly kind: "replanned"; readonly plan: Plan }
  | { readonly kind: "step"; readonly done: number; readonly total: number; readonly text: string }
  /** One item of the change has failed, such as one of several topics. The change goes on for the other items. */
  | { readonly kind: "failure"; readonly about: string; readonly error: Failure }
  | BrokenLine
  | ApplyEnd;

/**
 * `waiting`: members had not left the group when the request ended. Apply the same plan again to go on waiting. `failed`: nothing was changed. `partly`: the
 * `failure` lines before this one say what was not changed.
 */
export interface ApplyEnd {
  readonly kind: "end";
  readonly outcome: "done" | "partly" | "failed" | "waiting";
  readonly text: string;
  /** Where the newly written records are, in the same order as in the change. */
  readonly sent?: readonly (Place & { readonly offset: number })[];
}
