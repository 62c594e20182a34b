import type { RunningService } from "@blumfeld/service";
import { silentLogger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test, vi } from "vitest";
import { startMirror } from "./index.ts";

const { startConnect } = vi.hoisted(() => ({ startConnect: vi.fn() }));
vi.mock("@blumfeld/connect", async (load) => ({
  ...(await load<typeof import("@blumfeld/connect")>()),
  startConnect,
}));

test("if a flow cannot start, those that start after its failure are closed too", async () => {
  let start!: (worker: Pick<RunningService, "url" | "close">) => void;
  startConnect.mockRejectedValueOnce(new Error("wrong settings")).mockReturnValueOnce(
    new Promise((resolve) => {
      start = resolve;
    }),
  );
  const flow = { source: "east", target: "west", worker: {}, connectors: {} };
  const flows = [flow, { ...flow, source: "west", target: "east" }];
  const mirror = startMirror({ flows, logger: silentLogger, onFailure: () => {} });
  await expect(mirror).rejects.toThrow("wrong settings");
  const close = vi.fn(async () => {});
  start({ url: "http://127.0.0.1:1", close });
  await expect.poll(() => close).toHaveBeenCalledOnce();
});
