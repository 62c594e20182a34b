// The joins of a stream: with another stream, with a table, and with a global table.

import { bytes, type Serde } from "@blumfeld/client";
import { awaiting, awaitingResults } from "../calls/awaiting.ts";
import { LookUp, LookUpAfterGrace, type RecordFunction } from "../operators/index.ts";
import { checkOptions, named as onlyName, withSerdes } from "../option-checks.ts";
import { joiner, StreamJoinNode } from "../plan/joins.ts";
import type { Plan, PlanNode } from "../plan/plan.ts";
import { type Serdes, StreamProcessor } from "../plan/streams.ts";
import type { TableReader } from "../plan/table-reader.ts";
import type { TableNode } from "../plan/tables.ts";
import type { TaskContext } from "../task/context.ts";
import { keptTime } from "../task/kept-times.ts";
import { StoredWaitingRecords } from "../task/waiting-records.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import type { JoinWindows } from "./join-windows.ts";
import { type AnyJoiner, type JoinKind, partNames } from "./joins.ts";
import type { Joined, Named, StreamJoined } from "./options.ts";

/** The properties of a stream that its joins need. */
export interface JoinableStream {
  readonly plan: Plan;
  readonly node: PlanNode;
  readonly serdes: Serdes;
  /**
   * Returns a node whose records are partitioned by their keys: records with equal keys are in the same partition. If the stream's keys have changed, this is a
   * repartition topic, whose name begins with `prefix`.
   */
  partitionedByKey(prefix: string, serdes: Serdes, keepsNullKeys: boolean): PlanNode;
}

type AnyStreamJoined = StreamJoined<unknown, unknown, unknown>;

export function joinStreams(
  left: JoinableStream,
  right: JoinableStream,
  kind: JoinKind,
  join: AnyJoiner,
  windows: JoinWindows,
  options: AnyStreamJoined,
): { readonly node: PlanNode; readonly serdes: Serdes } {
  checkOptions("a join of streams", options, [...withSerdes, "otherValue", "store", "type", "logging"]);
  const { plan } = left;
  const { afterMs, beforeMs, graceMs } = windows;
  const key = options.key ?? left.serdes.key;
  const leftSerdes = { key, value: options.value ?? left.serdes.value };
  const rightSerdes = { key, value: options.otherValue ?? right.serdes.value };
  const topicPrefix = (stream: JoinableStream, suffix: string) =>
    options.name === undefined ? stream.node.name : `${options.name}${suffix}`;
  const parents = [
    left.partitionedByKey(topicPrefix(left, "-left"), leftSerdes, !kind.right),
    right.partitionedByKey(topicPrefix(right, "-right"), rightSerdes, !kind.left),
  ] as const;

  const partName = partNames(plan, options.name);
  const leftWindow = partName("-this-windowed", "KSTREAM-WINDOWED-");
  const rightWindow = partName("-other-windowed", "KSTREAM-WINDOWED-");
  // The join's nodes and stores have the same names as in Kafka Streams. In an outer join, the names for both sides contain "outer". In a left join, only those
  // for the right side do.
  const leftNumbered = plan.newName(kind.left ? "KSTREAM-JOINTHIS-" : "KSTREAM-OUTERTHIS-");
  const rightNumbered = plan.newName(kind.right ? "KSTREAM-JOINOTHER-" : "KSTREAM-OUTEROTHER-");
  const leftSuffix = kind.left ? "-this-join" : "-outer-this-join";
  const rightSuffix = kind.right ? "-other-join" : "-outer-other-join";
  const named = (own: string | undefined, suffix: string, numbered: string) =>
    own === undefined ? numbered : `${own}${suffix}`;
  const store = (name: string, serdes: Serdes): StoreDefinition => ({
    kind: "window",
    name: `${name}-store`,
    ...serdes,
    type: options.type,
    logging: options.logging,
    windowSizeMs: beforeMs + afterMs,
    retentionMs: beforeMs + afterMs + graceMs,
    retainDuplicates: true,
  });
  const unmatchedName = named(
    options.store,
    kind.left ? "-left-shared-join" : "-outer-shared-join",
    `KSTREAM-OUTERSHARED-${leftNumbered.slice(-10)}`,
  );
  const unmatched: StoreDefinition = {
    kind: "keyValue",
    ...storeOfBytes(`${unmatchedName}-store`),
    type: options.type,
    logging: options.logging,
  };
  const node = new StreamJoinNode(parents, {
    left: {
      window: leftWindow,
      join: named(options.name, leftSuffix, leftNumbered),
      store: store(named(options.store, leftSuffix, leftNumbered), leftSerdes),
    },
    right: {
      window: rightWindow,
      join: named(options.name, rightSuffix, rightNumbered),
      store: store(named(options.store, rightSuffix, rightNumbered), rightSerdes),
    },
    name: partName("-merge", "KSTREAM-MERGE-"),
    unmatched: (kind.left && kind.right) || windows.isEager ? null : unmatched,
    // One store is enough for a join of a stream with itself, as long as no record is without a match. Each record matches at least itself, unless the windows
    // exclude records with the same time.
    sharesStore: plan.optimizations.has("single.store.self.join") && beforeMs >= 0 && afterMs >= 0,
    options: {
      join,
      beforeMs,
      afterMs,
      graceMs,
      sendsUnmatchedLeft: !kind.right,
      sendsUnmatchedRight: !kind.left,
      lateRecordsWait: plan.differences.lateRecordsWaitForMatch,
      releasesWithoutHeaders: plan.differences.unmatchedRecordsHaveNoHeaders,
    },
  });
  node.takesNullKeys = !(kind.left && kind.right);
  return { node: plan.add(node), serdes: { key, value: null } };
}

/** The name and the serdes of a store whose keys and values are encoded before they come to the store. */
function storeOfBytes(name: string) {
  return { name, key: bytes() as Serde<unknown>, value: bytes() as Serde<unknown> };
}

const recordKey: RecordFunction<unknown> = (key) => key;

export function joinTable(
  stream: JoinableStream,
  table: { readonly node: TableNode },
  { right: needsRow }: JoinKind,
  join: AnyJoiner,
  options: Joined<unknown, unknown, unknown>,
): { readonly node: PlanNode; readonly serdes: Serdes } {
  checkOptions("a join with a table", options, [...withSerdes, "otherValue", "gracePeriodMs"]);
  const { plan } = stream;
  const { gracePeriodMs } = options;
  const serdes = { key: options.key ?? stream.serdes.key, value: options.value ?? stream.serdes.value };
  const parent = stream.partitionedByKey(options.name ?? stream.node.name, serdes, !needsRow);
  const name = plan.nameOr(options.name, needsRow ? "KSTREAM-JOIN-" : "KSTREAM-LEFTJOIN-");
  const reader = table.node.reader();
  const lookUp = { keyOf: recordKey, join, needsRow };
  const copartitionedWith = table.node;
  const result = { key: serdes.key, value: null };
  if (gracePeriodMs === undefined) {
    const node = new StreamProcessor(
      name,
      [parent],
      (context) => awaitingResults(context, joiner, new LookUp({ ...lookUp, table: reader.open(context) })),
      { stores: reader.stores, copartitionedWith },
    );
    node.takesNullKeys = !needsRow;
    return { node: plan.add(node), serdes: result };
  }
  checkGrace(name, gracePeriodMs, reader);
  const bufferName = `${name}-Buffer`;
  const buffer: StoreDefinition = { kind: "keyValue", ...storeOfBytes(bufferName), logsTimestamps: false };
  const node = new StreamProcessor(
    name,
    [parent],
    (context) => {
      const waiting = new StoredWaitingRecords(context, { name: bufferName, ...serdes });
      const operator = new LookUpAfterGrace({
        ...lookUp,
        table: reader.open(context),
        waiting,
        graceMs: gracePeriodMs,
        streamTime: keptTime(context, bufferName),
        acceptsNullKeys: plan.differences.joinsWithGraceAcceptNullKeys,
      });
      return awaitingResults(context, joiner, operator);
    },
    { stores: [bufferName, ...reader.stores], ownStores: [buffer], copartitionedWith },
  );
  node.takesNullKeys = !needsRow;
  return { node: plan.add(node), serdes: result };
}

function checkGrace(name: string, gracePeriodMs: number, { historyMs }: TableReader): void {
  if (historyMs === null)
    throw new RangeError(
      `the join ${name} has a grace period, but its table keeps no versions: give the table \`historyRetentionMs\` of at least ${gracePeriodMs}`,
    );
  if (historyMs < gracePeriodMs)
    throw new RangeError(
      `the join ${name} has a grace period of ${gracePeriodMs} ms, but its table keeps versions for ${historyMs} ms only: raise its \`historyRetentionMs\``,
    );
}

export function joinGlobalTable(
  stream: JoinableStream,
  storeName: string,
  { right: needsRow }: JoinKind,
  keyOf: RecordFunction<unknown>,
  join: AnyJoiner,
  options: Named,
): { readonly node: PlanNode; readonly serdes: Serdes } {
  checkOptions("a join with a global table", options, onlyName);
  const { plan } = stream;
  // Inner joins have this prefix too, as in Kafka Streams.
  const name = plan.nameOr(options.name, "KSTREAM-LEFTJOIN-");
  const create = (context: TaskContext) => {
    const table = context.globalTable(storeName);
    const lookUp = awaiting(
      context,
      (calls) => new LookUp({ keyOf: calls.of(keyOf, "the selector", "key"), join, needsRow, table }),
    );
    return awaitingResults(context, joiner, lookUp);
  };
  const node = new StreamProcessor(name, [stream.node], create, { changes: plan.unknownChange });
  node.takesNullKeys = !needsRow;
  return { node: plan.add(node), serdes: { key: stream.serdes.key, value: null } };
}
