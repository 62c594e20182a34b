// What a gateway knows about its own cluster: the addresses, and whether it is a rehearsal.
import type { ServiceContext } from "@blumfeld/service";
import type { Confinement, JobNeeds } from "../jobs/job-guard.ts";
import { type JobHome, protocolOf } from "../jobs/job-home.ts";
import type { GatewaySettings } from "./gateway-settings.ts";
import { outsideChangeOf, RehearsalRefusal } from "./rehearsal.ts";

/** How long the start waits for the cluster to say its id. */
const clusterMsMax = 5_000;

type Context = Pick<ServiceContext<GatewaySettings>, "admin" | "cluster" | "isRehearsal" | "settings">;

export class GatewayHome implements Confinement {
  readonly #context: Context;
  /** `find` completes this object, so that jobs get the cluster's id even if it responds only after the start. */
  readonly addresses: JobHome;
  isRehearsal = false;

  constructor(context: Context) {
    this.#context = context;
    this.addresses = {
      clusterId: "",
      bootstrap: [context.cluster.bootstrapServers].flat().join(","),
      protocol: protocolOf(context.cluster),
      registry: context.settings.get("schema.registry.url") ?? "",
      catalog: context.settings.get("blumfeld.catalog.url") ?? "",
    };
  }

  async find(): Promise<JobHome> {
    const { clusterId, nodes } = await this.#context.admin.describeCluster({ timeoutMs: clusterMsMax });
    this.isRehearsal = await this.#context.isRehearsal();
    const advertised = nodes.map(({ host, port }) => `${host.includes(":") ? `[${host}]` : host}:${port}`).join(",");
    return Object.assign(this.addresses, { clusterId: clusterId ?? "", advertised });
  }

  checkJob(needs: JobNeeds): void {
    const change = this.isRehearsal ? outsideChangeOf(needs, this.addresses) : undefined;
    if (change !== undefined) throw new RehearsalRefusal(change);
  }

  checkCatalogChange(catalog: string): void {
    if (this.isRehearsal) throw new RehearsalRefusal(`change the catalog ${catalog}`);
  }
}
