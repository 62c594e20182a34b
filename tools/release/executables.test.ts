// Tests which targets a release has, and that it says what it leaves out.
import { expect, test } from "vitest";
import { targets } from "../executable/targets.ts";
import { planOf } from "./executables.ts";

test("a machine with all tools makes everything", () => {
  expect(planOf({}, { canSign: true, hasMaven: true })).toEqual({ targets, hasMaven: true, omissions: [] });
});

test("a machine with only Node.js names what it leaves out", () => {
  expect(planOf({}, { canSign: false, hasMaven: false })).toEqual({
    targets: ["linux-x64", "linux-arm64", "windows-x64", "windows-arm64"],
    hasMaven: false,
    omissions: [expect.stringContaining("install Java 25 and Maven"), expect.stringContaining("macOS was omitted")],
  });
});

test("a target that is named or built already is not omitted", () => {
  const tools = { canSign: false, hasMaven: true };
  expect(planOf({ target: ["macos-x64"] }, tools).targets).toEqual(["macos-x64"]);
  expect(planOf({ executables: "built" }, tools).targets).toEqual(targets);
});
