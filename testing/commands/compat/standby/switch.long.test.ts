// Java's transactional producer and consumer group move between clusters. They change nothing but the address.
import { expect, test } from "vitest";
import type { RunningBroker } from "../runner/kafka.ts";
import { input, JavaShop, output } from "./java-shop.ts";
import { blum, newFolder, patiently, runBlum, slow, startBroker, startCopy } from "./processes.ts";

const startStandby = (source: RunningBroker, target: RunningBroker) =>
  startCopy("standby", "start", "--from", source.bootstrap, "-b", target.bootstrap);

/** Runs the shop in the source while a member and the standby are killed, and then switches. */
async function workAndSwitch(shop: JavaShop, source: RunningBroker, target: RunningBroker): Promise<JavaShop> {
  const first = await startStandby(source, target);
  await shop.start();
  await first.kill();
  await shop.replaceMember();
  const second = await startStandby(source, target);
  expect(await runBlum("standby", "promote", "-b", target.bootstrap, "--yes")).toMatchObject({
    code: 1,
    output: expect.stringContaining("still has members in the source: billing"),
  });
  const ends = await shop.stop();
  await expect
    .poll(async () => (await runBlum("standby", "drill", "-b", target.bootstrap)).output, patiently)
    .toContain("A switch would work");
  expect(await blum("standby", "promote", "-b", target.bootstrap, "--yes")).toContain("2 topics are writable");
  await second.stop();
  const moved = await JavaShop.at(target.bootstrap);
  expect(await moved.driver.ends(input, "read_committed")).toEqual(ends);
  expect(await moved.driver.read(output)).toHaveLength((await shop.driver.read(output)).length);
  await shop.kill();
  return moved;
}

async function openShop({ bootstrap }: RunningBroker): Promise<JavaShop> {
  const shop = await JavaShop.at(bootstrap);
  await shop.createTopics();
  return shop;
}

test("from Apache Kafka to Blumfeld", slow, async () => {
  const [kafka, blumfeld] = await Promise.all([startBroker("kafka"), startBroker("blumfeld")]);
  const moved = await workAndSwitch(await openShop(kafka), kafka, blumfeld);
  await kafka.halt(0);
  await moved.start();
  await moved.judge();
});

test("from Blumfeld to Blumfeld, and back", slow, async () => {
  const [east, west] = await Promise.all([startBroker("blumfeld"), startBroker("blumfeld")]);
  const moved = await workAndSwitch(await openShop(east), east, west);
  expect(
    await blum("standby", "reverse", "--from", west.bootstrap, "-b", east.bootstrap, "--keep", newFolder(), "--yes"),
  ).toContain("no record that the promoted one lacks");
  const back = await workAndSwitch(moved, west, east);
  await back.start();
  await back.judge();
});
