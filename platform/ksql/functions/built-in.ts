// The table of built-in functions.
import { collectionAggregates } from "./aggregates/collections.ts";
import { countDistinctAggregate } from "./aggregates/count-distinct.ts";
import { extremeAggregates } from "./aggregates/extremes.ts";
import { numberAggregates } from "./aggregates/numbers.ts";
import { offsetAggregates } from "./aggregates/offsets.ts";
import { Functions } from "./functions.ts";
import { arrayFunctions } from "./scalars/arrays.ts";
import { conditionFunctions } from "./scalars/conditions.ts";
import { encodingFunctions } from "./scalars/encodings.ts";
import { jsonFunctions } from "./scalars/json.ts";
import { mapFunctions } from "./scalars/maps.ts";
import { mathFunctions } from "./scalars/math.ts";
import { patternFunctions } from "./scalars/patterns.ts";
import { sequenceFunctions } from "./scalars/sequences.ts";
import { stringFunctions } from "./scalars/strings.ts";
import { timeFunctions } from "./scalars/times.ts";
import { urlFunctions } from "./scalars/urls.ts";

export const builtInFunctions = new Functions([
  ...conditionFunctions,
  ...mathFunctions,
  ...sequenceFunctions,
  ...stringFunctions,
  ...patternFunctions,
  ...encodingFunctions,
  ...urlFunctions,
  ...jsonFunctions,
  ...arrayFunctions,
  ...mapFunctions,
  ...timeFunctions,
  ...numberAggregates,
  ...extremeAggregates,
  ...offsetAggregates,
  ...collectionAggregates,
  countDistinctAggregate,
]);
