import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";

test("a planned switch copies the last records, and makes only the standby writable", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["a"]);
    await lab.follow();
    await lab.produce("orders", ["b"]);
    expect(await lab.promote()).toMatchObject({ topics: ["orders"], isSourceReadOnly: true });
    await lab.produce("orders", ["c"], lab.target);
    expect(await lab.values("orders")).toEqual(["a", "b", "c"]);
    await expect(lab.produce("orders", ["d"])).rejects.toMatchObject({ code: "POLICY_VIOLATION" });
  }));
