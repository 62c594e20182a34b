// Which changes of the catalog run side by side.
import { Gate } from "@blumfeld/iceberg/test-support/watched-lake.ts";
import { expect, test } from "vitest";
import { CatalogLab, failing, orders, setting, tables } from "../test-support/catalog-lab.ts";

/** A commit to `orders` waits for the store until the gate is released. */
async function withHeldCommit() {
  const lab = await CatalogLab.start();
  for (const name of ["orders", "stock"]) await lab.create(name);
  const commit = (name: string, key: string) =>
    lab.outcome("POST", `${tables}/${name}`, { requirements: [], updates: [setting({ [key]: "1" })] });
  const gate = new Gate();
  lab.before("store write", gate.hold);
  const held = commit("orders", "first");
  await gate.reached;
  return { commit, gate, held, lab };
}

test("a commit waits for those to its own table, and not for others", async () => {
  const { commit, gate, held, lab } = await withHeldCommit();
  expect(await commit("stock", "beside")).toBe("200");
  const second = commit("orders", "second");
  await lab.load("stock");
  gate.release();
  expect([await held, await second]).toEqual(["200", "200"]);
  expect((await lab.load()).metadata.properties).toMatchObject({ first: "1", second: "1" });
});

test("any other change waits for the commits, which so cannot bring a table back", async () => {
  const { gate, held, lab } = await withHeldCommit();
  const dropped = lab.outcome("DELETE", orders);
  await lab.load("stock");
  gate.release();
  expect([await held, await dropped, await lab.outcome("GET", orders)]).toEqual([
    "200",
    "204",
    "404 NoSuchTableException",
  ]);
});

test("after a write with an unknown outcome, no commit that was planned before it is stored", async () => {
  const { commit, gate, held, lab } = await withHeldCommit();
  lab.before("write", failing(new Error("fenced")));
  expect(await commit("stock", "lost")).toContain("CommitStateUnknown");
  const later = commit("stock", "later");
  await lab.load("stock");
  gate.release();
  expect([await held, await later]).toEqual(["503 ServiceUnavailableException", "200"]);
  expect((await lab.load()).metadata.properties.first).toBeUndefined();
});
