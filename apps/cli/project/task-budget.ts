// Plans many connectors side by side, although the worker judges each by the tasks that the earlier ones add.
import { sideBySide } from "@blumfeld/core/base";
import type { PlannedChange } from "@blumfeld/operations/desired/planned-change";
import { orObstacle } from "./obstacle.ts";

/** How many tasks the changes that were planned so far add. They count for the user's budget. */
export interface PlannedTasks {
  count: number;
}

/** A connector's change that the worker has not judged yet. */
export interface Draft {
  readonly addedTasks: number;
  /** Rejects if the worker would refuse the change after others have added so many tasks. */
  plan(taskCount: number): Promise<PlannedChange[]>;
}

export interface DraftedEntry {
  readonly kind: string;
  readonly name: string;
  draft(): Promise<Draft>;
}

const isRefused = (changes: readonly PlannedChange[]): boolean =>
  changes.some(({ obstacle }) => obstacle !== undefined);

/** Has the result of planning the entries one after another. A failure becomes the obstacle of its entry. */
export async function planWithBudget(
  entries: readonly DraftedEntry[],
  tasks: PlannedTasks,
  countMax?: number,
): Promise<PlannedChange[]> {
  const drafts = await sideBySide(
    entries,
    async ({ draft, kind, name }) => {
      const { addedTasks, plan } = await draft().catch(
        (error: unknown): Draft => ({ addedTasks: 0, plan: () => Promise.reject(error) }),
      );
      return { addedTasks, plan: (taskCount: number) => orObstacle(kind, name, () => plan(taskCount)) };
    },
    { countMax },
  );
  // The first attempt assumes that the worker accepts every change.
  let count = tasks.count;
  const assumedCounts = drafts.map(({ addedTasks }) => {
    count += addedTasks;
    return count - addedTasks;
  });
  const attempts = await sideBySide(drafts.entries(), ([at, { plan }]) => plan(assumedCounts[at]!), { countMax });
  const changes: PlannedChange[] = [];
  for (const [at, { addedTasks, plan }] of drafts.entries()) {
    const assumed = assumedCounts[at]!;
    const mayDiffer = isRefused(attempts[at]!) ? tasks.count < assumed : tasks.count > assumed;
    const planned = mayDiffer ? await plan(tasks.count) : attempts[at]!;
    if (!isRefused(planned)) tasks.count += addedTasks;
    changes.push(...planned);
  }
  return changes;
}
