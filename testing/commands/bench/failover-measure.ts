// From `kill -9` of a partition's leader to the next acknowledgement of Java's producer, with default settings on both
// sides. The active controller is killed first, since it takes longest, and then another node.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin } from "@blumfeld/client";
import { fetchKafkaJars, javaCommand } from "../compat/runner/kafka.ts";
import { startProgram } from "../compat/runner/process.ts";
import { BenchCluster, nodeIds, startLine } from "./cluster-nodes.ts";
import { createReplicatedTopic, leadersOnceInSync } from "./cluster-topics.ts";
import type { ClusterMeasure } from "./measure.ts";

const perSecond = 100;
const waitMsMax = 120_000;

export function failoverMeasure(command: string | undefined): ClusterMeasure {
  const figure = (who: string) => ({
    name: `kill -9 of ${who} to Java's next ack`,
    unit: "s",
    better: "lower" as const,
    bound: 1.5,
  });
  return {
    name: "failover",
    title: "three nodes, a leader is killed",
    figures: [figure("a leader that is the active controller"), figure("another leader")],
    async run(name) {
      const cluster = await BenchCluster.start(name, command);
      try {
        await using admin = new Admin({ bootstrapServers: cluster.bootstrapServers });
        await createReplicatedTopic(admin, "ready", 1);
        const seconds: number[] = [];
        for (const isController of [true, false]) {
          const { leaderId } = await admin.describeQuorum();
          const victim = nodeIds.find((id) => (id === leaderId) === isController)!;
          const topic = `failover-${seconds.length}`;
          await admin.createTopic({ name: topic, assignments: [[victim, ...nodeIds.filter((id) => id !== victim)]] });
          seconds.push(await longestPause(cluster, topic, () => process.kill(cluster.pids[victim - 1]!, "SIGKILL")));
          await cluster.killAndRestart(victim, await startLine(name, command));
          await leadersOnceInSync(admin, topic);
        }
        return seconds;
      } finally {
        await cluster.stop();
      }
    },
  };
}

/** The longest time between two acknowledgements from just before `kill` on, in seconds. */
async function longestPause({ bootstrapServers }: BenchCluster, topic: string, kill: () => void): Promise<number> {
  const { classPath, clientLogArguments } = await fetchKafkaJars();
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-bench-failover-"));
  // The tool turns retries off, which a producer has by default.
  writeFileSync(join(folder, "retries"), "retries=2147483647\n");
  const jvm = [
    "-XX:TieredStopAtLevel=1",
    ...clientLogArguments,
    "-cp",
    classPath,
    "org.apache.kafka.tools.VerifiableProducer",
  ];
  const args = ["--bootstrap-server", bootstrapServers, "--topic", topic, "--throughput", `${perSecond}`];
  const times: number[] = [];
  const onLine = (line: string) => void (line.includes("producer_send_success") && times.push(performance.now()));
  const program = startProgram(javaCommand(), [...jvm, ...args, "--command-config", join(folder, "retries")], {
    onLine,
  });
  const acknowledged = async (count: number): Promise<void> => {
    for (const endMs = performance.now() + waitMsMax; times.length < count; await sleep(20))
      if (performance.now() > endMs)
        throw new Error(`Java's producer got no acknowledgement for ${waitMsMax / 1000} s`);
  };
  try {
    await acknowledged(3 * perSecond);
    times.splice(0, times.length - 1);
    kill();
    await acknowledged(3 * perSecond);
    return Math.max(...times.slice(1).map((ms, at) => ms - times[at]!)) / 1000;
  } finally {
    if (program.exitCode() === undefined) process.kill(program.pid, "SIGKILL");
    rmSync(folder, { recursive: true });
  }
}
