// Tests when an envelope itself has an error, and not only the request inside it. From an error of the envelope, a broker learns that this node is not the
// active controller.

import { ApiKey, ErrorCode, encodeRequestFrame, writePrincipal } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { type RequestContext, RequestError } from "../../base/request-context.ts";
import { allowAll } from "../../base/security-interfaces.ts";
import { HandlerTable } from "../../handlers/handler-table.ts";
import { brokerConfigDefaults } from "../../test-support/config-defaults.ts";
import type { ControllerParts } from "../listener/controller-parts.ts";
import { createEnvelopeHandler } from "./58-envelope.ts";

function forwarded(errorCode: ErrorCode, key: typeof ApiKey.DescribeQuorum | typeof ApiKey.ElectLeaders) {
  const table = new HandlerTable();
  table.add(key, () => {
    throw new RequestError(errorCode, "refused");
  });
  const parts = { authorizer: allowAll, config: brokerConfigDefaults } as unknown as ControllerParts;
  const body = key === ApiKey.DescribeQuorum ? { topics: [] } : { electionType: 0, topicPartitions: null };
  const frame = Buffer.concat(encodeRequestFrame(key, 1, { correlationId: 1, clientId: "client" }, body as never));
  const request = {
    requestData: frame.subarray(4),
    requestPrincipal: writePrincipal({ type: "User", name: "alice", tokenAuthenticated: false }),
    clientHostAddress: Buffer.from([127, 0, 0, 1]),
  };
  return createEnvelopeHandler(parts, table)(request, { onSent: () => {} } as unknown as RequestContext<never>);
}

test("who does not lead the quorum is not the controller to ask; other refusals are the client's", async () => {
  const notController = { errorCode: ErrorCode.NOT_CONTROLLER };
  await expect(forwarded(ErrorCode.NOT_LEADER_OR_FOLLOWER, ApiKey.DescribeQuorum)).rejects.toMatchObject(notController);
  await expect(forwarded(ErrorCode.NOT_CONTROLLER, ApiKey.ElectLeaders)).rejects.toMatchObject(notController);
  expect(await forwarded(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, ApiKey.ElectLeaders)).toMatchObject({ errorCode: 0 });
});
