// Stand-ins for the services of a simulated cluster.
import { Consumer } from "@blumfeld/client";
import type { Cluster } from "../base/index.ts";
import { roleOf } from "../role/index.ts";
import type { Lab } from "./lab.ts";

export const rolesOf = ({ source, target }: Lab) => Promise.all([source, target].map(roleOf));

/** A consumer of `orders` whose group is named like its client. One that follows the role takes its time to stop. */
export async function member({ sites }: Lab, cluster: Cluster, clientId: string, habit: "follows the role" | "stays") {
  const consumer = new Consumer({ ...cluster.options, clientId, groupId: clientId, autoOffsetReset: "earliest" });
  const state = { hasStopped: false };
  consumer.subscribe(["orders"]);
  await consumer.messages()[Symbol.asyncIterator]().next();
  const follow = async (): Promise<void> => {
    while ((await roleOf(cluster)) !== "standby") await sites.sleep(1_000);
    state.hasStopped = true;
    await sites.sleep(4_000);
    await consumer.close();
  };
  if (habit === "follows the role") void follow();
  return state;
}
