// AlterUserScramCredentials v0 (KIP-554). Forwards the request to the active controller, which checks the client's rights and changes the credentials.
import { ApiKey } from "@blumfeld/core/protocol";
import type { Handler } from "../base/request-context.ts";
import type { BrokerParts } from "../parts.ts";
import { type KeyParts, mergeKeyFiles } from "./copied-keys.ts";
import { createForwardHandler } from "./forward.ts";

export function createAlterUserScramCredentialsHandler(
  parts: Pick<BrokerParts, "controllerChannel"> & KeyParts,
): Handler<typeof ApiKey.AlterUserScramCredentials> {
  const forward = createForwardHandler(parts, ApiKey.AlterUserScramCredentials);
  // Key files are on this broker's machine, so the controller never sees them.
  return (request, context) =>
    request.keyFiles === null ? forward(request, context) : mergeKeyFiles(parts, context, request);
}
