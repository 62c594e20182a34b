// A broker with its services, as `blum start` runs them, through a switch, a rehearsal and the loss of its machine.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Producer } from "@blumfeld/client";
import { blum, patient, run } from "@blumfeld/testing/support/standby-lab.ts";
import { expect, test, vi } from "vitest";
import { blumStart, temporaryFolder } from "../test-support/blum-process.ts";

vi.setConfig({ testTimeout: 300_000 });

async function platform(data: string, ...args: string[]) {
  const node = await blumStart("--data", data, "--listen", "0", "--with", "registry,connect", ...args);
  const lineWith = (text: string) => vi.waitUntil(() => node.lines.find((line) => line.includes(text)), patient);
  const urlOf = async (service: string): Promise<string> => JSON.parse(await lineWith(`"service":"${service}"`)).url;
  return { ...node, lineWith, registry: await urlOf("registry"), connect: await urlOf("connect") };
}

async function post(url: string, body: unknown): Promise<void> {
  const response = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  expect(response.ok, await response.text()).toBe(true);
}

const textAt = async (url: string): Promise<string> => (await fetch(url)).text();

async function order(bootstrapServers: string, value: string): Promise<void> {
  await using producer = new Producer({ bootstrapServers });
  await producer.send({ topic: "orders", value });
}

/** A platform with a schema, and a sink that has written the first order to a file and committed it. */
async function shop() {
  const folder = temporaryFolder();
  const file = join(folder, "orders.txt");
  const first = await platform(join(folder, "first"), "--set", "connect.offset.flush.interval.ms=500");
  await post(`${first.registry}/subjects/order/versions`, { schema: '"string"' });
  await order(first.bootstrap, "1");
  const converter = "org.apache.kafka.connect.storage.StringConverter";
  const config = { "connector.class": "FileStreamSink", topics: "orders", file, "value.converter": converter };
  await post(`${first.connect}/connectors`, { name: "file", config });
  await expect.poll(() => textAt(`${first.connect}/connectors/file/offsets`), patient).toContain('"kafka_offset":1');
  const expectFile = (text: string) => expect.poll(() => readFileSync(file, "utf8"), patient).toBe(text);
  return { expectFile, first, folder };
}

test("a sink moves to the other cluster with one command, and back with another", async () => {
  const { expectFile, first, folder } = await shop();
  const second = await platform(join(folder, "second"));
  const there = ["standby", "switch", "--from", first.bootstrap, "-b", second.bootstrap];
  expect(await blum(...there)).toContain("Nothing was changed");
  expect(await blum(...there, "--yes")).toContain("its services start");
  await order(second.bootstrap, "2");
  await expectFile("1\n2\n");
  await expect.poll(() => textAt(`${first.connect}/connectors`), patient).toContain("is a standby");
  for (const { registry } of [first, second])
    await expect.poll(() => textAt(`${registry}/subjects`), patient).toBe('["order"]');
  expect((await run("standby", "role", "primary", "-b", first.bootstrap, "--yes")).error).toContain("cannot write to");
  await blum("standby", "switch", "--from", second.bootstrap, "-b", first.bootstrap, "--yes");
  await order(first.bootstrap, "3");
  await expectFile("1\n2\n3\n");
});

test("a restore is a rehearsal while the original runs, and takes over when that is gone", async () => {
  const { expectFile, first, folder } = await shop();
  const place = join(folder, "backup");
  await blum("backup", "start", place, "--once", "-b", first.bootstrap);
  const refused = join(folder, "refused");
  await expect(platform(refused, "--restore", place, "--at", "2001-01-01T00:00:00Z")).rejects.toThrow("2001");
  await expect(platform(refused, "--rehearsal")).rejects.toThrow("without --restore");
  expect(existsSync(refused)).toBe(false);

  const rehearsal = await platform(join(folder, "rehearsal"));
  expect(await blum("restore", place, "-b", rehearsal.bootstrap, "--yes")).toContain("its original still runs");
  await order(rehearsal.bootstrap, "only rehearsed");
  await expect.poll(() => textAt(`${rehearsal.connect}/connectors/file/status`), patient).toContain("is a rehearsal");
  await first.end("SIGKILL");

  const restored = await platform(join(folder, "restored"), "--restore", place);
  expect(JSON.parse(await restored.lineWith('"restored":true')).outputs).toMatchObject([{ name: "file" }]);
  await order(restored.bootstrap, "2");
  await expectFile("1\n2\n");
  await blum("backup", "start", place, "--once", "-b", restored.bootstrap);
  await restored.end();
  const again = await platform(join(folder, "restored"), "--restore", place);
  await order(again.bootstrap, "3");
  await expectFile("1\n2\n3\n");
  await again.end();
  await blum("standby", "role", "primary", "-b", rehearsal.bootstrap, "--yes");
  await expectFile("1\n2\n3\nonly rehearsed\n");
});
