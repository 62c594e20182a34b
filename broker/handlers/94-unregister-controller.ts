// UnregisterController v0. Forwards the request to the active controller, which checks the client's rights and removes the controller's registration.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";
import { createForwardHandler } from "./forward.ts";

export function createUnregisterControllerHandler(
  parts: Pick<BrokerParts, "controllerChannel">,
): Handler<typeof ApiKey.UnregisterController> {
  return createForwardHandler(parts, ApiKey.UnregisterController);
}
