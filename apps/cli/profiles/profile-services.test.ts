import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { processIo } from "@blumfeld/terminal/io";
import { afterAll, expect, test } from "vitest";
import { createProfileCommand } from "../commands/profile.ts";
import { neighbourSettings } from "../services/neighbour-settings.ts";

const environment = { HOME: mkdtempSync(join(tmpdir(), "blumfeld-services-")), BLUM_CONNECT: "http://shell" };
afterAll(() => rmSync(environment.HOME, { recursive: true }));

async function profile(line: string, variables = {}): Promise<string> {
  const texts: string[] = [];
  const io = {
    ...processIo,
    environment: { ...environment, ...variables },
    out: (text: string) => void texts.push(text),
  };
  await createProfileCommand(io).parseAsync(line.split(" "), { from: "user" });
  return texts.join("");
}

test("services are added to a profile, replaced and removed, and shown without passwords", async () => {
  await profile(
    "create prod -b prod:9092 --worker http://a:secret@w --ksql http://k --rest http://old --shared worker",
  );
  expect(await profile("update prod --ksql= --rest http://new --registry http://r1,https://r2")).toBe("updated prod\n");
  expect(JSON.parse(await profile("show prod --json")).services).toEqual([
    { service: "registry", url: "http://r1,https://r2", isShared: false },
    { service: "worker", url: expect.not.stringContaining("secret"), isShared: true },
    { service: "rest", url: "http://new", isShared: false },
  ]);
  expect(await profile("show prod")).toMatch(/@w \(shared\)\nrest +http:\/\/new\n/);
});

test.each([
  ["--gateway sql:8084", "--gateway sql:8084 is not an HTTP URL"],
  ["--registry http://one,http://", "is not an HTTP URL"],
  ["--shared broker", "--shared broker is not a service"],
])("%s is refused", async (option, message) => {
  await expect(profile(`create wrong -b prod:9092 ${option}`)).rejects.toThrow(message);
});

test("a service that starts on a profile's cluster gets the profile's other services", async () => {
  await profile("create east -b east:9092 --worker http://w --rest http://p --shared worker --use");
  const io = { ...processIo, environment };
  const neighbours = Object.entries({ connect: "connect.url", rest: "rest.url", sql: "sql.url" });
  const ofProfile = { defaults: { "connect.url": "http://w", "rest.url": "http://p" }, properties: {} };
  const ofShell = { defaults: {}, properties: { "connect.url": "http://shell" } };
  expect(await neighbourSettings(io, {}, neighbours, false)).toEqual(ofProfile);
  expect(await neighbourSettings(io, { profile: "east" }, neighbours, true)).toEqual(ofProfile);
  expect(await neighbourSettings(io, { bootstrap: "west:9092" }, neighbours, true)).toEqual(ofShell);
  expect(await neighbourSettings(io, null, neighbours, true)).toEqual(ofShell);
});

test.each([
  [" --use", {}, "no profile is in use, so commands now go to 127.0.0.1:9092\n"],
  [" --use", { BLUM_BOOTSTRAP: "west:9092" }, "no profile is in use, so commands now go to west:9092\n"],
  [" --use", { BLUM_PROFILE: "other" }, ""],
  ["", { BLUM_PROFILE: "old" }, "BLUM_PROFILE still names old, so commands fail until you unset it\n"],
  ["", {}, ""],
])("deleting a profile%s with %j says where commands go", async (use, variables, told) => {
  await profile(`create old -b old:9092${use}`);
  expect(await profile("delete old", variables)).toBe(`deleted old\n${told}`);
});
