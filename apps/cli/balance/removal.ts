// Takes an empty broker out of the cluster.
import type { Admin, Voter } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";
import type { Drainage } from "./drainage.ts";

const pollMs = 300;

/** The node as a voter of the metadata quorum; null if it does not vote. Throws CliFailure if it cannot leave. */
export async function voterToRemove(admin: Admin, nodeId: number): Promise<Voter | null> {
  const { voters } = await admin.describeQuorum();
  const voter = voters.find(({ replicaId }) => replicaId === nodeId);
  if (voter === undefined) return null;
  const instead = `or only empty it with \`blum cluster drain ${nodeId}\``;
  if (voters.length === 1)
    throw new CliFailure(`node ${nodeId} is the only controller`, `add another first, ${instead}`);
  const { features } = await admin.describeFeatures();
  if (features.some(({ finalized, name }) => name === "kraft.version" && finalized > 0))
    return { nodeId, directoryId: voter.directoryId };
  throw new CliFailure(
    `node ${nodeId} is a controller, and the quorum's voters are fixed (kraft.version=0)`,
    `run \`blum kafka-features upgrade --feature kraft.version=1\` first, ${instead}`,
  );
}

/** `stop` is called if the broker still runs, and stops it or asks the operator to. */
export async function removeBroker(drainage: Drainage, stop: () => Promise<void>): Promise<void> {
  const { admin, brokerId } = drainage.parts;
  const voter = await voterToRemove(admin, brokerId);
  if (voter !== null) await admin.removeVoter(voter);
  const isListed = async (includeFencedBrokers: boolean): Promise<boolean> =>
    (await admin.describeCluster({ includeFencedBrokers })).nodes.some(({ nodeId }) => nodeId === brokerId);
  if (await isListed(false)) await stop();
  while (await isListed(false)) await sleep(systemTimers, pollMs);
  // Without a cordon, a partition may have been created on it meanwhile.
  await drainage.run(null);
  await admin.unregisterBroker(brokerId).catch((error: { code?: string }) => {
    if (error.code !== "BROKER_ID_NOT_REGISTERED") throw error;
  });
  await drainage.store({ paths: null, isRemoved: true });
}
