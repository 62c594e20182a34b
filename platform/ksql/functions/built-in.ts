// The table of built-in functions.
import { collectionAggregates } from "./aggregates/collections.ts";
import { countDistinctAggregate } from "./aggregates/count-distinct.ts";
import { extremeAggregates } from "./aggregates/extremes.ts";
import { numberAggregates } from "./aggregates/numbers.ts";
import { offsetAggregates } from "./aggregates/offsets.ts";
import { Functions } from "./functions.ts";
import { conditionFunctions } from "./scalars/conditions.ts";

export const builtInFunctions = new Functions([
  ...conditionFunctions,
  ...numberAggregates,
  ...extremeAggregates,
  ...offsetAggregates,
  ...collectionAggregates,
  countDistinctAggregate,
]);
