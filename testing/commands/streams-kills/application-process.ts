// An instance of the streams application that the check kills and pauses. If an error stops the application, the process
// prints the error and ends, and the check starts it again.
import { KafkaStreams } from "@blumfeld/streams";
import { type ApplicationPlan, applicationId, heartbeatIntervalMs, regionsTopology, sessionTimeoutMs } from "./plan.ts";

const plan = JSON.parse(process.argv[2]!) as ApplicationPlan;
await new KafkaStreams(regionsTopology(), {
  ...plan,
  ...(plan.groupProtocol === "classic" ? { heartbeatIntervalMs, sessionTimeoutMs } : {}),
  applicationId,
  clients: { producer: { transactionTimeoutMs: plan.processingGuarantee === "exactly_once_v2" ? 5000 : undefined } },
}).start();
