// A thread of an application: a member of the group, and the loop that runs its tasks.

import { fitFailedRecords, KafkaError, retainFailedRecords, type StreamsStatus } from "@blumfeld/client";
import { type Clock, type Logger, settledOrAborted, sleep, unlessAborted } from "@blumfeld/core/base";
import { keepMarking } from "@blumfeld/core/freshness";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import { StreamsError, TopologyError } from "../../errors.ts";
import type { StateStore } from "../../stores/api.ts";
import { openedStore } from "../../stores/custom-store.ts";
import type { DroppedRecords } from "../../task/dropped-records.ts";
import { missingSchemaOf } from "../../task/fetching-serdes.ts";
import type { Topology } from "../../topology/topology.ts";
import { instanceIdsOf, type NamedId } from "../client-instance-ids.ts";
import type { InputVersionOf, ThreadEvidence } from "../evidence.ts";
import { inputTopics } from "../group-topology.ts";
import { droppedTotal, metricsOf, type StreamsMetric, ThreadMeter } from "../metrics.ts";
import type { KafkaStreamsOptions } from "../options.ts";
import { OutageWaits } from "../outage-waits.ts";
import { brokerOutageOf, DamagedFiles, isCuredByRestart } from "../passing-errors.ts";
import type { StoreAnswer, StoreQuestion } from "../query-server.ts";
import { type RunningTask, taskName } from "../running-task.ts";
import { storeMetrics } from "../store-metrics.ts";
import { readStore } from "../store-reads.ts";
import {
  type ApplicationThread,
  javaStates,
  type StorePosition,
  type StreamsState,
  type ThreadListener,
  type ThreadMetadata,
} from "./application-thread.ts";
import { CommitTimes } from "./commit-times.ts";
import { configureGroup } from "./thread-group.ts";
import { type ThreadParts, type ThreadPlace, threadParts } from "./thread-parts.ts";
import { ThreadProofs } from "./thread-proofs.ts";

/** How long a fetch waits for records. Meanwhile the thread runs no timers and starts no new tasks, so these are delayed by up to this time. */
const pollMs = 100;
/** How long a fetch waits for records while asynchronous functions are in flight, because their results must be passed on soon. */
const waitingPollMs = 5;
const retryMs = 500;
/** A thread with standby tasks looks after them this often. */
const copiesRestMs = 1000;
const woken = Symbol("woken");
/** If processing has held the event loop for this long, the thread waits up to `heartbeatWaitMsMax` for a heartbeat that is due. */
const slowTurnMs = 200;
const heartbeatWaitMsMax = 1000;
/** How often a thread without tasks asks whether the group is still dividing them. */
const settledEveryMs = 250;

export class StreamThread implements ApplicationThread {
  readonly name: string;
  readonly #parts: ThreadParts;
  readonly #listener: ThreadListener;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #stop = new AbortController();
  /** Aborts when the time for closing is over. */
  readonly #givenUp = new AbortController();
  /** When a thread without tasks next asks whether the group has settled. Infinity while it is asking. */
  #nextSettledMs = 0;
  readonly #meter: ThreadMeter;
  readonly #damagedFiles = new DamagedFiles();
  #state: StreamsState = "created";
  #proofs: ThreadProofs | null = null;
  #isPaused = false;
  #rest = new AbortController();
  readonly #commitTimes: CommitTimes;
  /** Resolves when the thread has stopped and everything is closed. Null before the start. */
  #running: Promise<void> | null = null;
  /** The time since when errors have kept the tasks from committing anything. Null: the last commit succeeded. */
  #failingSinceMs: number | null = null;
  #outage: OutageWaits | null = null;
  /** Whether the tasks have begun again because of a refused timestamp, and have committed nothing since. */
  #hasRetriedTimes = false;
  #failure: unknown = null;
  /** After a failure: whether the thread has to ask all members of the group to stop. */
  #endsApplication: boolean | Promise<boolean> = false;

  constructor(topology: Topology, options: KafkaStreamsOptions, place: ThreadPlace, listener: ThreadListener) {
    this.name = place.name;
    this.#parts = threadParts(topology, options, place);
    this.#listener = listener;
    this.#clock = options.ports?.clock ?? systemClock;
    this.#logger = place.logger;
    // Records that wait for a missing topic would hold up `close` for a minute, and could not be committed anyway.
    this.#parts.missingTopics.onStuck = () => {
      if (this.#stop.signal.aborted) this.#parts.commits.abandon();
    };
    this.#commitTimes = new CommitTimes(this.#clock, options.earlyCommitMs);
    this.#meter = new ThreadMeter(this.#clock);
    this.#stop.signal.addEventListener("abort", () => this.#rest.abort(woken));
  }

  get state(): StreamsState {
    return this.#state;
  }

  get isIdle(): boolean {
    const { active, standby } = this.#parts.group.tasks;
    return active.length + standby.length === 0 && !this.#parts.tasks.hasNewAssignment;
  }

  metadata(): ThreadMetadata {
    const { group, running } = this.#parts;
    return {
      threadName: this.name,
      threadState: this.#state,
      activeTasks: running.tasks.map(({ inputs, name }) => ({ taskId: name, topicPartitions: inputs })),
      standbyTasks: [...group.tasks.standby].map((id) => ({ taskId: taskName(id), topicPartitions: [] })),
    };
  }

  async start(): Promise<void> {
    const { signal } = this.#stop;
    this.#setState("rebalancing");
    const joined = this.#join(signal);
    this.#running = joined.then(
      () => this.#run(),
      (error) => {
        if (!signal.aborted) this.#fail(error);
        return this.#end();
      },
    );
    try {
      await joined;
    } catch (error) {
      await this.#running;
      throw error;
    }
  }

  /**
   * The stores with this name, one for each task of this instance, and those of global tables. Read only: what you write is lost or breaks the state.
   * `includesStandby`: also the copies that this instance keeps of other instances' stores. They may be a little behind.
   */
  stores(name: string, { includesStandby = false }: { readonly includesStandby?: boolean } = {}): StateStore[] {
    const { globalTables, running, standbys } = this.#parts;
    const tasks = includesStandby ? [...running.tasks, ...standbys.tasks] : running.tasks;
    const own = tasks.flatMap(({ task }) => task.stores.get(name) ?? []);
    const shared = globalTables.stores.get(name);
    return (shared === undefined ? own : [...own, shared]).map(openedStore);
  }

  async answer(store: string, question: StoreQuestion): Promise<StoreAnswer> {
    const { includesStandby = false, partition } = question;
    const { globalTables, running, standbys } = this.#parts;
    const tasks = includesStandby ? [...running.tasks, ...standbys.tasks] : running.tasks;
    const found =
      globalTables.stores.get(store) ??
      tasks.find(({ id, task }) => id.partition === partition && task.stores.has(store))?.task.stores.get(store);
    return found === undefined ? null : { result: readStore(openedStore(found), question) };
  }

  clientInstanceIds(timeoutMs: number): Promise<NamedId[]> {
    const { commits, consumer, parts, restoreConsumer } = this.#parts;
    const topic = parts.list.flatMap(inputTopics)[0] ?? "";
    const clients = [
      ["consumer", `${this.name}-consumer`, consumer],
      ["consumer", `${this.name}-restore-consumer`, restoreConsumer],
      ["producer", `${this.name}-producer`, commits.producer],
    ] as const;
    return instanceIdsOf(clients, topic, timeoutMs);
  }

  setPaused(isPaused: boolean): void {
    if (isPaused !== this.#isPaused) this.#rest.abort(woken);
    this.#isPaused = isPaused;
  }

  async metrics(): Promise<StreamsMetric[]> {
    const { running } = this.#parts;
    const { closedCount, startedCount } = running;
    const own = this.#meter.list(this.name, {
      "task-created-total": startedCount,
      "task-closed-total": closedCount,
      state: javaStates[this.#state],
    });
    const tasks = running.tasks.flatMap(({ name, task }) =>
      metricsOf("stream-task-metrics", { "thread-id": this.name, "task-id": name }, [
        ["process-total", task.processedCount],
        ["dropped-records-total", droppedTotal(task.droppedRecords())],
        ["active-buffer-count", task.waitingTotal],
      ]),
    );
    const stores = [...running.tasks, ...this.#parts.standbys.tasks].flatMap((task) => storeMetrics(task, this.name));
    return [...own, ...tasks, ...stores];
  }

  async evidence(versionOf?: InputVersionOf): Promise<ThreadEvidence | null> {
    if (this.#running === null || this.#stop.signal.aborted) return null;
    this.#proofs ??= this.#startProofs(versionOf);
    return this.#proofs.report();
  }

  #startProofs(versionOf: InputVersionOf | undefined): ThreadProofs {
    const { signal } = this.#stop;
    const proofs = new ThreadProofs(this.#parts, this, this.#clock);
    const takeMark = async (): Promise<void> => {
      // Transaction markers do not end a rest, but the offsets behind them have to be committed.
      if (await proofs.takeMark(signal, versionOf)) this.#rest.abort(woken);
    };
    void keepMarking({ clock: this.#clock, timers: systemTimers, signal }, takeMark, (error) => proofs.onError(error));
    return proofs;
  }

  async storePositions(): Promise<StorePosition[]> {
    const { running, standbys } = this.#parts;
    const positionsOf = ({ loggedStores }: RunningTask, isRunning: boolean) =>
      loggedStores.map(({ partition, store, topic }) => ({
        store: store.name,
        changelog: { topic, partition },
        offset: isRunning ? null : (store.changelogOffset() ?? 0),
      }));
    return [
      ...running.tasks.flatMap((task) => positionsOf(task, true)),
      ...standbys.tasks.flatMap((task) => positionsOf(task, false)),
    ];
  }

  /**
   * Closes this thread's standby copy of a task as soon as the copy is not needed here. Called when another thread of the application waits for the task's
   * files.
   */
  giveUpCopy(task: string): void {
    this.#parts.standbys.giveUp(task);
  }

  droppedRecords(): DroppedRecords[] {
    const { globalTables, running, unwritten } = this.#parts;
    return [...globalTables.droppedRecords(), ...running.droppedRecords(), ...unwritten.list()];
  }

  async close(): Promise<void> {
    if (this.#state !== "error" && this.#state !== "closed") this.#setState("stopping");
    this.#stop.abort(new StreamsError("the application was closed"));
    this.#parts.group.finish?.();
    if (this.#parts.missingTopics.isStuck) this.#parts.commits.abandon();
    this.#running ??= this.#end();
    await this.#running;
    if (this.#state === "stopping") this.#setState("closed");
  }

  giveUp(): void {
    this.#givenUp.abort();
    this.#parts.commits.abandon();
  }

  /** Gets what the thread needs from the brokers before it joins the group. Waits for them if they are unavailable. */
  async #prepare(signal: AbortSignal): Promise<void> {
    const { admin, commits, globalTables, group, missingTopics, outputTopics, parts, streams } = this.#parts;
    for (;;) {
      try {
        void missingTopics.look([...this.#sourceTopics(), ...globalTables.topics]);
        await globalTables.fill(signal);
        await parts.update(signal);
        await this.#retainLeftOutRecords(signal);
        await unlessAborted(this.#parts.declareTables(), signal);
        void missingTopics.look(outputTopics);
        await commits.ready(signal);
        await configureGroup(group, streams, { admin, logger: this.#logger, signal });
        this.#outage = null;
        return;
      } catch (error) {
        if (!this.#waitsAfter(brokerOutageOf(error))) throw error;
        await sleep(systemTimers, this.#outage!.leftMs, signal);
        signal.throwIfAborted();
      }
    }
  }

  async #join(signal: AbortSignal): Promise<void> {
    const { commits, group, tasks } = this.#parts;
    await this.#prepare(signal);
    signal.throwIfAborted();
    // While no broker answers, the attempt to join the group does not end by itself. So `close` must end it.
    const leave = () => void group.close();
    signal.addEventListener("abort", leave, { once: true });
    try {
      await group.start({
        onTasks: (assigned) => {
          this.#rest.abort(woken);
          return tasks.assign(assigned);
        },
        onEndpoints: (endpoints) => this.#listener.onEndpoints(endpoints),
        onStatus: (status) => this.#onStatus(status),
        onError: (error) => {
          commits.abandon();
          this.#fail(error);
        },
      });
    } catch (error) {
      signal.throwIfAborted();
      throw /Topology updates are not supported/.test(String(error)) ? otherTopologyError(error) : error;
    } finally {
      signal.removeEventListener("abort", leave);
    }
    signal.throwIfAborted();
  }

  async #run(): Promise<void> {
    try {
      // The loop may be waiting for a broker or for a function of the program. Its error no longer counts then.
      await settledOrAborted(this.#loop(), this.#givenUp.signal);
    } catch (error) {
      this.#fail(error);
    }
    await this.#end();
  }

  async #loop(): Promise<void> {
    const { signal } = this.#stop;
    const { commits, globalTables, options, processedRecords, retention, running, tasks } = this.#parts;
    const { repartitionPurgeIntervalMs } = options;
    const meter = this.#meter;
    this.#commitTimes.start(commits.intervalMs);
    let nextPurgeMs = this.#clock.monotonicMs() + repartitionPurgeIntervalMs;
    let hasMore = false;
    while (!signal.aborted) {
      try {
        await this.#updateTasks();
        await commits.ready(signal);
        if (await globalTables.isTooOld(retention)) await this.#refillGlobalTables();
        if (await globalTables.update(signal)) hasMore = true;
        if (this.#isPaused) await this.#restWhilePaused();
        else hasMore = await this.#processTurn(hasMore);
        await commits.output.room();
        this.#givenUp.signal.throwIfAborted();
        if (!this.#commitTimes.isDue(running)) continue;
        // The thread no longer counts as failing if it has committed something, or if no records are left to process.
        const commitMs = meter.now();
        const hasCommitted = await running.commit();
        this.#proofs?.onCommitted();
        if (hasCommitted) meter.committed(commitMs);
        this.#hasRetriedTimes &&= !hasCommitted;
        if (hasCommitted || (this.#state === "running" && running.isCaughtUp)) {
          this.#failingSinceMs = null;
          this.#outage = null;
        }
        this.#commitTimes.onCommitted(meter.now() - commitMs);
        const now = this.#clock.monotonicMs();
        if (now < nextPurgeMs) continue;
        processedRecords.delete();
        nextPurgeMs = now + repartitionPurgeIntervalMs;
      } catch (error) {
        if (this.#givenUp.signal.aborted || (signal.aborted && running.isWhole)) break;
        if (!this.#mayTryAgain(error)) throw error;
        await this.#beginAgain(error);
        hasMore = false;
      }
    }
    // If the membership was lost, other instances may have the tasks, so nothing is committed.
    if (this.#failure === null && !tasks.isLost && !this.#givenUp.signal.aborted) await this.#commitLast();
  }

  /** Fetches records, and processes them for a short while. `hasMore`, and the result: whether more are ready. */
  async #processTurn(hasMore: boolean): Promise<boolean> {
    const { signal } = this.#stop;
    const { consumer, group, inputs, lostInput, running } = this.#parts;
    const meter = this.#meter;
    const waitMs = hasMore ? 0 : running.isWaiting || inputs.isPreparing ? waitingPollMs : this.#restMs();
    const polledMs = meter.now();
    const fetched = await consumer.poll(waitMs, { signal: this.#restSignal(waitMs) }).catch(async (error: unknown) => {
      if (error !== woken) await lostInput.skip(error, signal);
      return [];
    });
    meter.polled(polledMs, fetched.length);
    inputs.deliver(fetched);
    const processMs = meter.now();
    const before = running.processedCount;
    const isReady = running.process();
    this.#commitTimes.hasUncommitted ||= running.processedCount > before;
    meter.processed(processMs, running.processedCount - before);
    if (meter.now() - processMs < slowTurnMs) return isReady || (running.isHeld && running.oneEnded(waitingPollMs));
    // A heartbeat needs several rounds of the event loop, and each further turn would delay one of them.
    if (group.lease.isValid) await sleep(systemTimers, 1, signal);
    else await settledOrAborted(group.lease.renewed(), AbortSignal.timeout(heartbeatWaitMsMax));
    return isReady;
  }

  #restWhilePaused(): Promise<void> {
    const waitMs = this.#restMs();
    return sleep(systemTimers, waitMs, this.#restSignal(waitMs));
  }

  /** A long wait also ends when the thread gets other tasks, or is paused or resumed. */
  #restSignal(waitMs: number): AbortSignal {
    if (waitMs <= pollMs || this.#stop.signal.aborted) return this.#stop.signal;
    if (this.#rest.signal.aborted) this.#rest = new AbortController();
    return this.#rest.signal;
  }

  /** How long the thread may wait for records: longer than `pollMs` only if nothing else can become due meanwhile. */
  #restMs(): number {
    const { group, options, running, tasks } = this.#parts;
    if (options.idleSleepMsMax <= pollMs) return options.idleSleepMsMax;
    if (this.#state !== "running" || tasks.hasNewAssignment) return pollMs;
    const hasCopies = group.tasks.standby.length + group.tasks.warmup.length > 0;
    const longestMs = hasCopies ? Math.min(options.idleSleepMsMax, copiesRestMs) : options.idleSleepMsMax;
    const untilTimerMs = this.#isPaused ? Number.POSITIVE_INFINITY : running.restsUntilMs - this.#clock.wallMs();
    return this.#commitTimes.limit(Math.min(longestMs, untilTimerMs), pollMs);
  }

  /** Reads the global tables again. The tasks use their stores, so they are committed, and opened again afterwards. */
  async #refillGlobalTables(): Promise<void> {
    const { globalTables, running, standbys, tasks } = this.#parts;
    this.#setState("rebalancing");
    if (!tasks.isLost) await running.commit();
    await tasks.beginAgain();
    await standbys.closeCopies();
    await globalTables.fill(this.#stop.signal);
  }

  /** Repartition topics do not count as sources here: they never expire, because the application empties them. */
  async #retainLeftOutRecords(signal: AbortSignal): Promise<void> {
    const { admin, parts, streams } = this.#parts;
    const internal = parts.list.flatMap(({ group }) => group.repartitionSources ?? []).map(({ name }) => name);
    const sources = this.#sourceTopics().filter((name) => !internal.includes(name));
    const failed = { sources, logger: this.#logger, signal };
    for (const name of [streams.deadLetterTopic, streams.droppedRecordsTopic]) {
      if (name === undefined) continue;
      const topic = await fitFailedRecords(admin, { ...failed, topic: { name } });
      await retainFailedRecords(admin, { ...failed, topic });
    }
  }

  #sourceTopics(): string[] {
    return this.#parts.parts.list.flatMap(({ sources }) => [...sources.keys()]);
  }

  /**
   * Commits for the last time. If the group refuses this commit, or no broker answers, the tasks begin again from their previous commit, in whichever thread
   * gets them.
   */
  async #commitLast(): Promise<void> {
    const { commits, running } = this.#parts;
    try {
      await running.commit();
    } catch (error) {
      if (!isCuredByRestart(error)) throw error;
      this.#logger.warn(
        { error: String(error) },
        "the last records are processed again, because their commit has failed",
      );
      await commits.rollBack();
    }
  }

  async #updateTasks(): Promise<void> {
    const { group, tasks } = this.#parts;
    if (tasks.hasNewAssignment) this.#setState("rebalancing");
    const isComplete = await tasks.update();
    this.#proofs?.onTasks();
    if (!isComplete || tasks.hasNewAssignment || this.#state === "running") return;
    if (!this.isIdle) return this.#setState("running");
    if (this.#clock.monotonicMs() < this.#nextSettledMs) return;
    this.#nextSettledMs = Number.POSITIVE_INFINITY;
    // If the coordinator does not answer, the thread is not ready, and asks again.
    const asked = group.isSettled().catch(() => false);
    void asked.then((isSettled) => {
      this.#nextSettledMs = this.#clock.monotonicMs() + settledEveryMs;
      if (isSettled && this.isIdle) this.#setState("running");
    });
  }

  #mayTryAgain(error: unknown): boolean {
    if (!this.#parts.globalTables.isWhole) return false;
    const { options, streams } = this.#parts;
    const outage = brokerOutageOf(error);
    const hasLimit = streams.taskTimeoutMs !== undefined || options.outageMsMax < Infinity;
    if (outage !== null && !hasLimit) return this.#waitsAfter(outage);
    // The clock may have stepped back while results were on their way. The next attempt then gives them other times.
    if (error instanceof KafkaError && error.code === "INVALID_TIMESTAMP" && !this.#hasRetriedTimes) {
      this.#hasRetriedTimes = true;
      return true;
    }
    if (!(isCuredByRestart(error) || this.#damagedFiles.isNew(error))) return this.#waitsAfter(error);
    const now = this.#clock.monotonicMs();
    this.#failingSinceMs ??= now;
    return now - this.#failingSinceMs < options.taskTimeoutMs;
  }

  #waitsAfter(error: unknown): boolean {
    const { outageMsMax } = this.#parts.options;
    this.#outage ??= new OutageWaits({ clock: this.#clock, logger: this.#logger, outageMsMax });
    // The time of an outage does not count towards `taskTimeoutMs`.
    this.#failingSinceMs = null;
    return this.#outage.waitsAfter(error);
  }

  /** Called after an error that may go away by itself. All tasks begin again from their last commit. */
  async #beginAgain(error: unknown): Promise<void> {
    this.#logger.warn(
      { error: String(error) },
      "the tasks of the streams application begin again from their last commit",
    );
    await this.#parts.tasks.beginAgain();
    const { signal } = this.#stop;
    const missing = missingSchemaOf(error);
    if (missing !== null) {
      try {
        await settledOrAborted(missing.fetched, signal);
        return;
      } catch (failure) {
        if (!this.#waitsAfter(failure)) throw failure;
      }
    }
    await sleep(systemTimers, Math.max(retryMs, this.#outage?.leftMs ?? 0), signal);
  }

  #onStatus(status: readonly StreamsStatus[]): void {
    for (const { detail, status: name } of status) {
      if (name === "shutdown-application") this.#listener.onShutdown();
      else if (name === "incorrectly-partitioned-topics") void this.#refusePartitions(detail);
      else {
        this.#logger.warn({ status: name, detail }, "the streams group has no tasks to give yet");
        if (name === "missing-source-topics") this.#onMissingSources(detail);
      }
    }
  }

  #onMissingSources(detail: string): void {
    if (this.isIdle) this.#setState("rebalancing");
    this.#parts.tasks.onMissingTopic();
    const error = this.#parts.missingTopics.onMissingSources(this.#sourceTopics(), detail);
    if (error !== null) this.#fail(error);
  }

  /** Ends the application because joined topics have different numbers of partitions: records with equal keys would not meet in the joins. */
  async #refusePartitions(detail: string): Promise<void> {
    const counts = await this.#parts.tasks.unequalTopics(this.#stop.signal).catch(() => "");
    this.#fail(new TopologyError(counts === "" ? detail : counts));
  }

  #fail(error: unknown): void {
    if (this.#failure !== null) return;
    if (this.#parts.missingTopics.isStuck) this.#parts.commits.abandon();
    this.#failure = error;
    this.#logger.error({ error: String(error), thread: this.name }, "a thread of the streams application has stopped");
    this.#setState("error");
    this.#endsApplication = this.#listener.onFailure(error);
    this.#stop.abort();
  }

  async #end(): Promise<void> {
    const { closing, commits, group, tasks } = this.#parts;
    const inTime = (work: Promise<void>) => settledOrAborted(work, this.#givenUp.signal);
    if (this.#failure !== null) await inTime(commits.rollBack()).catch(() => {});
    if (await this.#endsApplication) await inTime(group.shutdownApplication()).catch((error) => this.#warn(error));
    // Without time, the clients are closed at once, which also ends what the tasks still wait for.
    const closed = tasks.close().catch((error) => this.#fail(error));
    await inTime(closed);
    // The tasks are committed and closed by now. Closing the other parts also ends this thread's membership in the group, so that other members get the tasks.
    const closings = [closed];
    for (const part of closing) {
      closings.push((async () => part.close())().catch((error) => this.#fail(error)));
      await inTime(closings.at(-1)!);
    }
    await Promise.all(closings);
    this.#parts.directory.close();
  }

  #setState(state: StreamsState): void {
    if (this.#state === state) return;
    // An assignment may still be in progress while the application is being closed. It must no longer change the application's state to "rebalancing" or
    // "running".
    if (this.#stop.signal.aborted && (state === "rebalancing" || state === "running")) return;
    if (state === "running") this.#parts.missingTopics.onSourcesFound();
    this.#state = state;
    this.#listener.onChange();
  }

  #warn(error: unknown): void {
    this.#logger.warn({ error: String(error) }, "the other instances of the application could not be asked to stop");
  }
}

function otherTopologyError(cause: unknown): TopologyError {
  return new TopologyError(
    "the application's group runs with another topology, or with other settings of its own topics (topicSettings, replicationFactor, logging): stop all old instances before you start the changed program. Apache Kafka's brokers refuse it even then: use groupProtocol \"classic\" there, or another applicationId",
    { cause },
  );
}
