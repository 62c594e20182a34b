// What workers tell each other when their Kafka group rebalances. The bytes are those of Java's workers, so that both kinds of workers can be in one group.
//
//   sessioned   version 2   incremental cooperative rebalancing; requests between workers are signed with the session key
//   compatible  version 1   incremental cooperative rebalancing
//   default     version 0   eager: each worker stops everything and gets all its work again
import { ByteReader, ByteWriter } from "@blumfeld/core/base";
import { connectorItem, connectorOf, taskItem, taskOf, type WorkItem } from "../herder/work.ts";

export type WorkerProtocol = "sessioned" | "compatible" | "default";

const versions: Readonly<Record<WorkerProtocol, number>> = { sessioned: 2, compatible: 1, default: 0 };

export const isEager = (protocol: WorkerProtocol): boolean => protocol === "default";

/** What a worker tells the group's leader. */
export interface WorkerState {
  /** The address at which the other workers reach this one, with a slash at the end. */
  readonly url: string;
  /** The offset after the last record of the config topic that the worker has read. */
  readonly configOffset: number;
  /** The worker's latest assignment, with all connectors and tasks that it has now. Null if it has never had an assignment. */
  readonly assignment: GroupAssignment | null;
}

/**
 * What the leader of the workers' group assigns to a worker. When the worker joins the group again, it sends the leader its latest assignment, with everything
 * that it runs. From this, a new leader learns which worker runs what.
 */
export interface GroupAssignment {
  /** 0, or 1 if the leader could not read the config topic to the end. The workers then start another rebalance after a pause. */
  readonly error: number;
  /** The member id of the worker that leads the group. */
  readonly leader: string;
  readonly leaderUrl: string;
  readonly configOffset: number;
  readonly assigned: readonly WorkItem[];
  readonly revoked: readonly WorkItem[];
  /**
   * After how many ms the workers have to join the group again; 0: they need not. The leader sets this delay when a worker has vanished. If the worker does not
   * return before the delay ends, the leader gives its connectors and tasks to others.
   */
  readonly delayMs: number;
}

/** In the list of a connector's task numbers, this number stands for the connector itself. */
const connectorNumber = -1;
/** The fewest bytes that a connector takes in a list: 2 for the length of its name, and 4 for the number of its tasks. */
const connectorBytesMin = 6;

export function encodeWorkerState(protocol: WorkerProtocol, state: WorkerState): Buffer {
  const writer = new ByteWriter();
  writer.int16(versions[protocol]);
  writer.string(state.url);
  writer.int64(state.configOffset);
  if (!isEager(protocol))
    writer.nullableBytes(state.assignment === null ? null : encodeAssignment(protocol, state.assignment));
  return writer.finishContiguous();
}

/** Decodes the bytes that `encodeWorkerState` writes. Throws MalformedMessage if they are anything else. */
export function decodeWorkerState(bytes: Buffer): WorkerState {
  const reader = new ByteReader(bytes);
  const version = reader.int16();
  const url = reader.string();
  const configOffset = Number(reader.int64());
  const assignment = version === 0 ? null : reader.nullableBytes();
  return { url, configOffset, assignment: assignment === null ? null : decodeAssignment(assignment) };
}

export function encodeAssignment(protocol: WorkerProtocol, assignment: GroupAssignment): Buffer {
  const writer = new ByteWriter();
  writer.int16(versions[protocol]);
  writer.int16(assignment.error);
  writer.string(assignment.leader);
  writer.string(assignment.leaderUrl);
  writer.int64(assignment.configOffset);
  writeItems(writer, assignment.assigned);
  if (!isEager(protocol)) {
    writeItems(writer, assignment.revoked);
    writer.int32(assignment.delayMs);
  }
  return writer.finishContiguous();
}

/** Decodes what the group's leader has assigned to a worker. Throws MalformedMessage if the bytes are not such an assignment. */
export function decodeAssignment(bytes: Buffer): GroupAssignment {
  const reader = new ByteReader(bytes);
  const version = reader.int16();
  const head = {
    error: reader.int16(),
    leader: reader.string(),
    leaderUrl: reader.string(),
    configOffset: Number(reader.int64()),
    assigned: readItems(reader),
  };
  if (version === 0) return { ...head, revoked: [], delayMs: 0 };
  return { ...head, revoked: readItems(reader), delayMs: reader.int32() };
}

function writeItems(writer: ByteWriter, items: readonly WorkItem[]): void {
  const byConnector = new Map<string, number[]>();
  // In the list, a connector comes before its tasks, as Java's workers write it.
  const connectorsFirst = [...items].sort(
    (left, right) => Number(taskOf(left) !== null) - Number(taskOf(right) !== null),
  );
  for (const item of connectorsFirst) {
    const numbers = byConnector.get(connectorOf(item)) ?? [];
    byConnector.set(connectorOf(item), numbers);
    numbers.push(taskOf(item)?.task ?? connectorNumber);
  }
  writer.arrayCount(byConnector.size);
  for (const [connector, numbers] of byConnector) {
    writer.string(connector);
    writer.arrayCount(numbers.length);
    for (const number of numbers) writer.int32(number);
  }
}

function readItems(reader: ByteReader): WorkItem[] {
  const items: WorkItem[] = [];
  for (let left = reader.nullableArrayCount(connectorBytesMin); left > 0; left--) {
    const connector = reader.string();
    for (let tasks = reader.arrayCount(4); tasks > 0; tasks--) {
      const task = reader.int32();
      items.push(task === connectorNumber ? connectorItem(connector) : taskItem({ connector, task }));
    }
  }
  return items;
}
