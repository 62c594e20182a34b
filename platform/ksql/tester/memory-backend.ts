// What the REST API needs from a server, in memory: one server, one user, and no broker.
import type { Row } from "@blumfeld/sql/values";
import type { KeyValueStore, SessionStore, WindowStore } from "@blumfeld/streams";
import type { Access, Backend, PushedRow, PushQuery, QueryFacts, QueryRequest } from "../api/index.ts";
import { refusal } from "../base/errors.ts";
import { querySettingsOf } from "../base/query-settings.ts";
import type { PersistentQuery } from "../catalog/catalog.ts";
import type { Source } from "../catalog/source.ts";
import { runnablePlanOf } from "../engine/index.ts";
import {
  isScalable,
  type Key,
  type PulledRows,
  type PullPlan,
  type PushPlan,
  pullStream,
  pullTable,
  type StoredEntry,
  type TableStore,
} from "../plan/index.ts";
import { decodeRecord } from "./assertions.ts";
import type { LoggedRecord } from "./memory-cluster.ts";
import type { MemoryEngine } from "./memory-engine.ts";
import { MemoryQuery, startsOf } from "./memory-query.ts";

const host = "localhost:8088";

function needsServer(): never {
  throw refusal("This needs a server with a cluster.");
}

/** Queries run when a result is asked for. A push query ends when it has seen all records. */
export function memoryBackend(engine: MemoryEngine): Backend {
  const { cluster, run } = engine;
  const factsOf = ({ id }: PersistentQuery): QueryFacts => ({
    groupId: id,
    states: { [host]: engine.catalog.paused.has(id) ? "PAUSED" : "RUNNING" },
    errors: [],
    processedCount: 0,
    skipped: [],
    notices: [],
  });
  let sequenceNumber = 0;
  const access: Access = {
    cluster,
    visibleSources: async ({ sources }) => new Set(sources.keys()),
    check: async () => undefined,
    change: async (prepare) => ({ ...(await engine.change(prepare)), sequenceNumber: sequenceNumber++ }),
    produce: async (records) => engine.produce(records),
    pull: (plan) => pull(plan, engine),
    push: async (plan, request) => push(plan, request, engine),
    closePush: async () => false,
    pushQueries: async () => [],
    queryFacts: async (queries) => new Map(queries.map((query) => [query.id, factsOf(query)])),
    offsets: async ({ id }) => ({ groupId: id, topicSummaries: [] }),
    topics: async () =>
      [...cluster.topics].map(([name, { partitions }]) => ({ name, replicaInfo: new Array(partitions).fill(1) })),
    records: async (topic) => once(async () => cluster.recordsOf(topic)),
    commandStatuses: needsServer,
    connect: needsServer,
    properties: needsServer,
    alterSystem: needsServer,
    clusterStatus: needsServer,
    terminateCluster: needsServer,
  };
  return {
    serviceId: "test",
    clusterId: "test",
    functions: engine.environment.functions,
    defaults: engine.session.defaults,
    get catalog() {
      return engine.catalog;
    },
    reached: async () => undefined,
    checkProperty: (name, value) => void querySettingsOf(value === undefined ? {} : { [name]: value }),
    health: async () => ({ metastore: true, kafka: true, commandRunner: true }),
    runOf: () => run,
    as: () => access,
  };
}

/** Yields a single batch, which is computed only when the iteration begins. */
async function* once<Batch>(batch: () => Promise<Batch>): AsyncIterable<Batch> {
  yield await batch();
}

/** Decodes the records that can be read. */
async function decodeReadable(records: readonly LoggedRecord[], source: Source, engine: MemoryEngine) {
  const read = records.map(async (record) => ({ ...record, ...(await decodeRecord(record, source, engine)) }));
  return (await Promise.allSettled(read)).flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/**
 * Lets the persistent queries process all records, and then runs a pull query on a stream's topic or a table's store.
 */
async function pull(plan: PullPlan, engine: MemoryEngine): Promise<PulledRows> {
  const { catalog, environment, queries, run } = engine;
  const { source } = plan;
  await queries.catchUp();
  if (source.type === "STREAM")
    return pullStream(
      plan,
      once(() => decodeReadable(engine.cluster.recordsOf(source.topic), source, engine)),
      run,
    );
  const definingQuery = catalog.definingQueryOf(source.name);
  if (definingQuery === undefined)
    throw refusal(`The query of the table ${source.name} was terminated, so nothing keeps its rows.`);
  const table = runnablePlanOf(definingQuery, environment.functions).table!;
  return pullTable(plan, table, storeOf(queries.get(definingQuery.id)!.driver.getStateStore(table.store), source), run);
}

type Entry = StoredEntry["value"];

/** Adapts a store of the test driver, of whichever kind the table's windows need, to the interface of pull queries. */
function storeOf(
  store: KeyValueStore<Key, Entry> & WindowStore<Row, Entry> & SessionStore<Row, Row>,
  { window }: Source,
): TableStore {
  const entries = (key: Row | null): StoredEntry[] => {
    if (window?.type === "SESSION") return [...store.fetch(key, key)];
    if (window !== null) return [...store.fetch(key, key, 0, Number.MAX_SAFE_INTEGER)];
    if (key === null) return [...(store as KeyValueStore<Key, Entry>).all()];
    const value = store.get(key);
    return value === null ? [] : [{ key, value }];
  };
  return { find: async ({ key }) => entries(key), all: () => once(async () => entries(null)) };
}

/**
 * Starts a push query at the present end of the log, or where its settings say. It computes all its rows as one batch
 * when they are first asked for. A query that only filters and projects a stream (`onRecords`) is applied to the
 * records directly, as on a server. Any other runs its topology on the test driver.
 */
function push(plan: PushPlan, { settings }: QueryRequest, engine: MemoryEngine): PushQuery {
  const { catalog, cluster, queries, run } = engine;
  const { onRecords, sources } = plan;
  const source = sources[0]!;
  const isShared = isScalable(plan, catalog, settings);
  const id = `${isShared ? "SCALABLE_PUSH_QUERY" : "transient"}_${source.name}_${cluster.log.length}`;
  const rows: PushedRow[] = [];
  const emit = (row: Row, isTombstone: boolean) => rows.push({ row, isTombstone });
  const hasTopology = onRecords === null || (source.type === "TABLE" && !isShared);
  const query = hasTopology
    ? new MemoryQuery(cluster, plan.topology(run, emit), { id, sources, settings, sink: null })
    : null;
  const starts = startsOf(cluster, sources, settings);
  const allRows = async () => {
    await queries.catchUp();
    if (query !== null) await query.catchUp().finally(() => query.driver.close());
    else {
      const records = cluster.log.filter((record, index) => starts.get(record.topic)?.(record, index));
      (await decodeReadable(records, source, engine)).forEach(onRecords!(run, emit));
    }
    return rows;
  };
  return { id, rows: once(allRows) };
}
