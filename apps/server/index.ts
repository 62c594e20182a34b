// blumfeld: a Kafka broker inside a Node.js program.
//   import { startBroker } from "blumfeld";
//   await using broker = await startBroker({ storage: "memory", port: 0 });
//   // any Kafka client connects to broker.bootstrap

export { createProcessLogger, type LogLevel, type ProcessLogger, silentLogger } from "@blumfeld/host/logging";
export { type FormatPlan, type Formatted, formatStorage } from "./base/format.ts";
export {
  type InitialControllers,
  parseFeatures,
  parseInitialControllers,
  parseReleaseVersion,
} from "./base/format-options.ts";
export { type StartRefusalCode, StartRefused } from "./base/start-refused.ts";
export { controllerCountOf, type PlannedNode, planCluster } from "./cluster-plan.ts";
export { type FirstAccess, firstAccessRecords, parseScramUser, type ScramUserSpecification } from "./first-access.ts";
export type { FirstTopic } from "./first-topics.ts";
export { freePorts } from "./free-ports.ts";
export type { NodePorts } from "./node.ts";
export { clusterDirectory, restoreNodeFolders } from "./node-folders.ts";
export {
  configureNode,
  defaultBrokersDirectory,
  defaultDataDirectory,
  defaultHost,
  defaultPort,
  type NodeOptions,
  parseAddress,
  SettingsRefused,
} from "./options.ts";
export { recoverNode } from "./recovery/recover-node.ts";
export type { RecoveryOptions, RecoveryReport } from "./recovery/recovery-report.ts";
export { type RunningBroker, type StartOptions, startBroker } from "./start-broker.ts";
export {
  type ClusterNode,
  type ClusterOptions,
  clusterBrokersMax,
  type RunningCluster,
  startCluster,
} from "./start-cluster.ts";
