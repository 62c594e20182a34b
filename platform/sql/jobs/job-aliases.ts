// Finds the tables that name the gateway's cluster by an address of their own, such as a DNS alias or another listener.
// Only the cluster's id shows that, and after a disaster nobody can be asked for it. So each run notes it in the script.
import { Admin } from "@blumfeld/client";
import { sleep } from "@blumfeld/core/base";
import type { StateStore } from "@blumfeld/state";
import { isAmong } from "../connectors/addresses.ts";
import type { ConnectedTable, ConnectorHost } from "../connectors/connector.ts";
import { adminOptionsOf } from "../connectors/kafka/cluster-login.ts";
import { kafkaTableOptions } from "../connectors/kafka/kafka-options.ts";
import { SqlError } from "../errors.ts";
import { Checkpoints, scriptChange } from "./checkpoints.ts";
import { tablesOf } from "./job-guard.ts";
import { type Alias, aliasesIn, brokersOf, type JobHome, protocolOf, withAlias } from "./job-home.ts";
import type { JobHost } from "./job-host.ts";
import type { JobStore } from "./job-store.ts";
import type { JobsOptions } from "./new-job.ts";
import type { StatementPlan } from "./runnable-plan.ts";

const answerMsMax = 10_000;
const retryMs = 1_000;

type Properties = ReadonlyMap<string, string>;

interface JobAliasesOptions {
  readonly home: JobHome;
  /** With the values of their stored secrets. */
  readonly tables: readonly ConnectedTable[];
  readonly store: StateStore;
  readonly host: Pick<ConnectorHost, "logger" | "login" | "timers">;
  /** Aborts at the end of the run. */
  readonly signal: AbortSignal;
}

/** Undefined for a job that stays on its machine. */
export function aliasesOf(
  { connectors, home }: JobsOptions,
  { host, plan, signal, store }: { host: JobHost; plan: StatementPlan; signal: AbortSignal; store: JobStore },
): JobAliases | undefined {
  if (home === undefined || store.mirrored === undefined) return undefined;
  const tables = tablesOf(plan, connectors).map(({ table }) => host.secrets.note(table));
  return new JobAliases({ home, tables, store: store.state, host: host.connector, signal });
}

class JobAliases {
  readonly #options: JobAliasesOptions;
  /** The clients' settings for each address that the gateway does not know as its cluster's. */
  readonly #unknown = new Map<string, Properties>();

  constructor(options: JobAliasesOptions) {
    this.#options = options;
    for (const table of options.tables) {
      const connector = table.table.options.get("connector");
      if (connector !== "kafka" && connector !== "upsert-kafka") continue;
      const { properties } = kafkaTableOptions(table, connector === "upsert-kafka");
      const address = properties.get("bootstrap.servers")!;
      if (!isAmong(address, brokersOf(options.home))) this.#unknown.set(address, properties);
    }
  }

  /** The addresses of a former cluster that the gateway could not replace. */
  get leftBehind(): string[] {
    return aliasesIn(this.#script)
      .filter(({ address, isLeftBehind }) => isLeftBehind && this.#unknown.has(address))
      .map(({ address }) => address);
  }

  /** Rejects unless those addresses lead to this cluster now. */
  async requireHome(): Promise<void> {
    const { home } = this.#options;
    for (const address of this.leftBehind) {
      const { clusterId } = await this.#ask(address);
      if (clusterId !== home.clusterId)
        throw new SqlError(
          "run",
          `The job has moved to the cluster ${home.clusterId}, but ${address} leads to ${clusterId}. Point that name at this cluster, or apply the script with another 'properties.bootstrap.servers'.`,
        );
    }
  }

  /** Asks until each address has responded. It does not reject: the table's own clients report failures. */
  async note(): Promise<void> {
    const { home, host, signal } = this.#options;
    const noteOne = async (address: string): Promise<void> => {
      for (; !signal.aborted; await sleep(host.timers, retryMs, signal)) {
        try {
          if (home.clusterId !== "") return await this.#store(await this.#ask(address));
        } catch (err) {
          host.logger.debug({ address, err }, "a table's cluster has not said its id yet");
        }
      }
    };
    await Promise.all([...this.#unknown.keys()].map(noteOne));
  }

  get #script(): string {
    return new Checkpoints(this.#options.store).script!;
  }

  async #store(alias: Alias): Promise<void> {
    const { home, signal, store } = this.#options;
    if (signal.aborted || alias.clusterId !== home.clusterId) return;
    store.write([scriptChange(withAlias(this.#script, alias))]);
    await store.flush();
  }

  async #ask(address: string): Promise<Alias> {
    const { host, signal } = this.#options;
    const client = adminOptionsOf(this.#unknown.get(address)!, host.login);
    await using admin = new Admin(client);
    const { clusterId } = await admin.describeCluster({ timeoutMs: answerMsMax, signal });
    return { address, clusterId: clusterId ?? "", protocol: protocolOf(client) };
  }
}
