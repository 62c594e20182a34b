// Follows a table's records through the transforms of its source and its sink, to learn their topic and their copy.
import type { RoutedRecord } from "../api/comparison.ts";
import type { Config } from "../api/connector.ts";
import type { SourceRecord } from "../api/record.ts";
import { applyTransforms, transformSteps } from "../pipeline/transform-chain.ts";
import type { PluginTable } from "../plugins/index.ts";

const routing = /\.(RegexRouter|InsertField\$Value)$/;
const unwrapping = /\.ExtractNewRecordState$/;

export interface Router {
  /** Why the rows cannot be compared after these transforms. Null if they can. */
  readonly refusal: string | null;
  route(record: RoutedRecord): RoutedRecord;
}

export function routerOf(connector: string, config: Config, plugins: PluginTable): Router {
  const steps = transformSteps(config, plugins);
  const other = steps.find(({ className }) => !routing.test(className) && !unwrapping.test(className));
  const routers = steps.filter(({ className }) => routing.test(className));
  const blank = { partition: 0, timestamp: 0, keySchema: null, key: null, valueSchema: null, headers: [] };
  return {
    refusal:
      other === undefined
        ? null
        : `the transform ${other.name} of ${connector} may change rows or their place; only RegexRouter, InsertField and ExtractNewRecordState can be followed`,
    route(record) {
      const probe: SourceRecord = { ...blank, ...record, sourcePartition: {}, sourceOffset: {} };
      const { topic, value } = applyTransforms(routers, probe)!;
      return { topic, value: value as RoutedRecord["value"] };
    },
  };
}
