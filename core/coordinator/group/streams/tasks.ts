// Tasks of streams groups: a task is a subtopology and a partition number. A member has active, standby and warm-up tasks. All values are immutable.

/** The partitions of a member's tasks, by subtopology and in ascending order. */
export type RoleTarget = ReadonlyMap<string, readonly number[]>;
/**
 * For each subtopology, maps a partition to the epoch in which the member got its task. Records have these epochs only for active tasks; for the others, the
 * epoch is 0.
 */
export type RoleTasks = ReadonlyMap<string, ReadonlyMap<number, number>>;

export interface TaskTarget {
  readonly active: RoleTarget;
  readonly standby: RoleTarget;
  readonly warmup: RoleTarget;
}

export interface Tasks {
  readonly active: RoleTasks;
  readonly standby: RoleTasks;
  readonly warmup: RoleTasks;
}

export interface TaskIds {
  subtopologyId: string;
  partitions: number[];
}

const taskRoles = ["active", "standby", "warmup"] as const;

const noRoleTasks: RoleTasks = new Map();
export const noTasks: Tasks = { active: noRoleTasks, standby: noRoleTasks, warmup: noRoleTasks };
export const noTaskTarget: TaskTarget = { active: new Map(), standby: new Map(), warmup: new Map() };

/** Returns a text that identifies a task. A subtopology id may contain any characters, so the partition comes first and ends at the first colon. */
export function taskKey(subtopologyId: string, partition: number): string {
  return `${partition}:${subtopologyId}`;
}

export function isWithoutTasks(tasks: Tasks): boolean {
  return tasks.active.size === 0 && tasks.standby.size === 0 && tasks.warmup.size === 0;
}

/** Compares the tasks, and with `withEpochs` also the epochs in which the member got them. */
export function sameTasks(one: Tasks, other: Tasks, withEpochs: boolean): boolean {
  return taskRoles.every((role) => sameRole(one[role], other[role], withEpochs));
}

function sameRole(one: RoleTasks, other: RoleTasks, withEpochs: boolean): boolean {
  if (one === other) return true;
  if (one.size !== other.size) return false;
  for (const [subtopologyId, partitions] of one) {
    const others = other.get(subtopologyId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const [partition, epoch] of partitions) {
      const otherEpoch = others.get(partition);
      if (otherEpoch === undefined || (withEpochs && otherEpoch !== epoch)) return false;
    }
  }
  return true;
}

export function sameTaskTarget(one: TaskTarget, other: TaskTarget): boolean {
  return taskRoles.every((role) => {
    const these = one[role];
    const those = other[role];
    if (these.size !== those.size) return false;
    for (const [subtopologyId, partitions] of these) {
      const others = those.get(subtopologyId);
      if (others === undefined || others.length !== partitions.length) return false;
      if (partitions.some((partition, index) => others[index] !== partition)) return false;
    }
    return true;
  });
}

/** The tasks that the member has, as its heartbeat reports them; null if the heartbeat does not list them. */
export interface OwnedTasks {
  readonly active: ReadonlySet<string>;
  readonly standby: ReadonlySet<string>;
  readonly warmup: ReadonlySet<string>;
}

type GivenTaskIds = readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[];

export function ownedTasks(
  active: GivenTaskIds | null,
  standby: GivenTaskIds | null,
  warmup: GivenTaskIds | null,
): OwnedTasks | null {
  if (active === null || standby === null || warmup === null) return null;
  return { active: keysOf(active), standby: keysOf(standby), warmup: keysOf(warmup) };
}

function keysOf(ids: GivenTaskIds): Set<string> {
  const keys = new Set<string>();
  for (const { subtopologyId, partitions } of ids)
    for (const partition of partitions) keys.add(taskKey(subtopologyId, partition));
  return keys;
}

export function ownsAnyOf(owned: OwnedTasks, tasks: Tasks): boolean {
  return taskRoles.some((role) => {
    for (const [subtopologyId, partitions] of tasks[role])
      for (const partition of partitions.keys()) if (owned[role].has(taskKey(subtopologyId, partition))) return true;
    return false;
  });
}

export function ownsOnly(owned: OwnedTasks, tasks: Tasks): boolean {
  return taskRoles.every((role) => {
    const keys = new Set<string>();
    for (const [subtopologyId, partitions] of tasks[role])
      for (const partition of partitions.keys()) keys.add(taskKey(subtopologyId, partition));
    for (const key of owned[role]) if (!keys.has(key)) return false;
    return true;
  });
}

/** Converts tasks to the format of messages and records, with subtopologies and partitions in ascending order. */
export function taskIdsOf(tasks: RoleTasks): TaskIds[] {
  return [...tasks]
    .map(([subtopologyId, partitions]) => ({
      subtopologyId,
      partitions: [...partitions.keys()].sort((a, b) => a - b),
    }))
    .sort(bySubtopology);
}

export function targetIdsOf(target: RoleTarget): TaskIds[] {
  return [...target]
    .map(([subtopologyId, partitions]) => ({ subtopologyId, partitions: [...partitions] }))
    .sort(bySubtopology);
}

function bySubtopology(a: TaskIds, b: TaskIds): number {
  return a.subtopologyId < b.subtopologyId ? -1 : a.subtopologyId > b.subtopologyId ? 1 : 0;
}

export function roleTargetOf(ids: GivenTaskIds): RoleTarget {
  return new Map(
    ids.map(({ subtopologyId, partitions }) => [subtopologyId, [...partitions].sort((a, b) => a - b)] as const),
  );
}
