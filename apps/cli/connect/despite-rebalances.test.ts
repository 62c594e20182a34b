import { ConnectCallError } from "@blumfeld/connect/client";
import { expect, test } from "vitest";
import { despiteRebalances } from "./despite-rebalances.ts";

test("a change is repeated after a conflict, and after no other refusal", async () => {
  const statuses = [409, 400, 409];
  const change = () => Promise.reject(new ConnectCallError("refused", statuses.shift()!));
  await expect(despiteRebalances(change)).rejects.toMatchObject({ status: 400 });
  expect(statuses).toEqual([409]);
});
