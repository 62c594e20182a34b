import { expect, test } from "vitest";
import { clientInstanceIds, type IdentifiedClient, instanceIdsOf } from "./client-instance-ids.ts";

test("the ids of clients are waited for, and a client that gets none is named", async () => {
  const looked: string[] = [];
  /** A client that gets its id when it has first asked the cluster for something. */
  const client = (id: string | null): IdentifiedClient => {
    const each = {
      clientInstanceId: null as string | null,
      partitionsFor: async (topic: string) => {
        looked.push(topic);
        setImmediate(() => {
          each.clientInstanceId = id;
        });
      },
    };
    return each;
  };
  const ids = await instanceIdsOf(
    [
      ["consumer", "app-consumer", client("a")],
      ["producer", "app-producer", client("b")],
    ],
    "in",
    5000,
  );
  expect(clientInstanceIds(ids)).toEqual({
    consumerInstanceIds: new Map([["app-consumer", "a"]]),
    producerInstanceIds: new Map([["app-producer", "b"]]),
  });
  expect(looked).toEqual(["in", "in"]);
  await expect(instanceIdsOf([["consumer", "app-consumer", client(null)]], "in", 1)).rejects.toThrow(
    "no broker has assigned an id to app-consumer within 1 ms",
  );
});
