// Records the changes that a broker asks of the controller for a client who has not sent that request itself, such as
// the automatic creation of a topic.
import type { ControllerChannel } from "../base/interfaces.ts";
import type { Authorizer } from "../base/security-interfaces.ts";

export type RequestChannel = Pick<ControllerChannel, "request">;

export function auditedChannel(parts: {
  readonly authorizer: Authorizer;
  readonly controllerChannel: RequestChannel;
}): RequestChannel {
  return {
    async request(key, request, origin) {
      const watcher = parts.authorizer.watchChanges?.(origin, key, request);
      const response = await parts.controllerChannel.request(key, request, origin);
      watcher?.(response);
      return response;
    },
  };
}
