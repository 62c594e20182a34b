// The transforms that come with Apache Iceberg's sink.
import type { Transform } from "../../api/conversion.ts";
import { copyValue, kafkaMetadata } from "./added-fields.ts";
import { debeziumRows } from "./debezium-rows.ts";
import { jsonToMap } from "./json-to-map.ts";

export const icebergTransforms: readonly Transform[] = [copyValue, debeziumRows, jsonToMap, kafkaMetadata].map(
  (plugin) => ({
    ...plugin,
    otherNames: ["org.apache", "io.tabular"].map((maker) => `${maker}.iceberg.connect.transforms.${plugin.name}`),
  }),
);
