// Simulated implementations of the interfaces in core/base: controlled time, in-memory links and faulty disks. For simulations, tests and the published test
// kit. Lint forbids importing them into programs that store users' data.
export { EventQueue } from "./event-queue.ts";
export type { LostWrites } from "./faulty-content.ts";
export type { LostNames } from "./faulty-directory.ts";
export { type CrashOptions, type DiskFaults, FaultyDisk, type FaultyDiskOptions } from "./faulty-disk.ts";
export { type LinkedProcess, type LinkedWorld, SimConnection, SimLinks } from "./links.ts";
export { drawnDisk } from "./system-rules.ts";
export { type TimedProcess, VirtualTime } from "./virtual-time.ts";
