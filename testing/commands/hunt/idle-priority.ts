// Lets this process and all that it starts use only the CPU time that other programs leave.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { constants, setPriority } from "node:os";

const sweepEveryMs = 2000;

interface ProcessIds {
  readonly pid: number;
  readonly parent: number;
  readonly session: number;
}

/** Calls `use`, which touches a file of /proc. The process may have ended, and the kernel may ask to try again later. */
function ifPossible<Result>(use: () => Result): Result[] {
  try {
    return [use()];
  } catch (error) {
    if (/^(ENOENT|ESRCH|EAGAIN|EACCES|EPERM|EROFS)$/.test((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}

function idsOf(pid: string): ProcessIds {
  const status = readFileSync(`/proc/${pid}/stat`, "utf8");
  const [, parent, , session] = status.slice(status.lastIndexOf(")") + 2).split(" ");
  return { pid: Number(pid), parent: Number(parent), session: Number(session) };
}

/**
 * Many Linux systems first share the CPU equally among sessions ("autogroups"), and apply `nice` only inside of each.
 * The checks and their servers have sessions of their own, so each of those needs the low priority too.
 */
function lowerSessionsOfDescendants(): void {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  const all = pids.flatMap((pid) => ifPossible(() => idsOf(pid)));
  const descendantsOf = (pid: number): ProcessIds[] =>
    all.filter(({ parent }) => parent === pid).flatMap((child) => [child, ...descendantsOf(child.pid)]);
  for (const { pid, session } of descendantsOf(process.pid))
    if (pid === session) ifPossible(() => writeFileSync(`/proc/${pid}/autogroup`, "19"));
}

export function takeIdlePriority(): void {
  setPriority(constants.priority.PRIORITY_LOW);
  if (existsSync("/proc/self/autogroup")) setInterval(lowerSessionsOfDescendants, sweepEveryMs).unref();
}
