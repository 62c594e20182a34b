// The runtime of a worker in a rehearsal. It starts no connector: a sink would write to production's systems, and a
// source would confirm changes or take messages that production still needs.
import { takeOverCommand } from "@blumfeld/core/model";
import { type ConnectRuntime, OffsetsRefused, type RuntimeListener, type TargetState } from "./runtime.ts";

export const rehearsalReason = `This cluster is a rehearsal, in which no connector runs. If its original is gone for good, run \`${takeOverCommand}\`.`;

export function rehearsalRuntime(runtime: ConnectRuntime, listener: RuntimeListener): ConnectRuntime {
  const nothing = async (): Promise<void> => {};
  const refuse = () => Promise.reject(new OffsetsRefused(rehearsalReason, { isRequestWrong: true }));
  const show = async (name: string, target: TargetState): Promise<void> =>
    listener.onConnectorState(name, target === "STOPPED" ? target : "PAUSED", rehearsalReason);
  return {
    startConnector: (name, _, target) => show(name, target),
    setConnectorTarget: show,
    // Only the connector knows its tasks, so the stored ones stay as they are.
    taskConfigs: () => new Promise(() => {}),
    stopConnector: nothing,
    startTask: async ({ id }) => listener.onTaskState(id, "PAUSED", rehearsalReason),
    setTaskTarget: nothing,
    stopTasks: nothing,
    fenceTasks: nothing,
    offsets: (...all) => runtime.offsets(...all),
    sourceDefaultOf: runtime.sourceDefaultOf?.bind(runtime),
    guaranteeOf: runtime.guaranteeOf?.bind(runtime),
    alterOffsets: refuse,
    resetOffsets: refuse,
    hasStoredOffsets: (name) => runtime.hasStoredOffsets(name),
    close: () => runtime.close(),
  };
}
