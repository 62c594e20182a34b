// The tasks of a streams group member, and how heartbeats list them.

/** A task: a part of the topology and the partition it processes. */
export interface TaskId {
  readonly subtopology: string;
  readonly partition: number;
}

/** A member's tasks by type. */
export interface StreamsTasks {
  readonly active: readonly TaskId[];
  /** Tasks whose state this member keeps up to date, in case another member fails. */
  readonly standby: readonly TaskId[];
  /** Tasks whose state this member builds up before it gets them as active tasks. */
  readonly warmup: readonly TaskId[];
  /** Whether the member was removed from its group. Other members may then have had its tasks meanwhile, so nothing can be committed for them. */
  readonly isLost: boolean;
}

export const noTasks: StreamsTasks = { active: [], standby: [], warmup: [], isLost: false };

interface PartTasks {
  readonly subtopologyId: string;
  readonly partitions: number[];
}

export function tasksOf(parts: readonly PartTasks[] | null): TaskId[] {
  return (parts ?? []).flatMap(({ partitions, subtopologyId }) =>
    partitions.map((partition) => ({ subtopology: subtopologyId, partition })),
  );
}

export function byPart(tasks: readonly TaskId[]): PartTasks[] {
  const parts = new Map<string, number[]>();
  for (const { partition, subtopology } of tasks)
    parts.set(subtopology, [...(parts.get(subtopology) ?? []), partition]);
  return [...parts].map(([subtopologyId, partitions]) => ({ subtopologyId, partitions }));
}

/** The tasks that are in either of two assignments. */
export function tasksOfBoth(one: StreamsTasks, other: StreamsTasks): StreamsTasks {
  const both = (kind: "active" | "standby" | "warmup"): TaskId[] => {
    const named = [...one[kind], ...other[kind]].map((id) => [`${id.subtopology}_${id.partition}`, id] as const);
    return [...new Map(named).values()];
  };
  return { active: both("active"), standby: both("standby"), warmup: both("warmup"), isLost: false };
}

export function sameTasks(one: StreamsTasks, other: StreamsTasks): boolean {
  const text = (tasks: readonly TaskId[]): string =>
    tasks
      .map(({ partition, subtopology }) => `${subtopology}_${partition}`)
      .sort()
      .join();
  return (["active", "standby", "warmup"] as const).every((kind) => text(one[kind]) === text(other[kind]));
}
