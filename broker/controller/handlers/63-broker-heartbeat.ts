// BrokerHeartbeat v0–2 (KIP-631): a broker shows that it is alive, and asks to be unfenced, fenced or shut down. v1: the broker's failed log directories. v2:
// its cordoned log directories. broker/controller/duties/broker-watch.ts handles the request.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Handler, RequestContext } from "../../base/request-context.ts";
import { originOf } from "../../handlers/forward.ts";
import type { ControllerParts } from "../listener/controller-parts.ts";

export function createBrokerHeartbeatHandler(
  parts: Pick<ControllerParts, "controllerChannel">,
): Handler<typeof ApiKey.BrokerHeartbeat> {
  return (request, context) =>
    parts.controllerChannel.request(ApiKey.BrokerHeartbeat, request, {
      ...originOf(context as RequestContext),
      connection: context.connection,
    });
}
