// Internal classes of logs, exported only for the simulator. The simulator injects faults into these classes to show that the simulator's checks detect them.

export { LogDirectory } from "../directories/log-directory.ts";
export { LeaderEpochCache } from "../leader-epoch-cache.ts";
export { ProducerState } from "../producers/producer-state.ts";
export { StartCheck } from "../start-check.ts";
