// What CREATE TABLE … LIKE takes from the table that LIKE names.
import type { LikeFeature, LikeNode, StatementOf } from "../syntax/statements.ts";
import { invalid } from "./check-table.ts";
import type { CatalogTable, Column } from "./table.ts";

type Merging = LikeNode["options"][number]["merging"];
type Strategies = Readonly<Record<Exclude<LikeFeature, "ALL">, Merging>>;

const standard: Strategies = {
  OPTIONS: "OVERWRITING",
  WATERMARKS: "INCLUDING",
  GENERATED: "INCLUDING",
  METADATA: "INCLUDING",
  CONSTRAINTS: "INCLUDING",
  DISTRIBUTION: "INCLUDING",
  PARTITIONS: "INCLUDING",
};

const overwritable = new Set<LikeFeature>(["OPTIONS", "WATERMARKS", "GENERATED", "METADATA"]);

export function strategiesOf({ options, source }: LikeNode): Strategies {
  const result: Record<string, Merging> = { ...standard };
  const all = options.find(({ feature }) => feature === "ALL");
  if (all !== undefined) for (const feature of Object.keys(standard)) result[feature] = all.merging;
  for (const [i, { feature, merging }] of options.entries()) {
    if (options.findIndex((each) => each.feature === feature) !== i)
      throw invalid(`LIKE has ${feature} twice.`, source.at);
    if (merging === "OVERWRITING" && !overwritable.has(feature))
      throw invalid(`LIKE cannot overwrite ${feature}. Write INCLUDING or EXCLUDING.`, source.at);
    if (feature !== "ALL") result[feature] = merging;
  }
  return result as Strategies;
}

/**
 * Returns the parts that the new table takes from `base`, which is the table in the LIKE clause. Throws if both tables define the same part and the options of
 * LIKE do not say which one counts.
 */
export function takenFrom(base: CatalogTable, strategies: Strategies, node: StatementOf<"createTable">): CatalogTable {
  const { schema } = node;
  const own = new Set(schema.columns.map(({ path }) => path.join(".")));
  const columns = base.columns.filter((column) => isTaken(column, own, strategies));
  const isIncluded = (feature: keyof Strategies) => strategies[feature] !== "EXCLUDING";
  if (schema.watermarks.length > 0 && base.watermark !== null && strategies.WATERMARKS === "INCLUDING") {
    throw invalid(
      "The other table has a watermark too. Add (OVERWRITING WATERMARKS) or (EXCLUDING WATERMARKS) after its name.",
      schema.watermarks[0]!.at,
    );
  }
  if (schema.constraints.length > 0 && base.primaryKey !== null && isIncluded("CONSTRAINTS")) {
    throw invalid(
      "The other table has a primary key too. Add (EXCLUDING CONSTRAINTS) after its name.",
      schema.constraints[0]!.at,
    );
  }
  if (node.partitionedBy.length > 0 && base.partitionKeys.length > 0 && isIncluded("PARTITIONS")) {
    throw invalid(
      "The other table is partitioned too. Add (EXCLUDING PARTITIONS) after its name.",
      node.partitionedBy[0]!.at,
    );
  }
  if (node.distribution !== null && base.distribution !== null && isIncluded("DISTRIBUTION")) {
    throw invalid("The other table is distributed too. Add (EXCLUDING DISTRIBUTION) after its name.", node.name.at);
  }
  const twice = [...node.options.keys()].find((key) => base.options.has(key));
  if (twice !== undefined && strategies.OPTIONS === "INCLUDING") {
    throw invalid(
      `The other table has the option '${twice}' too. Add (OVERWRITING OPTIONS) or (EXCLUDING OPTIONS) after its name.`,
      node.name.at,
    );
  }
  return {
    ...base,
    columns,
    watermark: isIncluded("WATERMARKS") ? base.watermark : null,
    primaryKey: isIncluded("CONSTRAINTS") ? base.primaryKey : null,
    distribution: isIncluded("DISTRIBUTION") ? base.distribution : null,
    options: isIncluded("OPTIONS") ? base.options : new Map(),
  };
}

function isTaken(column: Column, own: ReadonlySet<string>, strategies: Strategies): boolean {
  const feature = column.computed !== undefined ? "GENERATED" : column.metadata !== undefined ? "METADATA" : null;
  if (feature === null) {
    if (own.has(column.name))
      throw invalid(`The other table has a column ${column.name} too. Omit it here, or give it another name.`);
    return true;
  }
  if (strategies[feature] === "EXCLUDING") return false;
  if (!own.has(column.name)) return true;
  if (strategies[feature] === "OVERWRITING") return false;
  throw invalid(
    `The other table has a column ${column.name} too. Add (OVERWRITING ${feature}) or (EXCLUDING ${feature}) after its name.`,
  );
}
