// Envelope v0 (KIP-590): a broker forwards a client's request with that client's principal. The inner request is handled as if the client had sent it to this
// listener, and its answer goes back as bytes. Never accepts requests that brokers may not forward.
import { MalformedMessage } from "@blumfeld/core/base";
import {
  ApiKey,
  decodeRequestHead,
  ErrorCode,
  encodeResponseFrame,
  type RequestHead,
  readPrincipal,
} from "@blumfeld/core/protocol";
import { type Handler, type RequestContext, RequestError } from "../../base/request-context.ts";
import { AclOperation, type Principal } from "../../base/security-interfaces.ts";
import type { HandlerTable } from "../../handlers/handler-table.ts";
import { errorResponseOf } from "../../session/error-response.ts";
import type { ControllerParts } from "../listener/controller-parts.ts";
import { requireClusterOperation } from "./require-cluster.ts";

/** The requests that a broker may forward. Any other is refused, whatever the principal's rights. */
const forwardableKeys: ReadonlySet<ApiKey> = new Set<ApiKey>([
  ...[ApiKey.CreateTopics, ApiKey.DeleteTopics, ApiKey.CreateAcls, ApiKey.DeleteAcls, ApiKey.AlterConfigs],
  ...[ApiKey.CreatePartitions, ApiKey.CreateDelegationToken, ApiKey.RenewDelegationToken],
  ...[ApiKey.ExpireDelegationToken, ApiKey.ElectLeaders, ApiKey.IncrementalAlterConfigs],
  ...[ApiKey.AlterPartitionReassignments, ApiKey.ListPartitionReassignments, ApiKey.AlterClientQuotas],
  ...[ApiKey.AlterUserScramCredentials, ApiKey.DescribeQuorum, ApiKey.UpdateFeatures, ApiKey.UnregisterBroker],
  ApiKey.UnregisterController,
  ...[ApiKey.AddRaftVoter, ApiKey.RemoveRaftVoter],
]);

/**
 * Requests that only the quorum's leader answers. A controller that is not active refuses them with NOT_LEADER_OR_FOLLOWER, and all other requests for the
 * active controller with NOT_CONTROLLER.
 */
const quorumKeys: ReadonlySet<ApiKey> = new Set<ApiKey>([
  ...[ApiKey.DescribeQuorum, ApiKey.AddRaftVoter, ApiKey.RemoveRaftVoter],
]);

type Context = RequestContext<typeof ApiKey.Envelope>;

/**
 * Makes the envelope itself fail if this node is not the active controller. Apache Kafka's brokers look for another controller only after an error of the
 * envelope, or when this node is gone. If only the response inside the envelope had the error, they would keep sending requests to this node.
 */
function requireController(key: ApiKey, errorCode: number | undefined): void {
  const isControllerNotHere =
    errorCode === ErrorCode.NOT_CONTROLLER || (quorumKeys.has(key) && errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER);
  if (isControllerNotHere) throw new RequestError(ErrorCode.NOT_CONTROLLER, "this node is not the active controller");
}

export function createEnvelopeHandler(parts: ControllerParts, table: HandlerTable): Handler<typeof ApiKey.Envelope> {
  return async (request, context) => {
    requireClusterOperation(parts, context, AclOperation.ClusterAction);
    const principal = principalOf(request.requestPrincipal);
    const clientAddress = addressOf(request.clientHostAddress);
    const head = headOf(request.requestData, parts.config.isUnstableApiVersionsEnabled);
    const handler = forwardableKeys.has(head.api.key) ? table.get(head.api.key) : undefined;
    if (handler === undefined)
      throw new RequestError(ErrorCode.INVALID_REQUEST, `${head.api.name} requests are not forwarded`);
    const message = malformedAs(ErrorCode.INVALID_REQUEST, () => head.api.decodeRequest(head.reader, head.version));
    const inner = innerContext(context, head, principal, clientAddress);
    let response: Awaited<ReturnType<typeof handler>>;
    try {
      response = await handler(message, inner);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      requireController(head.api.key, error.errorCode);
      response = errorResponseOf(head.api.key, message, error.errorCode, error.message, head.version);
    }
    if (response === null || typeof response === "symbol") {
      throw new RequestError(ErrorCode.UNKNOWN_SERVER_ERROR, `${head.api.name} has no response to send back`);
    }
    requireController(head.api.key, (response as { readonly errorCode?: number }).errorCode);
    const frame = Buffer.concat(encodeResponseFrame(head.api.key, head.version, head.correlationId, response));
    // The frame without its size field, because the envelope has a size field of its own.
    return { errorCode: ErrorCode.NONE, responseData: frame.subarray(4) };
  };
}

function malformedAs<Result>(errorCode: ErrorCode, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof MalformedMessage) throw new RequestError(errorCode, error.message);
    throw error;
  }
}

function principalOf(bytes: Buffer | null): Principal {
  const errorCode = ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE;
  if (bytes === null) throw new RequestError(errorCode, "the envelope contains no principal");
  const { name, tokenAuthenticated, type } = malformedAs(errorCode, () => readPrincipal(bytes));
  return { principalType: type, name, isByToken: tokenAuthenticated };
}

/** Converts the bytes of an IPv4 or IPv6 address to text. */
function addressOf(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join(".");
  if (bytes.length !== 16)
    throw new RequestError(ErrorCode.INVALID_REQUEST, `the envelope contains an address of ${bytes.length} bytes`);
  const groups = Array.from({ length: 8 }, (_, index) => bytes.readUInt16BE(index * 2).toString(16));
  return groups.join(":");
}

function headOf(bytes: Buffer, includeUnstable: boolean): RequestHead {
  const head = malformedAs(ErrorCode.INVALID_REQUEST, () => decodeRequestHead(bytes, includeUnstable));
  if ("api" in head) return head;
  const errorCode = head.unsupported === "version" ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.INVALID_REQUEST;
  throw new RequestError(errorCode, `version ${head.version} of API ${head.apiKey} is not supported`);
}

/**
 * The context in which the request inside an envelope is handled: it has the principal and address of the client, not those of the broker that forwarded the
 * request.
 */
function innerContext(
  outer: Context,
  { api, clientId, correlationId, version }: RequestHead,
  principal: Principal,
  clientAddress: string,
): RequestContext {
  return {
    apiKey: api.key,
    apiVersion: version,
    correlationId,
    clientId,
    principal,
    clientAddress,
    connection: outer.connection,
    receivedMs: outer.receivedMs,
    requestBytes: outer.requestBytes,
    nowMs: outer.nowMs,
    listenerName: outer.listenerName,
    isForwarded: true,
    answer: () => {},
    exempt: () => {},
    onSent: (callback) => outer.onSent(callback),
  };
}
