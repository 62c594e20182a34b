// A share group is deleted only after its share state, which a later group of the same name would otherwise inherit.
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { createDeleteGroupsHandler } from "./42-delete-groups.ts";

const { COORDINATOR_LOAD_IN_PROGRESS, NON_EMPTY_GROUP, NONE, NOT_COORDINATOR } = ErrorCode;

interface Case {
  /** Null if the group is no share group, or cannot be read. */
  readonly group: { readonly isEmpty: boolean } | null;
  readonly readError?: number;
  readonly deleteError?: number;
}

test.each<[Case, number, string[]]>([
  [{ group: { isEmpty: true } }, NONE, ["state of queue in jobs", "queue"]],
  [{ group: { isEmpty: true }, deleteError: NOT_COORDINATOR }, NOT_COORDINATOR, ["state of queue in jobs"]],
  [{ group: { isEmpty: false } }, NON_EMPTY_GROUP, []],
  [{ group: null }, NONE, ["queue"]],
  [{ group: null, readError: COORDINATOR_LOAD_IN_PROGRESS }, COORDINATOR_LOAD_IN_PROGRESS, []],
])("%j gives the code %i after attempts to delete %j", async (given, errorCode, expected) => {
  const { deleteError = NONE, group, readError = NONE } = given;
  const deletions: string[] = [];
  const shareStates = {
    known: async () => ({ errorCode: readError, group: group && { ...group, all: "jobs" } }),
    async delete(groupId: string, topics: string) {
      deletions.push(`state of ${groupId} in ${topics}`);
      return deleteError;
    },
  };
  const groups = {
    each: (groupIds: string[], ask: (groupId: string, done: unknown) => void) =>
      Promise.all(groupIds.map((groupId) => new Promise((done) => ask(groupId, done)))),
    write(groupId: string, _what: string, _decide: unknown, reply: (outcome: object) => void) {
      deletions.push(groupId);
      reply({ errorCode: NONE });
    },
  };
  const parts = { authorizer: { authorize: () => true }, coordinators: { groups }, shareStates };
  const response = await createDeleteGroupsHandler(parts as never)({ groupsNames: ["queue"] }, {} as never);
  expect(response).toMatchObject({ results: [{ groupId: "queue", errorCode }] });
  expect(deletions).toEqual(expected);
});
