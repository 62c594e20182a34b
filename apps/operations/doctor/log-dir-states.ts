// Asks every running broker for the state of its log directories, with the tagged fields that only Blumfeld has.
import type { Admin, ClusterDescription } from "@blumfeld/client";
import { ApiKey, type DescribeLogDirsResponse } from "@blumfeld/core/protocol";
import { briefly } from "../diagnosis/sampling.ts";

export type LogDirState = DescribeLogDirsResponse & { readonly brokerId: number };

/** Brokers that do not respond are missing from the result. The check of the disks reports them. */
export async function askLogDirStates(admin: Admin, { nodes }: ClusterDescription): Promise<LogDirState[]> {
  const ask = async (nodeId: number): Promise<LogDirState> => {
    const response = await admin.request({ nodeId }, ApiKey.DescribeLogDirs, { topics: [] }, briefly);
    return { ...response, brokerId: nodeId };
  };
  const running = nodes.filter(({ isFenced }) => !isFenced);
  const outcomes = await Promise.allSettled(running.map(({ nodeId }) => ask(nodeId)));
  return outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : []));
}
