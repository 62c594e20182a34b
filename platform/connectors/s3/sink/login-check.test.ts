import { systemTimers } from "@blumfeld/host/process";
import { expect, test, vi } from "vitest";
import { checkLogin } from "./login-check.ts";

test.each([
  ["InvalidAccessKeyId", "rejected", 1, 0],
  ["SignatureDoesNotMatch", "rejected", 1, 0],
  ["InvalidToken", "rejected", 1, 0],
  ["AccessDenied", "fulfilled", 0, 0],
  ["InternalError", "fulfilled", 0, 1],
  [undefined, "fulfilled", 0, 1],
])("after the response %s, the check is %s", async (name, ...expected) => {
  const list = () => Promise.reject(new Error("cannot list", { cause: name && { name } }));
  const close = vi.fn();
  const warn = vi.fn();
  const [{ status }] = await Promise.allSettled([checkLogin({ list, close }, systemTimers, { warn })]);
  expect([status, close.mock.calls.length, warn.mock.calls.length]).toEqual(expected);
});
