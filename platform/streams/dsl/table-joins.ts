// The joins of a table with another one: by their common keys, and by a foreign key in the left table's rows.
import { checkOptions, materialized } from "../option-checks.ts";
import { ForeignJoin, type ForeignJoinPlan } from "../plan/foreign-join.ts";
import { JoinedTable } from "../plan/joins.ts";
import type { Plan } from "../plan/plan.ts";
import type { Serdes } from "../plan/streams.ts";
import { type TableNode, TableOfRecords } from "../plan/tables.ts";
import { type AnyJoiner, type JoinKind, partNames } from "./joins.ts";
import type { ForeignJoined, Materialized } from "./options.ts";
import { isMaterialized, tableStore } from "./stores.ts";

/** The properties of a table that its joins need. */
export interface JoinableTable {
  readonly plan: Plan;
  readonly node: TableNode;
  readonly serdes: Serdes;
}

export interface JoinedTableResult {
  readonly node: TableNode;
  readonly serdes: Serdes;
}

export function joinTables(
  left: JoinableTable,
  right: JoinableTable,
  kind: JoinKind,
  join: AnyJoiner,
  options: Materialized<never, never>,
): JoinedTableResult {
  checkOptions("a join of tables", options, materialized);
  const { plan } = left;
  const inherited = { key: left.serdes.key, value: null };
  const store = isMaterialized(options) ? tableStore(plan, "KTABLE-MERGE-", options, inherited) : null;
  const name = plan.nameOr(options.name, "KTABLE-MERGE-");
  const partName = partNames(plan, options.name);
  const node = new JoinedTable(left.node, right.node, {
    name,
    leftName: partName("-join-this", "KTABLE-JOINTHIS-"),
    rightName: partName("-join-other", "KTABLE-JOINOTHER-"),
    join,
    needs: kind,
    store: options.store === undefined ? null : store,
  });
  return { node: plan.add(node), serdes: store ?? inherited };
}

export function joinByForeignKey(
  left: JoinableTable,
  right: JoinableTable,
  { right: needsRow }: JoinKind,
  foreignKeyOf: (value: unknown, key: unknown) => unknown,
  join: AnyJoiner,
  options: ForeignJoined<never, never, never>,
): JoinedTableResult {
  checkOptions("a join by a foreign key", options, [...materialized, "otherPartitioner"]);
  const { plan } = left;
  const partName = partNames(plan, options.name);
  // Each call of `partName` takes the next number of the topology, and generated names contain these numbers. So the calls must come in the same order as in
  // Kafka Streams, or the names would differ from those there.
  const names = {
    registrationTopic: `${partName("-subscription-registration", "KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-")}-topic`,
    registration: partName("-subscription-registration-processor", "KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-"),
    registrationSink: partName("-subscription-registration-sink", "KTABLE-SINK-"),
    registrationSource: partName("-subscription-registration-source", "KTABLE-SOURCE-"),
    store: partName("-subscription-store", "KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-"),
    receive: partName("-subscription-receive", "KTABLE-FK-JOIN-SUBSCRIPTION-PROCESSOR-"),
    answer: partName("-subscription-join-foreign", "KTABLE-FK-JOIN-SUBSCRIPTION-PROCESSOR-"),
    answerChanges: partName("-foreign-join-subscription", "KTABLE-FK-JOIN-SUBSCRIPTION-PROCESSOR-"),
    responseTopic: `${partName("-subscription-response", "KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-")}-topic`,
    responseSink: partName("-subscription-response-sink", "KTABLE-SINK-"),
    responseSource: partName("-subscription-response-source", "KTABLE-SOURCE-"),
    resolver: partName("-subscription-response-resolver", "KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-RESOLVER-PROCESSOR-"),
  };
  const answers = new ForeignJoin(left.node, right.node, {
    names,
    left: left.serdes,
    right: right.serdes,
    foreignKeyOf,
    join,
    isLeftJoin: !needsRow,
    emptyValuesCount: plan.differences.emptyForeignValuesCount,
    otherPartitioner: options.otherPartitioner as ForeignJoinPlan["otherPartitioner"],
  });
  const result = partName("-result", "KTABLE-FK-JOIN-OUTPUT-");
  const store = tableStore(plan, "KTABLE-FK-JOIN-OUTPUT-", options, { key: left.serdes.key, value: null });
  const node = new TableOfRecords(result, [plan.add(answers)], store, options.store !== undefined);
  return { node: plan.add(node), serdes: store };
}
