// Tests with a real MongoDB that a deployment which was replaced is a lost oplog, and that a restart of the task is none.
import { mongodbCdc } from "@blumfeld/connectors/mongodb/index.ts";
import { expect, test } from "vitest";
import { eventually, FollowedCopy } from "../../commands/compat/cdc/followed-copy.ts";
import { auto } from "../../commands/compat/cdc/resync-cases.ts";
import { startReplicaSet } from "../../commands/compat/connect/mongodb.ts";

async function deployment(hidesOplog: boolean) {
  const server = await startReplicaSet(1, ["--setParameter=enableTestCommands=1"]);
  const data = { failCommands: ["find"], appName: "source", errorCode: 13 };
  if (hidesOplog)
    await server.client.db("admin").command({ configureFailPoint: "failCommand", mode: "alwaysOn", data });
  const t = server.client.db("shop").collection<{ _id: number }>("t");
  await t.insertOne({ _id: 1 });
  return { ...server, t, config: { "mongodb.connection.string": `${server.uri}&appName=source` } };
}

test.concurrent.each([false, true])(
  "a replaced deployment is read again (hidden oplog: %s)",
  { timeout: 600_000 },
  async (hidesOplog) => {
    await using first = await deployment(hidesOplog);
    await using copy = new FollowedCopy(mongodbCdc, {
      ...first.config,
      "topic.prefix": "m",
      "heartbeat.interval.ms": "100",
    });
    for (const _id of [2, 3]) {
      await copy.start();
      await copy.expectEqual("t", () => first.t.find().toArray());
      await first.t.insertOne({ _id });
      await copy.expectEqual("t", () => first.t.find().toArray());
      // The offset moves on to a token without an event, which any deployment accepts.
      const token = copy.of("t").at(-1)!.sourceOffset.resume_token;
      await first.client.db("admin").command({ appendOplogNote: 1, data: {} });
      await eventually(() => expect(copy.offset!.resume_token).not.toBe(token));
    }
    await copy.stop();
    await using second = await deployment(hidesOplog);
    await copy.start(second.config);
    await eventually(() => expect(String(copy.failure)).toContain("restored or replaced"));
    await copy.start(auto);
    await copy.expectEqual("t", () => second.t.find().toArray());
    expect(copy.operations("t")).toBe("rcctr");
    await copy.stop();
  },
);

test("with a hidden oplog, a replaced deployment is noticed although no change was streamed", async () => {
  await using first = await deployment(true);
  await using copy = await new FollowedCopy(mongodbCdc, { ...first.config, "topic.prefix": "m" }).start();
  await eventually(() => expect(Object.keys(copy.offset!).join()).toMatch(/^(?!.*initsync).*blumfeld\.event/));
  await copy.stop();
  await using second = await deployment(true);
  await copy.start(second.config);
  await eventually(() => expect(String(copy.failure)).toContain("restored or replaced"));
  await copy.stop();
});
