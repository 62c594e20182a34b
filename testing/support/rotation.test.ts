import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { casesOfTurn, changedFilesName, leftOutName, type Rotation, rotated } from "./rotation.ts";

const cases = ["a", "b", "c", "d", "e"];
const rotation: Rotation<string> = { turns: 3, nameOf: String, isNeeded: (each, changed) => changed.includes(each) };

test("any three consecutive turns run every case once", () => {
  const run = [7, 8, 9].flatMap((turn) => casesOfTurn(cases, rotation, turn, []));
  expect(run.sort()).toEqual(cases);
});

test("in CI a changed case runs out of turn, and the rest is named; elsewhere all cases run", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-rotation-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, changedFilesName), "c");
  vi.stubEnv("BLUMFELD_SEED", "4");
  vi.stubEnv("BLUMFELD_ROTATION_FOLDER", folder);
  expect(rotated("letters", cases, rotation)).toEqual(["b", "c", "e"]);
  expect(readFileSync(join(folder, leftOutName), "utf8")).toBe("letters: a, d\n");
  vi.stubEnv("BLUMFELD_ROTATION_FOLDER", undefined);
  expect(rotated("letters", cases, rotation)).toEqual(cases);
});
