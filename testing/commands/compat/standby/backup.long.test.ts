// Apache Kafka is backed up into SeaweedFS while the backup and the bucket are killed. Java's clients continue on what
// is restored in Blumfeld.
import { expect, test } from "vitest";
import { startLake } from "../connect/lake.ts";
import { JavaShop } from "./java-shop.ts";
import { blum, patiently, runBlum, slow, startBroker, startCopy } from "./processes.ts";

const place = "s3://lake/backups/shop";

test("a backup of Apache Kafka in a bucket", slow, async () => {
  await using bucket = await startLake();
  const inBucket = [place, "--s3-endpoint", String(bucket.settings["store.url"])];
  const kafka = await startBroker("kafka");
  const startBackup = () => startCopy("backup", "start", ...inBucket, "-b", kafka.bootstrap, "--interval", "1s");
  const reachesMs = async (): Promise<number> => {
    const { generations } = JSON.parse(await blum("backup", "list", ...inBucket, "--json"));
    return Date.parse(generations[0].until);
  };
  const shop = await JavaShop.at(kafka.bootstrap);
  await shop.createTopics();
  const killed = await startBackup();
  await shop.start();
  await killed.kill();
  const first = await startBackup();
  await bucket.kill();
  await shop.replaceMember();
  await bucket.start();

  // Of two backups that write to one place, one must stop.
  const second = await startBackup();
  const stopped = () => [first, second].filter((backup) => backup.exitCode() !== undefined);
  await expect.poll(() => stopped().length, patiently).toBe(1);
  expect(stopped()[0]?.log()).toContain("another backup is writing");

  const momentMs = Date.now();
  await shop.replaceMember();
  const ends = await shop.stop();
  const stoppedMs = Date.now();
  await expect.poll(reachesMs, patiently).toBeGreaterThan(stoppedMs);
  await Promise.all([first.stop(), second.stop()]);
  await Promise.all([shop.kill(), kafka.halt(0)]);
  expect(await blum("backup", "verify", ...inBucket)).toContain("intact");

  const latest = await startBroker("blumfeld");
  await blum("restore", ...inBucket, "-b", latest.bootstrap, "--yes");
  const restored = await JavaShop.at(latest.bootstrap);
  expect(await restored.driver.ends("orders", "read_committed")).toEqual(ends);
  await restored.start();
  await restored.judge();
  await restored.kill();

  const earlier = await startBroker("blumfeld");
  await blum("restore", ...inBucket, "-b", earlier.bootstrap, "--at", new Date(momentMs).toISOString(), "--yes");
  const stamps = await blum("consume", "orders", "--exit", "--json", "-b", earlier.bootstrap);
  const timesMs = stamps
    .trimEnd()
    .split("\n")
    .map((line) => new Date(JSON.parse(line).timestamp).getTime());
  expect(Math.max(...timesMs)).toBeLessThanOrEqual(momentMs);
  expect(Math.max(...timesMs)).toBeGreaterThan(momentMs - 5_000);

  const [missing = ""] = [...(await bucket.read("backups/shop/")).keys()].slice(2);
  await bucket.objects.remove(missing);
  expect(await runBlum("backup", "verify", ...inBucket)).toMatchObject({
    code: 1,
    output: expect.stringContaining("missing"),
  });
  const refused = await runBlum(
    "restore",
    ...inBucket,
    "-b",
    earlier.bootstrap,
    "--topics",
    "orders",
    "--as",
    "again",
    "--yes",
  );
  expect(refused).toMatchObject({ code: 1, output: expect.stringContaining("--accept-loss") });
});
