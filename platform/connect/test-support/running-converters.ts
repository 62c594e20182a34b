// For tests of converters: creates them as a configuration does, and passes data through them.
import { expect } from "vitest";
import type { RunningConverter, SchemaAndValue } from "../api/conversion.ts";
import { builtInPlugins, PluginTable } from "../plugins/index.ts";
import { readConverterSettings } from "../plugins/plugin-settings.ts";

/** Creates the converter with this name for a record's value, as a worker does for the setting `value.converter`. */
export function converterNamed(
  name: string,
  url: string,
  config: Readonly<Record<string, string>> = {},
): RunningConverter {
  const plugin = new PluginTable(builtInPlugins).get("converter", name);
  const given = { "schema.registry.url": url, ...config };
  return plugin.create(readConverterSettings(plugin, given, "", "value"), { part: "value", config: given });
}

/** Converts data to the bytes that a record would have, and these bytes back to data. */
export async function throughKafka(
  running: RunningConverter,
  topic: string,
  data: SchemaAndValue,
): Promise<SchemaAndValue> {
  await running.prepareWrite?.(data, { topic });
  expect(running.prepareWrite?.(data, { topic })).toBeNull();
  const bytes = Buffer.from(running.fromData(data, { topic }) as Uint8Array);
  await running.prepareRead?.(bytes, { topic });
  return running.toData(bytes, { topic });
}
