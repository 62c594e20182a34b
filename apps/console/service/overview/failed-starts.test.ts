import type { HeldState } from "@blumfeld/host/http";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { failedStarts } from "./failed-starts.ts";

test("only a service that could not start is a problem", async () => {
  const states: HeldState[] = [{ kind: "dormant" }, { kind: "starting" }, { kind: "failed", reason: "Echo:\nENOENT" }];
  const targets = [null, {}, ...states.map((state) => ({ heldState: async () => state }))];
  const { value } = await failedStarts({ parts: { clock: systemClock, timers: systemTimers } }, targets, 1_000);
  expect(value).toMatchObject([{ level: "problem", check: "services", text: "Echo: ENOENT" }]);
});
