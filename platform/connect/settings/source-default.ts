// A source that names no guarantee is exactly once where that is possible. The leader finds that out when it stores the
// configuration, and stores the result beside it, so that all workers agree and the user's configuration stays as it is.
import type { Config } from "../api/connector.ts";
import { asksExactlyOnce } from "./connector-settings.ts";

export interface SourceDefault {
  /** What keeps the source from being exactly once by default, as a clause. Null if nothing does. */
  readonly obstacle: string | null;
  /** The topic of its offsets, if its owner may not write to that of the workers. */
  readonly offsetsTopic?: string | undefined;
}

export interface StoredConfig {
  readonly config: Config;
  /** Missing for sinks, and for connectors of release 0.5 and earlier, which stay at least once. */
  readonly sourceDefault?: SourceDefault | undefined;
}

/** The configuration with which the tasks run, and by which the offsets are found. */
export function runningConfigOf({ config, sourceDefault }: StoredConfig): Config {
  if (sourceDefault === undefined) return config;
  const { obstacle, offsetsTopic } = sourceDefault;
  return {
    ...(obstacle === null && { "blumfeld.exactly.once": "true" }),
    ...(offsetsTopic !== undefined && { "offsets.storage.topic": offsetsTopic }),
    ...config,
  };
}

/** Whether the user has chosen for or against transactions, in the source's configuration or in that of the workers. */
export const namesGuarantee = (config: Config, worker: Config): boolean =>
  config["blumfeld.exactly.once"] !== undefined || worker["exactly.once.source.support"] !== undefined;

export const hasTransactions = (config: Config, worker: Config): boolean =>
  worker["exactly.once.source.support"]?.toLowerCase() === "enabled" || asksExactlyOnce(config);
