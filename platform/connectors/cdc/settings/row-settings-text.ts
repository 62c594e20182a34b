// The settings that decide how rows look in records, as the text that a connector remembers with its offsets.
import { createHash } from "node:crypto";
import type { Config } from "@blumfeld/connect";

const rowSettingNames = new Set([
  ...["column.include.list", "column.exclude.list", "field.exclude.list", "message.key.columns"],
  ...["decimal", "binary", "bigint.unsigned", "hstore", "interval"].map((type) => `${type}.handling.mode`),
  ...["time.precision.mode", "money.fraction.digits", "include.unknown.datatypes"],
  ...["field.name.adjustment.mode", "sanitize.field.names"],
  ...["topic.prefix", "topic.delimiter", "topic.naming.strategy", "blumfeld.topic.escape.enabled"],
  "skipped.operations",
]);
/** The worker applies these to the records. A converter's other settings say where its registry is, and how to log in. */
const pipelineSettingNames = /^(transforms|predicates)(\.|$)|^(key|value)\.converter(\.schemas\.enable)?$/;
/** The name under which they are remembered, as one hash, because a transform may have a secret. */
export const pipelineHash = "pipeline";
/** The name under which the converters are remembered that the connector takes from its worker. */
export const workerHash = "worker";

/** The value of the fact `rowSettings`, which a connector remembers with its tables. */
export function rowSettingsText(config: Config, workerConverters?: Config): string {
  const names = Object.keys(config).filter(
    (name) => rowSettingNames.has(name) || /^column\.(mask|truncate)\./.test(name),
  );
  const settings = Object.fromEntries(names.sort().map((name) => [withoutSalt(name), config[name]]));
  const pipeline = Object.entries(config).filter(([name, value]) => pipelineSettingNames.test(name) && value !== "");
  if (pipeline.length > 0) settings[pipelineHash] = hashOf(JSON.stringify(pipeline.sort()));
  if (workerConverters !== undefined) settings[workerHash] = hashOf(JSON.stringify(workerConverters));
  return JSON.stringify(settings);
}

const hashOf = (text: string): string => createHash("sha256").update(text).digest("base64url");

/** A mask's salt is a secret, and those who read the offsets may not know it. */
const withoutSalt = (setting: string): string => setting.replace(/(?<=\.with\.salt\.).+$/, hashOf);
