// The transforms of Kafka 4.3, and those of Debezium and Confluent.

import type { Transform } from "../api/conversion.ts";
import { transform } from "./base.ts";
import { cast } from "./cast.ts";
import { confluentTransforms } from "./confluent/index.ts";
import { debeziumTransforms } from "./debezium/index.ts";
import { namingTransforms } from "./debezium/naming.ts";
import { extractField } from "./extract-field.ts";
import { flatten } from "./flatten.ts";
import { dropHeaders, headerFrom, insertHeader } from "./headers.ts";
import { hoistField } from "./hoist-field.ts";
import { icebergTransforms } from "./iceberg/index.ts";
import { insertField } from "./insert-field.ts";
import { maskField } from "./mask-field.ts";
import { replaceField } from "./replace-field.ts";
import { regexRouter, timestampRouter } from "./routers.ts";
import { setSchemaMetadata } from "./set-schema-metadata.ts";
import { timestampConverter } from "./timestamp-converter.ts";
import { valueToKey } from "./value-to-key.ts";

/** Drops every record that it gets. Used with a predicate, which selects the records to drop. */
const filter = transform("Filter", {}, () => () => null);

export const transforms: readonly Transform[] = [
  ...cast,
  ...confluentTransforms,
  ...debeziumTransforms,
  dropHeaders,
  ...extractField,
  filter,
  ...flatten,
  ...headerFrom,
  ...hoistField,
  ...icebergTransforms,
  ...insertField,
  insertHeader,
  ...maskField,
  ...namingTransforms,
  regexRouter,
  ...replaceField,
  ...setSchemaMetadata,
  ...timestampConverter,
  timestampRouter,
  valueToKey,
];
