// Tests that a restore brings back the results of transactions together with the offsets that they have committed.
import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";
import { countedInTarget, startCounter, workOnQueue } from "../test-support/programs.ts";

test("results and offsets agree at the backup's end, and at a moment between two checkpoints", () =>
  inLab(async (lab) => {
    const count = await startCounter(lab);
    await count();
    await lab.backUpOnce();
    await count();
    await lab.sites.sleep(100);
    const atMs = lab.sites.wallMs;
    await lab.sites.sleep(100);
    await count();
    await lab.backUpOnce();
    await lab.restore();
    expect(await countedInTarget(lab)).toBe("123123 at 3");
    await lab.restore({ topics: ["in", "out"], atMs }, "-then");
    expect(await countedInTarget(lab, "-then")).toBe("11 at 1");
    expect((await lab.plan({ atMs })).remarks.join()).toContain("restored as aborted");
    // Without its input, the program cannot do the work again.
    await lab.restore({ topics: ["out"], atMs }, "-alone");
    expect(await countedInTarget(lab, "-alone")).toBe("1212 at 0");
  }));

test("a restored queue delivers only what was not accepted", () =>
  inLab(async (lab) => {
    await lab.produce("jobs", ["a", "b", "c"]);
    await workOnQueue(lab.source, "c", "b");
    await lab.produce("jobs", ["d"]);
    await lab.backUpOnce();
    await lab.restore();
    expect(await workOnQueue(lab.target, "d")).toEqual(["b", "d"]);
  }));
