// A topic goes from 12 to 3 to 12 partitions while the copy is killed. Java's clients write it, and judge what they read.
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { sum } from "@blumfeld/core/base";
import { expect, onTestFinished, test } from "vitest";
import { projectDir } from "../runner/cache.ts";
import { javaProgram } from "../runner/java.ts";
import { startProgram, startService } from "../runner/process.ts";
import { blum, newFolder, runBlum, slow, startBroker } from "../standby/processes.ts";

const closely = { timeout: 120_000, interval: 20 };

/** Returns a function that gives commands to Orders.java, and waits until they are done. */
async function startOrders(bootstrap: string) {
  const { args, command } = await javaProgram(["repartition"], "Orders");
  const lines: string[] = [];
  const java = startProgram(command, [...args, bootstrap], { onLine: (line) => lines.push(line) });
  onTestFinished(() => java.signal("SIGKILL"));
  return async (...commands: string[]): Promise<void> => {
    for (const line of commands) {
      lines.length = 0;
      java.write(line);
      const isOver = () => lines.includes("done") || java.exitCode() !== undefined;
      await expect.poll(isOver, { ...closely, message: line }).toBe(true);
      expect(java.exitCode(), java.errors()).toBeUndefined();
    }
  };
}

/** Kills the command when it has written so many records to the target. */
async function killCopy(words: readonly string[], written: () => Promise<number>, recordCount: number): Promise<void> {
  const goal = (await written()) + recordCount;
  const logFile = join(newFolder(), "log");
  const copy = startService(process.execPath, [join(projectDir, "bin", "blum"), ...words], { logFile });
  onTestFinished(() => copy.kill());
  await expect.poll(async () => copy.exitCode() !== undefined || (await written()) >= goal, closely).toBe(true);
  expect(copy.exitCode() ?? 0).toBe(0);
  await copy.kill();
}

test.each(["blumfeld", "kafka"] as const)("12 to 3 to 12 partitions under kills, on %s", slow, async (make) => {
  const { bootstrap } = await startBroker(make);
  await using admin = new Admin({ bootstrapServers: bootstrap });
  const java = await startOrders(bootstrap);
  await admin.createTopic({ name: "first", partitions: 12 });
  await java("write first 100000", "join running first earliest", "read running 50000");
  await java("join stopped first earliest", "read stopped 90000", "leave stopped");
  const steps = [
    { source: "first", topic: "second", count: 3 },
    { source: "second", topic: "third", count: 12 },
  ];
  for (const { count, source, topic } of steps) {
    const words = ["topic", "repartition", source, topic, "-p", `${count}`, "--quiet-seconds", "1", "-b", bootstrap];
    const ends = Array.from({ length: count }, (_, partition) => ({ topic, partition, spec: "latest" as const }));
    const written = async () => sum(await admin.findOffsets(ends), ({ offset }) => Math.max(0, offset));
    for (const recordCount of [1, 15_000, 25_000])
      await Promise.all([killCopy(words, written, recordCount), java(`write ${source} 5000`)]);
    const { code, output } = await runBlum(...words, "--finish");
    expect(output).toContain(`Start the producers on ${topic} now`);
    expect(output).toContain("The group stopped is moved");
    expect(code, output).toBe(3);
    await java("read running 0", "leave running", `write ${topic} 5000`);
    expect(await blum(...words)).toContain("The group running is moved");
    await java(`join running ${topic} latest`, "read running 0");
  }
  await java("join stopped third none", "read stopped 0", "join audit third earliest", "read audit 0");

  expect(await blum("topic", "alter", "third", "--partitions", "24", "-b", bootstrap)).not.toContain("got no offsets");
  await java("write third 5000", "read running 0");
});
