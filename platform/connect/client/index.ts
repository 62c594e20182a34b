// Calls a Connect worker's REST API, and reads connectors from files.

export { changeBytesMax } from "../api/resync.ts";
export type { KeptLog, SourceTraces } from "../api/traces.ts";
export { decodeWorkerState } from "../group/worker-protocol.ts";
export type * from "../verify/verification.ts";
export {
  ConnectCallError,
  ConnectClient,
  type ConnectConnection,
  callMsMax,
  pathOf,
  type ShownStatus,
} from "./connect-client.ts";
export { type ConnectorFile, connectorIn } from "./connector-file.ts";
export { type Leftovers, leftoversOf } from "./leftovers.ts";
export { waitReasonOf } from "./waiting.ts";
