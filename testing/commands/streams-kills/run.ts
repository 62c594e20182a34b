// Writes orders while instances of the application and the broker are killed and paused, and checks that no order is
// lost and, with exactly once, that none is counted twice. The seed decides about orders and faults, but not what the
// processes do at that moment.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import type { ProcessingGuarantee } from "@blumfeld/streams";
import { freePort } from "../compat/runner/process.ts";
import { Bundles, Restarting } from "../exactly-once/processes.ts";
import { Orders } from "./orders.ts";
import {
  type ApplicationPlan,
  type BrokerPlan,
  customersTopic,
  lastOrdersTopic,
  ordersTopic,
  sessionTimeoutMs,
  totalsTopic,
} from "./plan.ts";

export const allFaults = ["kill", "pause", "kill-broker", "pause-broker"] as const;
export type Fault = (typeof allFaults)[number];

export interface KillsOptions {
  readonly orders: number;
  readonly instances: number;
  readonly partitions: number;
  /** Default: "exactly_once_v2". */
  readonly guarantee?: ProcessingGuarantee;
  /** Default: "streams". */
  readonly protocol?: ApplicationPlan["groupProtocol"];
  /** The faults to choose from. Each is used once before any is used again. Default: instances are killed. */
  readonly faults?: readonly Fault[];
  /** The time after a fault in which there is no other one. */
  readonly killEveryMs: number;
  /** The number of faults. An equal share of the orders is written before each. */
  readonly killsMax: number;
  readonly minutesMax: number;
  readonly seed: number;
  readonly onProgress: (counted: number, kills: number) => void;
}

export interface KillsOutcome {
  /** The number of faults. */
  readonly kills: number;
  /** The sum of the counts. With at least once it may be above the number of orders. */
  readonly counted: number;
  /** What is wrong with the results. Empty if the guarantee has held. */
  readonly findings: readonly string[];
  /** What the processes have printed, such as the error with which one has ended by itself. */
  readonly complaints: readonly string[];
}

const programs = ["streams-kills/application-process", "streams-kills/broker-process"] as const;

interface Processes {
  readonly bootstrapServers: string;
  readonly broker: Restarting;
  readonly instances: readonly Restarting[];
  /** Kills all instances, and starts them with empty folders. */
  readonly loseFiles: () => void;
}

export async function runKills(options: KillsOptions): Promise<KillsOutcome> {
  const { guarantee = "exactly_once_v2", protocol = "streams" } = options;
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-streams-kills-"));
  const brokerPlan: BrokerPlan = { dataDirectory: join(directory, "broker"), port: await freePort() };
  const bootstrapServers = `127.0.0.1:${brokerPlan.port}`;
  const bundles = await Bundles.create(programs);
  const complaints: string[] = [];
  const restarting = (name: string, program: string, plan: () => unknown) =>
    new Restarting(name, bundles.file(program), plan, (line) => complaints.push(`${name}: ${line}`));
  const broker = restarting("broker", programs[1], () => brokerPlan);
  let folders = "first";
  const planOf = (index: number): ApplicationPlan => ({
    bootstrapServers,
    stateDirectory: join(directory, `${folders}-${index}`),
    processingGuarantee: guarantee,
    groupProtocol: protocol,
    commitIntervalMs: guarantee === "exactly_once_v2" ? 100 : 500,
    // Without a cache there is a result for every order. With one, a paused instance has old values to flush.
    cacheBytesMax: guarantee === "exactly_once_v2" || index === 1 ? 0 : undefined,
  });
  const instances = Array.from({ length: options.instances }, (_, index) =>
    restarting(`instance ${index}`, programs[0], () => planOf(index)),
  );
  const loseFiles = () => {
    folders = "second";
    for (const instance of instances) instance.kill();
  };
  try {
    broker.start();
    return { ...(await disturb({ bootstrapServers, broker, instances, loseFiles }, options)), complaints };
  } finally {
    await Promise.all([...instances, broker].map((each) => each.stop()));
    bundles.remove();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function disturb(processes: Processes, options: KillsOptions): Promise<Omit<KillsOutcome, "complaints">> {
  const { bootstrapServers, broker, instances } = processes;
  const { faults = ["kill"], guarantee, killEveryMs, killsMax, minutesMax, onProgress, partitions, seed } = options;
  const isExactlyOnce = guarantee !== "at_least_once";
  const endMs = performance.now() + minutesMax * 60_000;
  await using admin = new Admin({ bootstrapServers });
  const topics = [customersTopic, ordersTopic, totalsTopic, lastOrdersTopic];
  await admin.createTopics(topics.map((name) => ({ name, partitions })));
  await using producer = new Producer({ bootstrapServers, compression: "lz4" });
  await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
  await consumer.assignTopics([totalsTopic, lastOrdersTopic], "beginning");
  const orders = new Orders(producer, Math.min(5000, Math.ceil(options.orders / 10)), seed, isExactlyOnce);
  const { findings } = orders;
  let kills = 0;
  /** Judges results until the condition holds or something is wrong. */
  const readUntil = async (isDone: () => boolean) => {
    while (findings.length === 0 && !isDone()) {
      for (const message of await consumer.poll(20)) orders.judge(message);
      onProgress(orders.counted, kills);
      if (performance.now() > endMs) findings.push(`no end in ${minutesMax} minutes`, ...orders.missing);
    }
  };
  const readFor = (milliseconds: number) => {
    const untilMs = performance.now() + milliseconds;
    return readUntil(() => performance.now() >= untilMs);
  };
  await orders.writeCustomers();
  for (const instance of instances) instance.start();
  const random = seededRandom(seed + 1);
  const share = Math.floor((options.orders - orders.customerCount) / killsMax / 3);
  const unused: Fault[] = [];
  for (; kills < killsMax && findings.length === 0; kills++) {
    if (unused.length === 0) unused.push(...faults);
    const [fault] = unused.splice(random.below(unused.length), 1);
    const victim = fault!.endsWith("broker") ? broker : instances[random.below(instances.length)]!;
    // The first orders show that the application works again. The next ones are in progress when the fault comes.
    await orders.write(share);
    await readUntil(() => orders.missing.length === 0);
    await orders.write(share);
    await readFor(random.below(100));
    if (fault!.startsWith("kill")) victim.kill();
    else victim.pause();
    // A paused instance must find that others have gone on, so these orders are processed before it is resumed.
    const written = orders.write(share);
    if (fault === "pause" && instances.length > 1) await readUntil(() => orders.missing.length === 0);
    else if (fault!.startsWith("pause")) await readFor(sessionTimeoutMs / 2 + random.below(sessionTimeoutMs));
    victim.resume();
    await written;
    await readFor(killEveryMs);
  }
  await orders.write(options.orders - orders.customerCount - orders.count);
  // The last order of each customer meets the state as the changelogs have it.
  if (faults.includes("pause")) processes.loseFiles();
  await orders.write(orders.customerCount, (index) => index);
  await readUntil(() => orders.missing.length === 0);
  // Any result that arrives now is one too many.
  if (isExactlyOnce) await readFor(2000);
  return { kills, counted: orders.counted, findings };
}
