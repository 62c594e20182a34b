import { configureNode } from "blumfeld";
import { expect, test } from "vitest";
import { formatPlanIn } from "./image-format.ts";

const { settings } = configureNode({});
const planOf = (text: string) => formatPlanIn({ STORAGE_FORMAT_ARGS: text }, settings);

test.each([
  ["", { kind: "default" }],
  [" --standalone ", { kind: "standalone" }],
  ["--no-initial-controllers", { kind: "none" }],
  ["--initial-controllers 1@one:9093:AAAAAAAAQACAAAAAAAAAEQ", { kind: "named", voters: [{ id: 1 }] }],
])("STORAGE_FORMAT_ARGS='%s' chooses the first voters", (text, initialControllers) => {
  expect(planOf(text)).toMatchObject({ initialControllers });
});

test("it sets levels", () => {
  expect(planOf("--release-version=4.0 -f group.version=0")).toMatchObject({
    metadataVersion: 25,
    features: new Map([["group.version", 0]]),
  });
});

test.each(["--standalone -N", "--add-scram x", "standalone"])("STORAGE_FORMAT_ARGS='%s' is refused by name", (text) => {
  expect(() => planOf(text)).toThrow("STORAGE_FORMAT_ARGS");
});

test("a refusal lists the options", () => {
  expect(() => planOf("-s -N")).toThrow(
    expect.objectContaining({
      message: "STORAGE_FORMAT_ARGS names several ways to create a quorum",
      nextStep: expect.stringContaining("--standalone, --initial-controllers"),
      exitCode: 2,
    }),
  );
});

test("the first voters are reached on the controllers' listener", () => {
  const own = { shape: { ...settings.shape, controllerListenerNames: ["QUORUM"] } } as never;
  const plan = formatPlanIn({ STORAGE_FORMAT_ARGS: "-I 1@one:9093:AAAAAAAAQACAAAAAAAAAEQ" }, own);
  expect(JSON.stringify(plan.initialControllers)).toContain('"QUORUM"');
});
