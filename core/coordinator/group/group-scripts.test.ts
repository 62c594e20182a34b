// Tests the state machines of groups with scripts (testdata/*.txt) of commands and expected results. `UPDATE_SCRIPTS=1` writes the actual results; review the
// difference before you keep it.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ScriptRunner } from "./test-support/script-runner.ts";

const folder = join(dirname(fileURLToPath(import.meta.url)), "testdata");

describe("the groups of", () => {
  it.each(readdirSync(folder).filter((name) => name.endsWith(".txt")))("%s", (name) => {
    const path = join(folder, name);
    const script = readFileSync(path, "utf8");
    const ran = new ScriptRunner().run(script);
    if (process.env.UPDATE_SCRIPTS === "1") writeFileSync(path, ran);
    else expect(ran).toBe(script);
  });
});
