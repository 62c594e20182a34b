import { ConnectCallError } from "@blumfeld/connect/client";
import { expect, test } from "vitest";
import { keptLogFinding, keptLogOf } from "./kept-log.ts";

test.each([
  [10, null, true, "ok"],
  [10, null, false, "warning"],
  [2 ** 30, null, true, "warning"],
  [50, 100, false, "ok"],
  [51, 100, true, "warning"],
])("%d bytes with the bound %s, read: %s", (bytes, bytesMax, isRead, level) => {
  const finding = keptLogFinding("shop", { slot: "one", bytes, bytesMax }, isRead);
  expect(finding).toMatchObject({ level, text: expect.stringContaining(bytesMax ? "is 100" : "is not set") });
  expect(finding.nextStep === null).toBe(level === "ok");
});

test("a worker without the route gives no figure", async () => {
  expect(await keptLogOf({ call: () => Promise.reject(new ConnectCallError("no", 404)) }, "shop")).toBeNull();
  await expect(keptLogOf({ call: () => Promise.reject(new Error("bug")) }, "shop")).rejects.toThrow("bug");
});

test("the connector's own bound is named", () => {
  const { text } = keptLogFinding("shop", { slot: "one", bytes: 1, bytesMax: null, connectorBytesMax: 500 }, true);
  expect(text).toMatch(/drops the slot above 500.*, and max_slot_wal_keep_size is not set/);
});
