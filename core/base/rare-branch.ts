// Marks branches that only run after an unlucky sequence of faults. A simulation that never reaches such a branch
// proves nothing about it, so the seeded checks count them, and a long run fails if one was never reached.

/** The seeded checks that are meant to reach a branch, by their names in testing/commands/seeded/checks.ts. */
export type RareBranchCheck =
  | "sim-standby"
  | "sim-quorum"
  | "sim-cluster"
  | "sim-damage"
  | "sim-bucket"
  | "sim-lake"
  | "sim-connect"
  | "sim-client"
  | "sim-queue"
  | "schedules";

let observer: ((check: RareBranchCheck, description: string) => void) | null = null;

/** Does nothing outside of a simulation. Both arguments must be literals, because the checks find them in the source. */
export function rareBranch(check: RareBranchCheck, description: string): void {
  observer?.(check, description);
}

export function observeRareBranches(onBranch: typeof observer): void {
  observer = onBranch;
}
