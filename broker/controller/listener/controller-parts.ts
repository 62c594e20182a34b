// What the handlers of a controller listener use: the metadata part of a node, without logs and partitions.
import type { QuorumReplica } from "@blumfeld/core/quorum";
import type { BrokerParts } from "../../parts.ts";

export interface ControllerParts
  extends Pick<
    BrokerParts,
    "config" | "clusterId" | "metadata" | "cluster" | "controllerChannel" | "authorizer" | "timers" | "loggers"
  > {
  readonly quorum: QuorumReplica;
}
