// Makes the definition of a table's store from the options of the table.
import { checkedName } from "../names.ts";
import type { Plan } from "../plan/plan.ts";
import type { Serdes } from "../plan/streams.ts";
import type { StoreDefinition } from "../topology/store-definition.ts";
import type { Materialized } from "./options.ts";

/**
 * Returns the definition of a table's store. If the program has not named the store, the name is generated with the next number. `inherited`: the serdes to use
 * if the options name none.
 */
export function tableStore(
  plan: Plan,
  prefix: string,
  { caching, entriesMax, historyRetentionMs, key, logging, store, type, value }: Materialized<never, never>,
  inherited: Serdes,
): StoreDefinition {
  if (entriesMax !== undefined && !(Number.isSafeInteger(entriesMax) && entriesMax >= 1))
    throw new RangeError(`entriesMax is ${entriesMax}: it must be an integer of at least 1`);
  if (entriesMax !== undefined && historyRetentionMs !== undefined)
    throw new TypeError(
      "a table has either entriesMax or historyRetentionMs: a history has as many entries as it needs",
    );
  const common = {
    name: store === undefined ? plan.newStoreName(prefix) : checkedName(store),
    key: key ?? inherited.key,
    value: value ?? inherited.value,
    type,
    logging,
  };
  if (historyRetentionMs !== undefined) return { kind: "versioned", ...common, historyRetentionMs };
  const limit = entriesMax === undefined ? {} : ({ entriesMax, type: "memory" } as const);
  return {
    kind: "keyValue",
    format: "timestamped",
    followsDefaultFormat: true,
    ...common,
    ...limit,
    caching: caching ?? true,
  };
}

/**
 * Whether the options say anything about the store. If they do, but do not name the store, a name is generated for it, even if the table is not stored.
 * Generated names contain a running number. Kafka Streams also generates this name, so later names get the same numbers as there.
 */
export function isMaterialized(options: Materialized<never, never>): boolean {
  const { caching, entriesMax, historyRetentionMs, key, logging, store, type, value } = options;
  return [caching, entriesMax, historyRetentionMs, key, logging, store, type, value].some(
    (option) => option !== undefined,
  );
}
