// Kafka's `sticky` task assignor. A task stays at its member as long as the balance allows; otherwise it goes to a member with a standby copy, or else to the
// process with the lowest load. Standby copies go to other processes than the active task. The same input always gives the same assignment.
import { compareStrings } from "../../../base/index.ts";
import { type RoleTarget, type TaskTarget, taskKey } from "./tasks.ts";

export interface AssignorMember {
  readonly memberId: string;
  readonly processId: string;
  /** The member's value for each tag over which copies are spread, such as its zone; undefined if it lacks the tag. */
  readonly places?: readonly (string | undefined)[];
  /** The member's previous target assignment. */
  readonly target: TaskTarget;
}

export interface AssignorSubtopology {
  readonly id: string;
  readonly taskCount: number;
  readonly isStateful: boolean;
}

interface Task {
  readonly key: string;
  readonly subtopologyId: string;
  readonly partition: number;
  readonly isStateful: boolean;
}

/** A member, with the tasks that the assignor has given it so far. */
class Seat {
  readonly memberId: string;
  readonly process: Process;
  readonly active: Task[] = [];
  readonly standby: Task[] = [];

  constructor(memberId: string, process: Process) {
    this.memberId = memberId;
    this.process = process;
  }

  get count(): number {
    return this.active.length + this.standby.length;
  }
}

class Process {
  readonly seats: Seat[] = [];
  /** The keys of all tasks in this process, whatever their role. */
  readonly keys = new Set<string>();
  count = 0;
  places: readonly (string | undefined)[] = [];

  get load(): number {
    return this.count / this.seats.length;
  }

  leastSeat(): Seat {
    let least = this.seats[0]!;
    for (const seat of this.seats) if (seat.count < least.count) least = seat;
    return least;
  }
}

/**
 * The number of tasks at which a member counts as full: the tasks divided by the members, rounded up. Each time a member is full, the number for the others is
 * computed again from the remaining tasks and members.
 */
class Quota {
  private left: number;
  private members: number;
  perMember: number;

  constructor(tasks: number, members: number) {
    this.left = tasks;
    this.members = members;
    this.perMember = Quota.share(tasks, members);
  }

  private static share(tasks: number, members: number): number {
    return members === 0 ? 0 : Math.ceil(tasks / members);
  }

  onCount(count: number): void {
    if (count !== this.perMember) return;
    this.members--;
    this.left -= count;
    this.perMember = Quota.share(this.left, this.members);
  }
}

export function assignSticky(
  members: readonly AssignorMember[],
  subtopologies: readonly AssignorSubtopology[],
  standbyReplicaCount: number,
): Map<string, TaskTarget> {
  return new StickyAssignment(members, subtopologies, standbyReplicaCount).assign();
}

class StickyAssignment {
  private readonly processes: Process[] = [];
  private readonly seats: Seat[] = [];
  private readonly activeBefore = new Map<string, Seat>();
  private readonly standbyBefore = new Map<string, Seat[]>();
  private readonly tasks: Task[] = [];
  private readonly standbyReplicaCount: number;
  private readonly activeQuota: Quota;
  private readonly taskQuota: Quota;

  constructor(
    members: readonly AssignorMember[],
    subtopologies: readonly AssignorSubtopology[],
    standbyReplicaCount: number,
  ) {
    this.standbyReplicaCount = standbyReplicaCount;
    let copies = 0;
    for (const { id, taskCount, isStateful } of subtopologies) {
      if (isStateful) copies += taskCount * standbyReplicaCount;
      for (let partition = 0; partition < taskCount; partition++)
        this.tasks.push({ key: taskKey(id, partition), subtopologyId: id, partition, isStateful });
    }
    this.activeQuota = new Quota(this.tasks.length, members.length);
    this.taskQuota = new Quota(this.tasks.length + copies, members.length);
    const byId = new Map<string, Process>();
    for (const member of members) {
      let process = byId.get(member.processId);
      if (process === undefined) {
        process = new Process();
        process.places = member.places ?? [];
        byId.set(member.processId, process);
        this.processes.push(process);
      }
      const seat = new Seat(member.memberId, process);
      process.seats.push(seat);
      this.seats.push(seat);
      for (const key of keysIn(member.target.active)) this.activeBefore.set(key, seat);
      for (const key of [...keysIn(member.target.standby), ...keysIn(member.target.warmup)]) {
        const before = this.standbyBefore.get(key);
        if (before === undefined) this.standbyBefore.set(key, [seat]);
        else before.push(seat);
      }
    }
  }

  assign(): Map<string, TaskTarget> {
    if (this.seats.length > 0) {
      this.assignActive();
      if (this.standbyReplicaCount > 0) this.assignStandby();
    }
    return new Map(
      this.seats.map(({ memberId, active, standby }) => [
        memberId,
        { active: compacted(active), standby: compacted(standby), warmup: new Map() },
      ]),
    );
  }

  private assignActive(): void {
    // If a member had more tasks than it may have now, it keeps only some of them. The tasks are assigned in the order of their partition numbers, so that such
    // a member keeps the tasks for the same partitions in all subtopologies.
    let left = [...this.tasks].sort(
      (a, b) => a.partition - b.partition || compareStrings(a.subtopologyId, b.subtopologyId),
    );
    left = left.filter((task) => {
      const seat = this.activeBefore.get(task.key);
      return !this.giveActive(task, seat);
    });
    left = left.filter((task) => {
      const seat = leastLoaded(this.standbyBefore.get(task.key) ?? []);
      return !this.giveActive(task, seat);
    });
    left.sort((a, b) => compareStrings(a.subtopologyId, b.subtopologyId) || a.partition - b.partition);
    for (const task of left) this.addActive(task, leastProcess(this.processes)!.leastSeat());
  }

  private giveActive(task: Task, seat: Seat | undefined): boolean {
    if (seat === undefined || seat.active.length >= this.activeQuota.perMember) return false;
    this.addActive(task, seat);
    return true;
  }

  private addActive(task: Task, seat: Seat): void {
    seat.active.push(task);
    this.count(task, seat);
    this.activeQuota.onCount(seat.active.length);
  }

  private count(task: Task, seat: Seat): void {
    seat.process.keys.add(task.key);
    seat.process.count++;
    this.taskQuota.onCount(seat.count);
  }

  private assignStandby(): void {
    const stateful = this.tasks
      .filter(({ isStateful }) => isStateful)
      .sort((a, b) => b.partition - a.partition || compareStrings(b.subtopologyId, a.subtopologyId));
    const rest: { readonly task: Task; readonly copies: number }[] = [];
    for (const task of stateful) {
      let copies = this.standbyReplicaCount;
      for (; copies > 0; copies--) {
        const seat = this.formerHolder(task);
        if (seat === undefined) break;
        seat.standby.push(task);
        this.count(task, seat);
      }
      if (copies > 0) rest.push({ task, copies });
    }
    rest.sort(
      (a, b) => compareStrings(b.task.subtopologyId, a.task.subtopologyId) || b.task.partition - a.task.partition,
    );
    for (const { task, copies } of rest) {
      for (let left = copies; left > 0; left--) {
        const process = leastProcess(this.farthestFrom(task), task.key);
        // Every process already runs the task or has a copy of it, so another copy would be useless.
        if (process === undefined) break;
        const seat = process.leastSeat();
        seat.standby.push(task);
        this.count(task, seat);
      }
    }
  }

  /** The processes that differ in the most tags from all that have the task. Without tags, these are all processes. */
  private farthestFrom({ key }: Task): readonly Process[] {
    if (this.processes[0]!.places.length === 0) return this.processes;
    const holders = this.processes.filter(({ keys }) => keys.has(key));
    const isNew = (place: string | undefined, tag: number): boolean =>
      place !== undefined && holders.every(({ places }) => places[tag] !== place);
    const distances = this.processes.map(({ places }) => places.filter(isNew).length);
    const largest = distances.reduce((one, other) => Math.max(one, other));
    return this.processes.filter((_, index) => distances[index] === largest);
  }

  /**
   * The member that should get the task back: the one that ran it before or, if that one cannot take it, the least loaded one that had a standby copy.
   * Undefined if neither can take it.
   */
  private formerHolder(task: Task): Seat | undefined {
    const hasRoom = (seat: Seat): boolean => seat.count < this.taskQuota.perMember;
    const farthest = this.farthestFrom(task);
    const isFree = ({ process }: Seat): boolean => !process.keys.has(task.key) && farthest.includes(process);
    const active = this.activeBefore.get(task.key);
    if (active !== undefined && isFree(active) && hasRoom(active)) return active;
    const free = (this.standbyBefore.get(task.key) ?? []).filter(isFree);
    const seat = leastLoaded(free);
    return seat !== undefined && hasRoom(seat) ? seat : undefined;
  }
}

function leastLoaded(seats: readonly Seat[]): Seat | undefined {
  let least: Seat | undefined;
  for (const seat of seats)
    if (least === undefined || (seat.process.load < least.process.load && seat.count < least.count)) least = seat;
  return least;
}

/** The process with the fewest tasks per member. If `key` is given, processes with that task are excluded. */
function leastProcess(processes: readonly Process[], key?: string): Process | undefined {
  let least: Process | undefined;
  for (const process of processes) {
    if (key !== undefined && process.keys.has(key)) continue;
    if (least === undefined || process.load < least.load) least = process;
  }
  return least;
}

function* keysIn(target: RoleTarget): Generator<string> {
  for (const [subtopologyId, partitions] of target)
    for (const partition of partitions) yield taskKey(subtopologyId, partition);
}

function compacted(tasks: readonly Task[]): RoleTarget {
  const target = new Map<string, number[]>();
  for (const { subtopologyId, partition } of tasks) {
    const partitions = target.get(subtopologyId);
    if (partitions === undefined) target.set(subtopologyId, [partition]);
    else partitions.push(partition);
  }
  for (const partitions of target.values()) partitions.sort((a, b) => a - b);
  return target;
}
