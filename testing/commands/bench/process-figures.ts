// Reads a process's CPU time, memory and open files from /proc, which only Linux has.
import { readdirSync, readFileSync } from "node:fs";

/** Clock ticks per second in /proc (sysconf _SC_CLK_TCK): 100 on every Linux that Node.js runs on. */
const ticksPerSecond = 100;

/** User and system time of all threads since the process started, in seconds. */
export function cpuSeconds(pid: number): number {
  return secondsIn(readFileSync(`/proc/${pid}/stat`, "utf8"));
}

/** User and system time of the running threads whose names match, in seconds. Linux keeps the first 15 characters of a name. */
export function threadCpuSeconds(pid: number, name: RegExp): number {
  let seconds = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      const text = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
      if (name.test(text.slice(text.indexOf("(") + 1, text.lastIndexOf(")")))) seconds += secondsIn(text);
    } catch (error) {
      // A thread may end after it was listed.
      if (!["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
  return seconds;
}

/** User and system time of this process's children that have ended, in seconds. */
export function childrenCpuSeconds(): number {
  return secondsIn(readFileSync("/proc/self/stat", "utf8"), 16);
}

function secondsIn(text: string, userField = 14): number {
  // The second field of /proc/PID/stat can contain spaces and brackets, so fields are counted from its last bracket.
  // System time follows user time.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[userField - 3]) + Number(fields[userField - 2])) / ticksPerSecond;
}

/** Resident memory in MB (10^6 bytes). */
export function residentMegabytes(pid: number): number {
  return memoryMegabytes(pid, /VmRSS:\s+(\d+) kB/);
}

/** The peak of resident memory since the process started, in MB. */
export function peakResidentMegabytes(pid: number): number {
  return memoryMegabytes(pid, /VmHWM:\s+(\d+) kB/);
}

function memoryMegabytes(pid: number, line: RegExp): number {
  const match = line.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
  if (match === null) throw new Error(`process ${pid} tells no resident size`);
  return (Number(match[1]) * 1024) / 1e6;
}

/** The number of open descriptors of regular files and directories. Sockets, pipes and event descriptors do not count. */
export function openFileCount(pid: number): number {
  return readdirSync(`/proc/${pid}/fd`).length;
}
