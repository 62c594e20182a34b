// Maps ids that the recorded broker assigned to those that the broker under test assigned. Two ids are bound to each other when the responses of the two
// brokers have them at the same place. From then on, each is replaced by the other in requests and responses.

/** A kind of id in the recorded requests and responses. The ids of each kind are mapped separately. */
export type ValueKind =
  "topic" | "producer" | "cluster" | "session" | "member" | "directory" | "port" | "token" | "incarnation";

/** The kind of id in each field, by the field's name. Other fields are compared unchanged. */
export const fieldKinds: Readonly<Record<string, ValueKind>> = {
  topicId: "topic",
  producerId: "producer",
  v3AndBelowProducerId: "producer",
  clusterId: "cluster",
  sessionId: "session",
  memberId: "member",
  leader: "member",
  replicaDirectoryId: "directory",
  voterDirectoryId: "directory",
  port: "port",
  tokenId: "token",
  incarnationId: "incarnation",
};

const zeroUuid = "AAAAAAAAAAAAAAAAAAAAAA";
/** Values that mean "none" and must be the same in the responses of both brokers. Zero means "none" too, except for a producer id. */
const noneValues: ReadonlySet<unknown> = new Set([-1, -1n, "", null, zeroUuid]);

function isNone(kind: ValueKind, value: unknown): boolean {
  return noneValues.has(value) || (value === 0 && kind !== "producer");
}

export class ValueTable {
  private readonly forward = new Map<string, unknown>();
  private readonly backward = new Map<string, unknown>();

  /** The id that the broker under test uses in place of a recorded id. If it is not known yet, the recorded id itself. */
  ours(kind: ValueKind, recorded: unknown): unknown {
    return this.forward.get(keyOf(kind, recorded)) ?? recorded;
  }

  /**
   * Whether two ids identify the same thing: one from the recording, and one from a response of the broker under test. If neither has a counterpart yet, they
   * become each other's counterpart.
   */
  bind(kind: ValueKind, recorded: unknown, ours: unknown): boolean {
    if (isNone(kind, recorded) || isNone(kind, ours)) return recorded === ours;
    const known = this.forward.get(keyOf(kind, recorded));
    if (known !== undefined) return known === ours;
    const other = this.backward.get(keyOf(kind, ours));
    if (other !== undefined) return other === recorded;
    this.forward.set(keyOf(kind, recorded), ours);
    this.backward.set(keyOf(kind, ours), recorded);
    return true;
  }
}

function keyOf(kind: ValueKind, value: unknown): string {
  return `${kind} ${typeof value} ${String(value)}`;
}
