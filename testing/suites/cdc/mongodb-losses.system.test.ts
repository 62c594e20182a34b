// Tests the losses of MongoDB's connector that need no real server: a lost oplog, and changed settings.
import { tokenOf } from "@blumfeld/connectors/mongodb/cdc/records.ts";
import { mongodbCdc } from "@blumfeld/connectors/mongodb/index.ts";
import { MongodbDouble } from "@blumfeld/connectors/mongodb/test-support/mongodb-double.ts";
import { expect, test, vi } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import { auto } from "../../commands/compat/cdc/resync-cases.ts";

vi.setConfig({ testTimeout: 300_000 });

async function open() {
  const server = await MongodbDouble.start();
  for (const id of ["a", "b"]) server.write("shop.t", id, { note: "x" });
  server.write("shop.u", "a", { note: "x" });
  const copy = new FollowedCopy(mongodbCdc, { "mongodb.connection.string": server.uri, "topic.prefix": "m" });
  const equal = (name: string) => copy.expectEqual(name, async () => server.documents(`shop.${name}`));
  await copy.start();
  for (const name of ["t", "u"]) await equal(name);
  return { server, copy, equal, [Symbol.asyncDispose]: () => copy.stop().then(() => server[Symbol.asyncDispose]()) };
}

test("a lost oplog is a notice for each collection, and the automatic mode reads them again", async () => {
  await using shop = await open();
  const { copy, equal, server } = shop;
  await copy.stop();
  const lost = tokenOf(copy.records.at(-1)!.sourceOffset);
  server.write("shop.t", "a", null);
  server.write("shop.v", "a", {});
  server.faultOf = ({ pipeline }) =>
    pipeline?.[0]?.$changeStream?.startAfter?._data === lost
      ? { ok: 0, code: 286, errmsg: "the resume point may no longer be in the oplog" }
      : null;
  await copy.start();
  await eventually(() => expect(String(copy.failure)).toContain("oplog no longer has the connector's position"));
  expect(copy.board.list().map(({ table }) => table)).toEqual(["shop.t", "shop.u", "shop.v"]);
  await copy.start(auto);
  for (const name of ["t", "u", "v"]) await equal(name);
  expect(copy.operations("t")).toBe("rrtr");
});

test("a new field.exclude.list is a notice for its collection until the documents are read again", async () => {
  await using shop = await open();
  const { copy, equal } = shop;
  await copy.start({ "field.exclude.list": "shop.t.note" });
  await eventually(() => expect(copy.notices("t")).toContain("The field note of shop.t is omitted now"));
  await copy.resync("t");
  await copy.expectEqual("t", async () => [{ _id: "a" }, { _id: "b" }]);
  await copy.start({ "field.exclude.list": "" });
  await eventually(() => expect(copy.notices("t")).toContain("is no longer omitted"));
  await copy.start({ "snapshot.mode": "always" });
  await eventually(() => expect([copy.operations("t"), copy.board.list()]).toEqual(["rrtrrrr", []]));
  await equal("u");
});
