import { expect, test, vi } from "vitest";
import { LogDirectory } from "./log-directory.ts";

test.each([
  ["logs", "."],
  ["/logs", "/"],
  ["/data/a\\b", "/data"],
  ["C:\\logs", "C:\\"],
  ["C:\\data\\logs", "C:\\data"],
  ["\\\\server\\share\\logs", "\\\\server\\share"],
])("the new directory %s is made durable by a sync of %s", (path, parent) => {
  const syncDirectory = vi.fn(() => {
    throw new Error("the sync has failed");
  });
  const disk = { status: () => null, makeDirectory: () => {}, syncDirectory };
  expect(() => new LogDirectory(disk as never, {} as never, path).open()).toThrow("the sync has failed");
  expect(syncDirectory).toHaveBeenCalledWith(parent);
});
