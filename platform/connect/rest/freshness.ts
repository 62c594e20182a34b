// The route and the metrics that say up to when the connectors' outputs are complete. Apache Kafka's worker has neither.
import { errorMessage, type Meter } from "@blumfeld/core/base";
import { fetchSteps, freshnessPath, Pipelines, type Step, type StepReport } from "@blumfeld/core/freshness";
import { freshnessGauges } from "@blumfeld/service";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { connectorItem, taskItem } from "../herder/work.ts";
import type { TaskId } from "../runtime/runtime.ts";
import { type ConnectorFacts, connectorSteps, joinedStep } from "./connector-steps.ts";
import { type Declare, isTrue, isVisible, onLeader, type RestParts, type RestRequest } from "./route.ts";
import { shownTo } from "./shown-secrets.ts";
import { viewerOf } from "./viewer.ts";

const tasksOf = ({ name, taskConfigs }: ConnectorEntry): TaskId[] =>
  taskConfigs.map((_, task) => ({ connector: name, task }));

/** What this worker knows of a connector. */
function factsOf(
  { isRehearsal, plugins, worker }: RestParts,
  entry: ConnectorEntry,
  hide: (text: string) => string,
): ConnectorFacts {
  const { config, name, target } = entry;
  const items = [connectorItem(name), ...tasksOf(entry).map(taskItem)];
  const statuses = items.flatMap((item) => worker.statuses.of(item) ?? []);
  const running = tasksOf(entry).flatMap((id) => worker.runtime.evidenceOf?.(id) ?? []);
  const source = config["iceberg.tables.source-connector"] ?? "";
  return {
    name,
    config,
    target,
    isRehearsal,
    isSink: plugins.connector(config["connector.class"] ?? "")?.type === "sink",
    guarantee: worker.runtime.guaranteeOf?.(entry),
    statuses,
    hide,
    usedTopics: worker.statuses.topicsOf(name),
    missingSource: worker.config.connectors.has(source) ? undefined : source,
    notices: worker.notices.of(name),
    tasks: running.map(({ evidence }) => evidence),
    canProve: running.every(({ canProve }) => canProve),
  };
}

export function declareFreshness(declare: Declare, parts: RestParts): void {
  const reportOf = (steps: readonly Step[]): StepReport => ({ nowMs: Math.floor(parts.clock.wallMs()), steps });
  declare("GET", freshnessPath, "reading", async (request) => {
    if (isTrue(request, "local")) return reportOf((await localSteps(parts, request)).steps);
    // Only the leader knows where all tasks run.
    return onLeader(parts, request, async () => reportOf(await clusterSteps(parts, request)));
  });
}

async function localSteps(parts: RestParts, { user }: RestRequest) {
  const rights = await parts.rights.of(user);
  const entries = [...parts.worker.config.connectors.values()].filter(({ name }) => isVisible(parts, rights, name));
  const viewer = await viewerOf(parts, user, rights, entries);
  const facts = entries.map((entry) => factsOf(parts, entry, shownTo(viewer, parts.plugins, entry).text));
  return { entries, steps: connectorSteps(facts) };
}

async function clusterSteps(parts: RestParts, request: RestRequest): Promise<Step[]> {
  const { clock, forwarding, worker } = parts;
  const { entries, steps } = await localSteps(parts, request);
  const urlsOf = (entry: ConnectorEntry): string[] =>
    tasksOf(entry)
      .flatMap((id) => worker.placeOf(taskItem(id)) ?? [])
      .filter((place) => place !== "here");
  const failures = new Map<string, string>();
  const urls = [...new Set(entries.flatMap(urlsOf))];
  const asking = urls.map((url) =>
    fetchSteps(clock, async () => forwarding?.read(url, `${freshnessPath}?local=true`, request)).catch(
      (error: unknown) => void failures.set(url, errorMessage(error)),
    ),
  );
  const responses = await Promise.all(asking);
  const others = responses.flatMap((found) => found ?? []);
  return entries.map((entry, at) => {
    const olderUrl = urlsOf(entry).find((url) => responses[urls.indexOf(url)] === null);
    const step = joinedStep(steps[at]!, others, entry.taskConfigs.length, olderUrl);
    const [reason] = urlsOf(entry).flatMap((url) => failures.get(url) ?? []);
    return reason === undefined ? step : { ...step, obstacle: { state: "stalled", reason } };
  });
}

/** A worker reports the connectors of which it runs a part, so the cluster's value is the worst of its workers'. */
export function declareFreshnessMetrics(meter: Meter, parts: RestParts): void {
  meter.collect(async (reading) => {
    const add = freshnessGauges(
      reading.gauge(
        "blumfeld_connect_complete_up_to_seconds",
        "Time up to which a connector's output is complete, in seconds since 1970.",
      ),
      reading.gauge(
        "blumfeld_connect_freshness",
        "1 for the state of a connector's output, such as current or stalled.",
      ),
    );
    const facts = [...parts.worker.config.connectors.values()].map((entry) => {
      const all = factsOf(parts, entry, String);
      return all.tasks.length === entry.taskConfigs.length ? all : withoutPartitions(all);
    });
    const steps = connectorSteps(facts).filter(({ obstacle, tasks }) => tasks.length > 0 || obstacle !== null);
    const pipelines = new Pipelines(steps, parts.clock.wallMs());
    for (const step of steps) add(pipelines.of(step), { connector: step.name });
  });
}

/** Some of a sink's tasks cannot cover all its partitions, so they speak only for their own. */
function withoutPartitions(facts: ConnectorFacts): ConnectorFacts {
  const tasks = facts.tasks.map((task) => ({ ...task, proofs: task.proofs.map(({ partitions, ...proof }) => proof) }));
  return { ...facts, tasks };
}
