import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import type { RequestContext } from "../base/request-context.ts";
import type { ControllerRequestParts } from "../controller/requests/controller-requests.ts";
import { LocalControllerChannel } from "../controller/requests/local-controller-channel.ts";
import { createQuorumLeaderHandler } from "./forward.ts";

const controllerChannel = new LocalControllerChannel({} as ControllerRequestParts);
const described = { errorCode: ErrorCode.NONE, errorMessage: "", topics: [] };

test("a node that is elected while it forwards a request for the quorum's leader answers it itself", async () => {
  let isLeader = false;
  const handle = createQuorumLeaderHandler({ controllerChannel }, ApiKey.DescribeQuorum, () =>
    isLeader ? described : null,
  );
  const context = {} as Parameters<typeof handle>[1] & RequestContext;
  await expect(handle({ topics: [] }, context)).rejects.toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_VERSION });
  const answer = handle({ topics: [] }, context);
  isLeader = true;
  expect(await answer).toBe(described);
});
