// GET api/groups, GET api/group: how far consumer groups, share groups and streams groups are behind, and why.
import type { Cause } from "@blumfeld/operations/diagnosis/cause";
import type { Failure, Part, Permissions, Place, Thing } from "./common.ts";

export type GroupType = "classic" | "consumer" | "share" | "streams" | "unknown";

/** A row of the list of groups; its key is `id`. */
export interface GroupRow {
  readonly id: string;
  readonly type: GroupType;
  /** The group's protocol type in Kafka, which says what kind of program the members are, such as `consumer` or `connect`. */
  readonly protocol: string;
  /** Kafka's name of the state, such as `Stable` or `Empty`. */
  readonly state: string;
  readonly members: number | null;
  readonly topics: number | null;
  /** Records that the group still has to read. `lost` counts those that were deleted before the group could read them. */
  readonly behind: number | null;
  /** The age of the oldest record that the group still has to read; 0 if there is none. */
  readonly behindMs: number | null;
  readonly lost: number | null;
  /** The values of `behind` over the last hour, the oldest first, for a small chart. */
  readonly trend: readonly number[] | null;
  readonly cause: Cause | null;
}

export type { Cause };

export type GroupAction = "moveOffsets" | "removeMembers" | "delete";

/** `GET api/group?id=`: one group, with its members and its place in each partition. */
export interface GroupPage {
  readonly row: GroupRow;
  readonly can: Permissions<GroupAction>;
  readonly coordinator: number | null;
  readonly members: Part<readonly MemberRow[]>;
  readonly partitions: Part<readonly GroupPartition[]>;
  /** If the group is stuck in a partition: the record that it would read next, with its size and the usual size of the records around it. */
  readonly waiting: Part<WaitingRecord>;
  /** An open transaction that holds the group back. `offset` is where it begins; `id` is null if it hangs or may not be seen. */
  readonly transaction?: (Place & { readonly id: string | null; readonly offset: number | null }) | null;
  /** Over the last hour: how far the group was behind, how much was written, and how much it has read. */
  readonly history: GroupHistory;
  /** When the group's offsets were last moved, and in how many partitions. The offsets from before were saved and can be restored. */
  readonly undo: Part<{ readonly movedMs: number; readonly partitions: number }>;
  /** The Kafka Streams program as a graph; null if this is no streams group. */
  readonly streams: Part<StreamsProgram> | null;
}

export interface MemberRow {
  readonly id: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly partitions: readonly Place[];
}

export interface GroupPartition extends Place {
  readonly state: "keepsUp" | "behind" | "standsStill" | "transaction" | "unread" | "gone";
  /** The next offset that the group reads; null: none is committed. For a share group: its start offset, before which it has processed all records. */
  readonly committed: number | null;
  readonly metadata: string | null;
  readonly end: number | null;
  readonly behind: number | null;
  /** The age of the record that the group reads next in this partition. */
  readonly behindMs: number | null;
  readonly lost: number;
  /** Since when the committed offset has stood still; null while it moves. */
  readonly stillSinceMs: number | null;
  readonly member: string | null;
  readonly host: string | null;
  readonly error: Failure | null;
}

export interface WaitingRecord extends Place {
  readonly offset: number;
  readonly bytes: number;
  readonly usualBytes: number | null;
  readonly timeMs: number;
}

/** The curves of a chart. Each array has one value for each time in `atMs`. */
export interface GroupHistory {
  readonly atMs: readonly number[];
  readonly behind: readonly (number | null)[];
  /** `written`: how many records were written each second. `done`: how many records the group has read each second. */
  readonly written: readonly (number | null)[];
  readonly done: readonly (number | null)[];
}

/** A Kafka Streams program as a graph. Its nodes are topics, subtopologies and stores, in the order in which records pass them. */
export interface StreamsProgram {
  readonly epoch: number;
  readonly nodes: readonly StreamsNode[];
  readonly edges: readonly { readonly from: string; readonly to: string }[];
  readonly processes: readonly {
    readonly processId: string;
    readonly clientId: string;
    readonly host: string;
    readonly active: readonly string[];
    readonly standby: readonly string[];
    readonly warmUp: readonly string[];
  }[];
}

export interface StreamsNode {
  readonly id: string;
  readonly kind: "topic" | "subtopology" | "store";
  readonly label: string;
  readonly about: Thing | null;
  /**
   * Only topics have `rate`, `behind` and `bytes`. `rate`: how many records are written to the topic each second. `behind`: how many records of the topic the
   * program still has to read. `bytes`: the topic's size. Null for subtopologies and stores, and if the number is not known.
   */
  readonly rate: number | null;
  readonly behind: number | null;
  readonly bytes: number | null;
}
