// Queue workers as the subject of a simulation: their jobs are slow, throw, hang or crash the process, while deployments
// replace the workers. Every job must end as done or as a dead letter, and a clean stop must repeat none.
import { type Admin, Consumer, KafkaError, Producer, ShareConsumer, type ShareMessage } from "@blumfeld/client";
import { runClusterSeed } from "../cluster/cluster-sim.ts";
import type { ClientProcess, Load, SimClientOptions, SimClients } from "../cluster/load/load.ts";
import { InvariantBroken } from "../world.ts";
import { causeFault } from "./client-sim.ts";
import { PlannedError } from "./plan.ts";

const topic = "jobs";
const deadLetter = "jobs.dead";
const lengthMs = 12_000;
const workerCount = 3;
const attempts = 3;
/** It is longer than a lock, so the job keeps its lock only by renewals. */
const hangMs = 10_000;

/** With "deployments", nothing else disturbs the workers. */
const troubles = ["deployments", "crashing jobs", "faults"] as const;
type Trouble = (typeof troubles)[number];

interface Job {
  readonly kind: "quick" | "slow" | "fails once" | "fails" | "hangs" | "crashes";
  /** "open" until the feeder knows the outcome of its transaction. */
  state: "open" | "committed" | "aborted";
  callCount: number;
  doneCount: number;
  letterCount: number;
}

class Queue implements Load {
  readonly topics = [
    { name: topic, partitions: 3 },
    { name: deadLetter, partitions: 1 },
  ];
  readonly trouble: Trouble;
  readonly #clients: SimClients;
  readonly #jobs: Job[] = [];
  readonly #problems: string[] = [];
  #isFinishing = false;

  constructor(clients: SimClients) {
    this.#clients = clients;
    this.trouble = troubles[clients.world.seed % troubles.length]!;
  }

  get confirmedCount(): number {
    return this.#jobs.filter(({ state }) => state === "committed").length;
  }

  /** The simulated nodes allow more deliveries than the default. */
  prepare(admin: Admin): Promise<unknown> {
    const changes = [{ name: "share.delivery.count.limit", operation: "set", value: "5" }] as const;
    return admin.alterConfigs([{ type: "group", name: "workers", changes }]);
  }

  start(): void {
    this.#clients.world.trace.add(`trouble: ${this.trouble}`);
    this.#clients.run("feeder", (options, process) => this.#feed(options, process));
    this.#clients.run("auditor", (options, process) => this.#audit(options, process));
    for (let index = 0; index < workerCount; index++)
      this.#clients.run(`worker${index}`, (options, process) => this.#deployAgainAndAgain(options, process));
  }

  finish(): void {
    this.#isFinishing = true;
  }

  open(): string | null {
    if (!this.#isFinishing || this.#clients.processes.has("feeder")) return "the feeder is at work";
    const id = this.#jobs.findIndex((job) => job.state === "committed" && job.doneCount + job.letterCount === 0);
    return id < 0 ? null : `job ${id} is neither done nor kept: ${JSON.stringify(this.#jobs[id])}`;
  }

  judge(): void {
    for (const [id, job] of this.#jobs.entries()) {
      const problem = this.#problemOf(job);
      if (problem !== null) this.#problems.push(`job ${id} ${problem}: ${JSON.stringify(job)}`);
    }
    if (this.#problems.length > 0) throw new InvariantBroken(this.#problems[0]!);
  }

  #problemOf({ callCount, doneCount, kind, letterCount, state }: Job): string | null {
    if (state === "aborted" && callCount > 0) return "has run although its transaction was aborted";
    // The first two crashes of each bad job may hit the same good one, which is then kept as a dead letter.
    const crashingCount = this.#jobs.filter((job) => job.kind === "crashes").length;
    if (letterCount > 0 && crashingCount < 2 && kind !== "fails" && kind !== "crashes")
      return "was set aside although it works";
    if (kind === "crashes" && callCount > 4) return "has crashed too many workers";
    if (this.trouble === "deployments" && doneCount + letterCount > 1) return "was repeated by a clean stop";
    return null;
  }

  #drawKind(): Job["kind"] {
    const { world } = this.#clients;
    const isNew = (kind: Job["kind"], countMax: number): boolean =>
      this.#jobs.filter((job) => job.kind === kind).length < countMax;
    if (this.trouble === "crashing jobs" && world.chance(0.03) && isNew("crashes", 2)) return "crashes";
    if (world.chance(0.005) && isNew("hangs", 1)) return "hangs";
    return world.chance(0.75) ? "quick" : world.pick(["slow", "fails once", "fails"] as const)!;
  }

  async #feed(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.#clients;
    process.isKillable = false;
    const producer = new Producer({ ...options, transactionalId: "feeder" });
    await producer.initTransactions();
    while (!this.#isFinishing) {
      const firstId = this.#jobs.length;
      for (let left = world.between(1, 12); left > 0; left--)
        this.#jobs.push({ kind: this.#drawKind(), state: "open", callCount: 0, doneCount: 0, letterCount: 0 });
      const jobs = this.#jobs.slice(firstId);
      const transaction = producer.beginTransaction();
      await transaction.send(jobs.map((_, at) => ({ topic, partition: world.below(3), value: `${firstId + at}` })));
      const state = world.chance(0.15) ? "aborted" : "committed";
      await (state === "aborted" ? transaction.abort() : transaction.commit());
      for (const job of jobs) job.state = state;
      await this.#clients.sleep(process, world.between(100, 1200));
    }
    await producer.close();
  }

  async #audit(options: SimClientOptions, process: ClientProcess): Promise<void> {
    process.isKillable = false;
    const consumer = new Consumer({ ...options, autoOffsetReset: "earliest" });
    await consumer.assignTopics([deadLetter]);
    while (this.open() !== null)
      for (const letter of await consumer.poll(500)) this.#jobs[Number(letter.valueText())]!.letterCount++;
    await consumer.close();
  }

  async #deployAgainAndAgain(options: SimClientOptions, process: ClientProcess): Promise<void> {
    const { world } = this.#clients;
    while (this.open() !== null) {
      const logger = world.loggerOf(process);
      const consumer = new ShareConsumer({ ...options, groupId: "workers", autoOffsetReset: "earliest", logger });
      consumer.subscribe([topic]);
      const stop = new AbortController();
      const stopIfDue = (): void => {
        if (this.#isFinishing && this.open() !== null) world.at(200, process, stopIfDue);
        else if (world.chance(0.5)) stop.abort();
        else void consumer.close();
      };
      world.at(world.between(300, 7000), process, stopIfDue);
      await consumer
        .run({
          signal: stop.signal,
          concurrency: world.pick([1, 4, 16])!,
          retry: { attempts, delays: [world.pick([10, 1500])!], deadLetter },
          eachMessage: (message, { signal }) => this.#work(message, signal, process),
        })
        .catch((error: unknown) => {
          if (!(error instanceof KafkaError) || this.trouble !== "faults")
            this.#problems.push(`a run ended by ${error}`);
        });
      await consumer.close();
    }
  }

  async #work(message: ShareMessage, signal: AbortSignal, process: ClientProcess): Promise<void> {
    const clients = this.#clients;
    const job = this.#jobs[Number(message.valueText())]!;
    // The promises of a killed process still settle within the turn.
    if (process.isAlive) job.callCount++;
    if (job.kind === "crashes" && process.isAlive) clients.kill(process);
    const msMax = job.kind === "slow" ? 1500 : 5;
    const isHanging = job.kind === "hangs" && job.callCount === 1;
    await clients.sleep(process, isHanging ? hangMs : clients.world.below(msMax));
    if (signal.aborted && this.trouble === "deployments") this.#problems.push("a clean stop has aborted a job");
    if (job.kind === "fails" || (job.kind === "fails once" && job.callCount === 1)) throw new PlannedError();
    job.doneCount++;
  }
}

export function runQueueSeed(seed: number, keepsTrace = false) {
  let queue: Queue;
  return runClusterSeed(seed, keepsTrace, {
    // Three nodes cost five times as much as one.
    nodeCount: seed % 7 === 0 ? 3 : 1,
    isDynamic: false,
    lengthMs,
    loads(clients) {
      queue = new Queue(clients);
      return [queue];
    },
    plan(parts) {
      const { world } = parts;
      const faultCount = queue.trouble === "faults" ? world.between(1, 3) : 0;
      for (let fault = 0; fault < faultCount; fault++) world.at(world.below(lengthMs), null, () => causeFault(parts));
    },
  });
}
