// Decides whether a persistent query is exactly once: by its settings, and otherwise by what was possible at its creation.
import { atLeastOnce, exactlyOnce, type Guarantee } from "@blumfeld/core/freshness";
import { settingAgainstTransactions } from "@blumfeld/streams";
import type { StoredQuery } from "../../catalog/command.ts";
import type { Tuning } from "../base/streams-settings.ts";

const change =
  "To change that, run its statement again as CREATE OR REPLACE, after SET 'processing.guarantee'='exactly_once_v2'.";

/** `tuning` has the settings of the server and of the query, without defaults. */
export function guaranteeOf(query: Pick<StoredQuery, "transactionObstacle">, tuning: Tuning): Guarantee {
  if (tuning.processingGuarantee === "exactly_once_v2") return exactlyOnce;
  if (tuning.processingGuarantee === "at_least_once") return atLeastOnce();
  const { transactionObstacle = "it was created before exactly-once became the default" } = query;
  const obstacle = transactionObstacle ?? settingAgainstTransactions(tuning);
  return obstacle === null ? exactlyOnce : atLeastOnce(`It is at least once, because ${obstacle}. ${change}`);
}
