export * from "./background.ts";
export * from "./child-process.ts";
export { compiledPath, loadCompiled, loadStored, storeCompiled } from "./compiled-bundle.ts";
export { type ClientOrigin, clientOriginOf, containerLinks } from "./container-network.ts";
export * from "./foreground.ts";
export {
  allocateYoung,
  type Heap,
  holdYoungGeneration,
  limitHeapGrowth,
  shrinkHeapWhenIdle,
  systemHeap,
} from "./heap.ts";
export { installedFile, pathBesideBundle } from "./installed-file.ts";
export * from "./machine-name.ts";
export * from "./machine-zone.ts";
export * from "./module-thread.ts";
export * from "./open-files.ts";
export * from "./process-list.ts";
export * from "./read-pace.ts";
export * from "./restarter.ts";
export * from "./stop-pipes.ts";
export * from "./system-clock.ts";
export { type Cpu, type MachineCpu, systemCpu, type ThreadCpu } from "./system-cpu.ts";
export * from "./system-random.ts";
export * from "./system-timers.ts";
export * from "./temporary-directory.ts";
export { answerParent, Thread, type ThreadOptions } from "./thread.ts";
export * from "./thread-group.ts";
export type { ThreadProgram } from "./thread-program.ts";
export * from "./time-limit.ts";
export * from "./timer-wheel.ts";
export * from "./user-program.ts";
export { watchRestart } from "./watch-restart.ts";
