// Says how often a record may be in a connector's output after a crash.
import { atLeastOnce, exactlyOnce, type Guarantee } from "@blumfeld/core/freshness";
import { parseSettings } from "@blumfeld/core/settings";
import type { Config, SinkConnector, SourceConnector } from "../api/connector.ts";
import { asksExactlyOnce } from "../settings/connector-settings.ts";
import { hasTransactions, namesGuarantee, runningConfigOf, type StoredConfig } from "../settings/source-default.ts";

const change = "To change that, add blumfeld.exactly.once=true to its configuration.";
const vainWish =
  "It is at least once, because blumfeld.exactly.once=true gives transactions only to a source. A sink has to upsert by a key, and to read committed records.";

export function connectorGuarantee(
  connector: SourceConnector | SinkConnector,
  stored: StoredConfig,
  worker: Config,
): Guarantee {
  const config = runningConfigOf(stored);
  if (connector.kind === "sink") {
    const isolation = config["consumer.override.isolation.level"] ?? worker["consumer.isolation.level"];
    // The aborted records of an earlier step are stored beside their repeats.
    const readsAborted = isolation?.trim().toLowerCase() === "read_uncommitted";
    if (connector.ignoresRepeats?.(config) === true && !readsAborted) return exactlyOnce;
    return atLeastOnce(asksExactlyOnce(config) ? vainWish : undefined);
  }
  const outcome = parseSettings(connector.settings, new Map(Object.entries(config)));
  // A placeholder in a setting that is no string cannot be parsed before it is replaced.
  const isAble = outcome.ok
    ? connector.exactlyOnceSupport?.(outcome.settings) === true
    : "exactlyOnceSupport" in connector;
  // No setting would make such a source exactly once, so there is nothing to advise.
  if (!isAble) return atLeastOnce();
  if (hasTransactions(config, worker)) return exactlyOnce;
  if (namesGuarantee(stored.config, worker)) return atLeastOnce();
  const obstacle = stored.sourceDefault?.obstacle;
  return atLeastOnce(
    obstacle === undefined
      ? `It is at least once, because it was created before exactly-once became the default. ${change}`
      : `It is at least once, because ${obstacle}. Once that has changed, store its configuration again.`,
  );
}
