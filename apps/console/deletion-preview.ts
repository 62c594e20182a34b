// The console's preview of deleting a topic or its records, for programs without a console, such as `blum topic delete`.

import type { Admin, ClientOptions } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import type { Plan, TopicIdentity } from "./contract/index.ts";
import { planDelete } from "./service/changing/topic-plans.ts";
import { type Seen, usersHit } from "./service/changing/users-hit.ts";
import type { Neighbours, Target } from "./service/requests/neighbours.ts";
import { usualOwnerOf } from "./service/usage/own-topics.ts";
import { usageOf } from "./service/usage/usage.ts";
import { ClusterView } from "./service/watch/cluster-view.ts";

/** The services that run beside the cluster. Null: there is none, or it has no work. */
export interface PreviewServices extends Pick<Neighbours, "connect" | "registry"> {
  readonly targets: Readonly<Record<"connect" | "sql" | "ksql", Target | null>>;
}

export interface DeletionPreview extends Pick<Plan, "effects" | "hit" | "lost" | "stays"> {
  /** Whether the topics have records that somebody will probably miss. */
  readonly isMissed: boolean;
  /** The topics in which a service of the platform stores its state. */
  readonly serviceTopics: readonly string[];
}

/** Whether a service stores its state in a topic of this name by default. */
export const isServiceTopic = (topic: string): boolean => usualOwnerOf(topic) !== undefined;

export interface PreviewedCluster {
  readonly admin: Admin;
  readonly options: ClientOptions;
  readonly services: PreviewServices;
}

export function previewDeletion(cluster: PreviewedCluster, topics: readonly TopicIdentity[]): Promise<DeletionPreview> {
  return withView(cluster, async (seen) => {
    const { effects, hit, lost, stays, typed } = (await planDelete(seen, { topics })).sheet;
    const { model } = usageOf(seen.view, seen.neighbours);
    const serviceTopics = topics.map(({ name }) => name).filter((name) => model.ownerOf(name)?.kind === "service");
    return { effects, hit, lost, stays, isMissed: typed !== null, serviceTopics };
  });
}

/** Who uses a topic whose records are about to be deleted. */
export const previewUsers = (cluster: PreviewedCluster, topic: string): Promise<Pick<Plan, "effects" | "hit">> =>
  withView(cluster, (seen) => usersHit(seen, [topic]));

async function withView<Result>({ admin, options, services }: PreviewedCluster, work: (seen: Seen) => Promise<Result>) {
  const ports = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger };
  const view = new ClusterView({ ...ports, admin, options, principal: null });
  const targets = { ...services.targets, registry: null, catalog: null, rest: null, mqtt: null };
  try {
    return await work({ view, neighbours: { ...services, targets, schemas: null } });
  } finally {
    view.close();
  }
}
