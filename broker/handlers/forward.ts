// Forwards requests unchanged to the active controller, with the client's principal.
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import type { ControllerOrigin } from "../base/interfaces.ts";
import { type Handler, type RequestContext, RequestError } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";

/** The time limit for forwarded requests that have no timeout of their own. */
export const forwardMsMax = 60_000;

export function originOf(context: RequestContext, timeoutMs: number = forwardMsMax): ControllerOrigin {
  const { apiKey, apiVersion, principal, clientAddress, listenerName, clientId } = context;
  return { apiKey, apiVersion, principal, clientAddress, listenerName, clientId, timeoutMs };
}

export function createForwardHandler<Key extends ApiKey>(
  parts: Pick<BrokerParts, "controllerChannel">,
  key: Key,
): Handler<Key> {
  return (request, context): Promise<ResponseInitOf<Key>> => {
    const { timeoutMs } = request as { timeoutMs?: number };
    return parts.controllerChannel.request(
      key,
      request as RequestOf<Key>,
      originOf(context as RequestContext, timeoutMs),
    );
  };
}

/**
 * Handles a request that the leader of the metadata quorum answers, not its controller. `here` returns null while
 * another node leads; the request is then forwarded. If this node is elected meanwhile, the request reaches its own
 * controller, which does not know the API, and `here` is asked again.
 */
export function createQuorumLeaderHandler<Key extends ApiKey>(
  parts: Pick<BrokerParts, "controllerChannel">,
  key: Key,
  here: (...args: Parameters<Handler<Key>>) => ReturnType<Handler<Key>> | undefined,
): Handler<Key> {
  const forward = createForwardHandler(parts, key);
  const elsewhere = async (...args: Parameters<Handler<Key>>): Promise<ResponseInitOf<Key>> => {
    try {
      return (await forward(...args)) as ResponseInitOf<Key>;
    } catch (error) {
      const isUnknown = error instanceof RequestError && error.errorCode === ErrorCode.UNSUPPORTED_VERSION;
      const answer = isUnknown ? here(...args) : null;
      if (answer === null || answer === undefined) throw error;
      return (await answer) as ResponseInitOf<Key>;
    }
  };
  return (...args) => here(...args) ?? elsewhere(...args);
}
