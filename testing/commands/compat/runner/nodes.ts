// The one or three brokers under test, handled like a single one: they start and stop together, and their logs are read together. Clients get only the first
// broker's address and find the others.
import { MixedNodes } from "../mixed/nodes.ts";
import { runProperties, startTarget, type Target } from "./broker.ts";
import type { RunningBroker } from "./kafka.ts";

export const nodeCounts = [1, 3] as const;
export type NodeCount = (typeof nodeCounts)[number];

const ofThree = {
  "offsets.topic.replication.factor": 3,
  "offsets.topic.num.partitions": 4,
  "transaction.state.log.replication.factor": 3,
  "transaction.state.log.min.isr": 2,
  "share.coordinator.state.topic.replication.factor": 3,
  "share.coordinator.state.topic.min.isr": 2,
};

/** Starts nodes on free ports with their data in `dataDir`, which may have data of an earlier start. */
export async function startNodes(
  target: Target,
  count: NodeCount,
  dataDir: string,
  properties: Readonly<Record<string, string | number>> = {},
): Promise<RunningBroker> {
  if (count === 1) return startTarget(target, dataDir, properties);
  const make = target.kind === "kafka" ? ("kafka" as const) : ("ours" as const);
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const plans = ids.map((id) => ({ id, make, roles: "broker,controller" as const }));
  const nodes = await MixedNodes.prepare(plans, {
    command: target.kind === "kafka" ? "" : target.command,
    directory: dataDir,
    properties: { ...runProperties, ...ofThree, ...properties },
    firstVoters: null,
  });
  try {
    await nodes.start(ids);
  } catch (error) {
    await nodes.killAll();
    throw error;
  }
  const first = nodes.node(1);
  const running = ids.map((id) => nodes.node(id).service!);
  const halt = async (): Promise<{ code: number; killed: boolean }> => {
    const wrong = await nodes.stopAll();
    return { code: wrong.length === 0 ? 0 : 1, killed: wrong.some((text) => text.includes("still ran")) };
  };
  return {
    bootstrap: nodes.addressOf(first, "plain"),
    dataDir: first.dataDirectory,
    pid: running[0]!.pid,
    propertiesFile: first.propertiesFile,
    exitCode: () => running.map((node) => node.exitCode()).find((code) => code !== undefined),
    log: () => ids.map((id) => nodes.node(id).log()).join("\n"),
    halt,
    stop: halt,
    // Does nothing: the nodes' folders belong to the caller, who chose `dataDir`.
    remove: () => {},
  };
}
