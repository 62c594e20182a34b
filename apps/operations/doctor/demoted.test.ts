// Tests which brokers the doctor names as demoted.
import type { Admin } from "@blumfeld/client";
import { demotionSetting } from "@blumfeld/core/model/settings";
import { expect, test } from "vitest";
import { checkDemoted, demotedBrokers } from "./demoted.ts";

/** By a broker's id: the setting's value, "refused" for a user without the permission, or "silent". */
function adminWith(values: Readonly<Record<string, string | null>>): Admin {
  const describeConfigs = async ([resource]: readonly { name: string }[], { keys }: { keys: readonly string[] }) => {
    const value = values[resource!.name];
    if (value === "silent") throw new Error("no response");
    const entries = [
      { name: "other.setting", value: "true" },
      ...keys.filter((key) => key === demotionSetting).map((name) => ({ name, value })),
    ];
    return [{ entries: value === "refused" ? [] : entries }];
  };
  return { describeConfigs } as unknown as Admin;
}

test("a broker is demoted by every value that the controller takes for true", async () => {
  const admin = adminWith({ 1: "false", 2: "true", 3: " TRUE ", 4: null });
  expect(await demotedBrokers(admin, [1, 2, 3, 4])).toEqual([2, 3]);
});

test("a broker that does not respond, or refuses, hides no other", async () => {
  expect(await demotedBrokers(adminWith({ 1: "silent", 2: "refused", 3: "true" }), [1, 2, 3])).toEqual([3]);
});

test("each demoted broker gets a warning with the command that ends it, and the others get nothing", async () => {
  expect(await checkDemoted(adminWith({ 1: "false", 7: "true" }), [1, 7])).toEqual([
    {
      level: "warning",
      check: "demotion",
      text: "broker 7 is demoted, so the others lead its partitions",
      nextStep: "when it is fit again: `blum cluster demote 7 --cancel`",
    },
  ]);
});
