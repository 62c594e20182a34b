// The commands as a user types them, against two clusters and a folder.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import {
  blum,
  newCluster,
  newFolder,
  patient,
  run,
  slow,
  startStandby,
} from "@blumfeld/testing/support/standby-lab.ts";
import { expect, onTestFinished, test } from "vitest";

/** Has the orders 2 to 4 at their offsets, and a group at offset 3. */
async function shop(): Promise<string> {
  const bootstrapServers = await newCluster();
  const admin = new Admin({ bootstrapServers });
  const producer = new Producer({ bootstrapServers });
  await admin.createTopic({ name: "orders", partitions: 1, configs: { "max.message.bytes": "2000000" } });
  await Promise.all([0, 1, 2, 3, 4].map((number) => producer.send({ topic: "orders", value: `order ${number}` })));
  await admin.deleteRecords([{ topic: "orders", partition: 0, beforeOffset: 2 }]);
  await admin.alterGroupOffsets("billing", [{ topic: "orders", partition: 0, offset: 3 }]);
  await Promise.all([admin.close(), producer.close()]);
  return bootstrapServers;
}

async function sendOne(bootstrapServers: string): Promise<number> {
  const producer = new Producer({ bootstrapServers });
  return (await producer.send({ topic: "orders", value: "next" }).finally(() => producer.close())).offset;
}

async function expectShop(bootstrapServers: string): Promise<void> {
  expect(await blum("consume", "orders", "--exit", "-b", bootstrapServers)).toBe("order 2\norder 3\norder 4\n");
  const admin = new Admin({ bootstrapServers });
  onTestFinished(() => admin.close());
  expect(await admin.listGroupOffsets("billing")).toMatchObject([{ topic: "orders", offset: 3 }]);
  const [described] = await admin.describeConfigs([{ type: "topic", name: "orders" }], { keys: ["max.message.bytes"] });
  expect(described?.entries).toMatchObject([{ value: "2000000" }]);
  expect(await sendOne(bootstrapServers)).toBe(5);
}

test("a standby is read-only until it is promoted, and its source is afterwards", slow, async () => {
  const [east, west] = await Promise.all([shop(), newCluster()]);
  await startStandby(east, west);
  await expect
    .poll(async () => (await run("standby", "drill", "-b", west)).out, patient)
    .toContain("A switch would work");
  await expect.poll(() => blum("standby", "status", "-b", west), patient).toContain("would lose 0 records");
  expect(await blum("standby", "promote", "-b", west)).toContain("Nothing was changed");
  await expect(sendOne(west)).rejects.toThrow("read-only while it follows");
  expect(await blum("standby", "promote", "-b", west, "--yes")).toContain("1 topic is writable");
  await expectShop(west);
  await expect(sendOne(east)).rejects.toThrow("has taken over");
  expect(await blum("standby", "reverse", "--from", west, "-b", east, "--yes")).toContain(
    "no record that the promoted one lacks",
  );
});

test("a deleted topic comes back from its backup, overwrites nothing, and damage is refused", slow, async () => {
  const folder = newFolder();
  const east = await shop();
  await blum("backup", "start", folder, "--once", "-b", east);
  expect((await run("restore", folder, "--yes", "-b", east)).error).toContain("never overwrites");
  const admin = new Admin({ bootstrapServers: east });
  await admin.deleteTopic("orders").finally(() => admin.close());
  await blum("backup", "start", folder, "--once", "-b", east);
  expect(await blum("backup", "list", folder)).toContain("orders");
  expect(await blum("backup", "verify", folder)).toContain("intact");
  expect(await blum("restore", folder, "--topics", "orders", "--yes", "-b", east)).toContain("Restored 1 topic");
  await expectShop(east);

  const path = join(folder, "000001", readdirSync(join(folder, "000001")).sort()[0] ?? "");
  writeFileSync(path, readFileSync(path).subarray(0, -1));
  expect(await run("backup", "verify", folder)).toMatchObject({
    code: 1,
    out: expect.stringContaining("damaged in 1 place"),
  });
  const refused = await run("restore", folder, "--topics", "orders", "--as", "copy", "--yes", "-b", east);
  expect(refused).toMatchObject({ code: 1, error: expect.stringContaining("has damaged records") });
});

test("a restore of many files has every byte of every record at its offset", slow, async () => {
  const [east, west] = await Promise.all([newCluster(), newCluster()]);
  await using admin = new Admin({ bootstrapServers: east });
  await using producer = new Producer({ bootstrapServers: east });
  await admin.createTopic({ name: "scans", partitions: 3 });
  const digestOf = (value: Buffer | null): string =>
    createHash("sha1")
      .update(value ?? "")
      .digest("hex");
  const sent: string[] = [];
  for (let number = 0; number < 400; number++) {
    const value = Buffer.alloc(number % 10 === 0 ? 990_000 : 100_000 + number, `scan ${number};`);
    const { offset, partition } = await producer.send({ topic: "scans", partition: number % 3, value });
    sent.push(`${partition} ${offset} ${digestOf(value)}`);
  }
  const folder = newFolder();
  await blum("backup", "start", folder, "--once", "-b", east);
  expect(readdirSync(join(folder, "000001")).length).toBeGreaterThan(6);
  await blum("restore", folder, "--yes", "-b", west);
  await using consumer = new Consumer({ bootstrapServers: west });
  consumer.assign([0, 1, 2].map((partition) => ({ topic: "scans", partition, startAt: "beginning" })));
  const restored: string[] = [];
  for await (const batch of consumer.batches({ until: "end" }))
    for (const { offset, partition, value } of batch) restored.push(`${partition} ${offset} ${digestOf(value)}`);
  expect(restored.sort()).toEqual(sent.sort());
});

test(
  "a topic knows its ancestors after a switch, a fail-back and a restore, but not under a new name",
  slow,
  async () => {
    const [east, west, north] = await Promise.all([shop(), newCluster(), newCluster()]);
    const topicIn = async (bootstrapServers: string, name = "orders") => {
      await using admin = new Admin({ bootstrapServers });
      return (await admin.describeTopics([name]))[0]!;
    };
    const switchOver = async (from: string, to: string): Promise<void> => {
      const standby = await startStandby(from, to);
      await expect.poll(() => blum("standby", "drill", "-b", to), patient).toContain("A switch would work");
      await blum("standby", "promote", "-b", to, "--yes");
      await standby.close();
      await sendOne(to);
    };
    await switchOver(east, west);
    const [inEast, inWest] = await Promise.all([topicIn(east), topicIn(west)]);
    expect([inEast.ancestors, inWest.ancestors]).toEqual([undefined, [{ id: inEast.id, ends: [5] }]]);
    await blum("standby", "reverse", "--from", west, "-b", east, "--yes");
    await switchOver(west, east);
    const folder = newFolder();
    await blum("backup", "start", folder, "--once", "-b", east);
    await blum("restore", folder, "--yes", "-b", north);
    expect((await topicIn(north)).ancestors).toEqual([
      { id: inEast.id, ends: [7] },
      { id: inWest.id, ends: [6] },
    ]);
    await blum("restore", folder, "--topics", "orders", "--as", "other", "--yes", "-b", north);
    expect(await topicIn(north, "other")).not.toHaveProperty("ancestors");
  },
);
