// What the handlers of the active controller's requests have in common. They check the client's rights as Kafka's controller does, and they turn the
// controller's refusals into error codes for the client. A request comes from a broker, or from a client that is connected to a controller listener.
import { type Controller, DecisionRefused } from "@blumfeld/core/controller";
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import { NotLeader } from "@blumfeld/core/quorum";
import type { ControllerOrigin } from "../../base/interfaces.ts";
import { RequestError } from "../../base/request-context.ts";
import {
  AclOperation,
  type Authorizer,
  anonymousPrincipal,
  clusterResourceName,
  type RequestOrigin,
  ResourceType,
} from "../../base/security-interfaces.ts";
import type { BrokerWatch } from "../duties/broker-watch.ts";
import type { MutationAccounts } from "./mutation-allowance.ts";

/** The origin of requests that come from the node itself, not from a client. Its own controller does not check them; another checks the node's login. */
export function ownOrigin(timeoutMs: number): ControllerOrigin {
  return { principal: anonymousPrincipal, clientAddress: "", listenerName: "", clientId: null, timeoutMs };
}

export interface ControllerRequestParts {
  readonly controller: Controller;
  readonly authorizer: Authorizer;
  readonly watch: BrokerWatch;
  /** Counts created and deleted partitions against the client's quota (KIP-599). Null for a node's own requests, which have no quota. */
  readonly mutations: MutationAccounts | null;
}

export type ControllerHandler<Key extends ApiKey> = (
  request: RequestOf<Key>,
  origin: ControllerOrigin,
  parts: ControllerRequestParts,
) => Promise<ResponseInitOf<Key>>;

export function mayOnCluster(parts: ControllerRequestParts, origin: RequestOrigin, operation: AclOperation): boolean {
  return parts.authorizer.authorize(origin, operation, ResourceType.Cluster, clusterResourceName);
}

export function mayOnTopic(
  parts: ControllerRequestParts,
  origin: RequestOrigin,
  operation: AclOperation,
  topic: string,
): boolean {
  return parts.authorizer.authorize(origin, operation, ResourceType.Topic, topic);
}

/** Throws if the principal may not do `operation` on the cluster. */
export function requireOnCluster(parts: ControllerRequestParts, origin: RequestOrigin, operation: AclOperation): void {
  if (mayOnCluster(parts, origin, operation)) return;
  const [name] = Object.entries(AclOperation).find(([, code]) => code === operation)!;
  throw new RequestError(
    ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    `the request requires the ${name} permission on the cluster`,
  );
}

/** Turns a refusal by the controller or by the quorum into the error that handlers throw. */
export function asRequestError(error: unknown): unknown {
  if (error instanceof DecisionRefused) return new RequestError(error.errorCode, error.message);
  if (error instanceof NotLeader) return new RequestError(ErrorCode.NOT_CONTROLLER, error.message);
  return error;
}
