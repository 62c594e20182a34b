// How the sink's settings say that records become the rows of a table.
import { placeholderTest } from "../cdc/types/placeholder.ts";
import type { TableRules } from "./records/table-rows.ts";
import { isKeyed } from "./settings.ts";
import type { Context } from "./table-sink.ts";

const warnedFieldsMax = 100;

/** Whether a decimal that no single type of Iceberg holds gets a decimal column, whose scale follows its values. */
export const narrowsDecimals = (settings: Context["settings"]): boolean =>
  settings.get("iceberg.tables.evolve-schema-enabled") &&
  settings.get("iceberg.tables.database-types-enabled") &&
  settings.get("iceberg.tables.fitted-types-enabled");

/**
 * Collects these rules for one table. `nameKey` normalizes a name for comparison. `isPlaceholder` recognizes what a
 * database's source sends in place of an unchanged value. `onUnknown` warns once of each field that has no column.
 */
export function tableRules(table: string, { logger, settings }: Context): TableRules {
  const warned = new Set<string>();
  const isEvolving = settings.get("iceberg.tables.evolve-schema-enabled");
  const hasJsonTypes = settings.get("iceberg.tables.json-types-enabled");
  const hasDatabaseTypes = settings.get("iceberg.tables.database-types-enabled");
  const mayFit = isEvolving && hasDatabaseTypes;
  return {
    nameKey: settings.get("iceberg.tables.schema-case-insensitive") ? (one) => one.toLowerCase() : (one) => one,
    isEvolving,
    isAllOptional: settings.get("iceberg.tables.schema-force-optional"),
    hasDatabaseTypes,
    narrowsDecimals: narrowsDecimals(settings),
    isFitting: narrowsDecimals(settings) || (mayFit && settings.get("iceberg.tables.follow-source-enabled")),
    hasIsoTimes: hasJsonTypes,
    // An empty list is stored as a list of strings. That is a guess, and only schema evolution can correct it later.
    keepsEmptyLists: hasJsonTypes && isEvolving,
    isPlaceholder: isKeyed(settings) ? placeholderTest(settings.get("unavailable.value.placeholder")) : undefined,
    onUnknown(field) {
      if (warned.size >= warnedFieldsMax || warned.has(field)) return;
      warned.add(field);
      logger.warn(
        { table, field },
        "a field has no column and is not stored; iceberg.tables.evolve-schema-enabled=true adds it",
      );
    },
  };
}
