import { join } from "node:path";
import { expect, test } from "vitest";
import { profilePath } from "./profile-file.ts";

test.each([
  [{ USERPROFILE: "user" }, "user/.config"],
  [{ USERPROFILE: "user", HOME: "" }, "user/.config"],
  [{ USERPROFILE: "user", HOME: "home" }, "home/.config"],
  [{ USERPROFILE: "user", HOME: "home", XDG_CONFIG_HOME: "settings" }, "settings"],
])("with %j, the profiles are below %s", (environment, folder) => {
  expect(profilePath(environment)).toBe(join(folder, "blum", "profiles.json"));
});

test("without a home folder, the profiles have no file", () => {
  expect([profilePath({}), profilePath({ USERPROFILE: "" })]).toEqual([null, null]);
});
