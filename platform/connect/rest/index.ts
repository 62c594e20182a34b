// Kafka Connect's REST API.

import type { ServiceContext } from "@blumfeld/service";
import { declareAbout, declareInternal, declareLoggers } from "./about.ts";
import { declareChanging } from "./changing.ts";
import { declareFreshness } from "./freshness.ts";
import { declareReading } from "./reading.ts";
import { declareResyncs } from "./resyncs.ts";
import { declarer, type RestParts } from "./route.ts";
import { declareTraces } from "./traces.ts";
import { declareVerifications } from "./verifications.ts";

export { metricsFor } from "./about.ts";
export { checkConfig } from "./configuring.ts";
export { ConnectorLogs } from "./connector-logs.ts";
export { Forwarding } from "./forwarding.ts";
export { declareFreshnessMetrics } from "./freshness.ts";
export { LoggerLevels, workerLoggers } from "./logger-levels.ts";
export { declareNoticeMetrics } from "./notices.ts";
export type { RestParts } from "./route.ts";

export function declareRoutes(http: ServiceContext["http"], parts: RestParts): void {
  const declare = declarer(http, parts);
  declareAbout(declare, parts);
  declareReading(declare, parts);
  declareFreshness(declare, parts);
  declareChanging(declare, parts);
  declareResyncs(declare, parts);
  declareVerifications(declare, parts);
  declareTraces(declare, parts);
  declareLoggers(declare, parts);
  declareInternal(declare, parts);
}
