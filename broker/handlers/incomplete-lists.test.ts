// A broker says that its list of groups or transactions lacks a partition which it cannot load.
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { createListGroupsHandler } from "./16-list-groups.ts";
import { createListTransactionsHandler } from "./66-list-transactions.ts";

test.each([
  ["failed", ErrorCode.COORDINATOR_NOT_AVAILABLE],
  ["closed", ErrorCode.NONE],
])("a coordinator's partition that has %s", (currentState, errorCode) => {
  const shard = {
    currentState,
    unavailableCode: () => ErrorCode.NOT_COORDINATOR,
    read: (_what: string, _look: unknown, reply: (outcome: object) => void) =>
      reply({ errorCode: ErrorCode.NOT_COORDINATOR }),
  };
  const host = { shards: () => [shard] };
  const parts = { coordinators: { groups: { host }, transactions: { host } }, authorizer: { authorize: () => true } };
  const request = { hold: null, transactionalIdPattern: null, stateFilters: [] };
  for (const create of [createListGroupsHandler, createListTransactionsHandler])
    expect(create(parts as never)(request as never, {} as never)).toMatchObject({ errorCode });
});
