// Runs a thread of a streams application in a worker thread of Node.js. The code in this file runs in the main thread. The worker loads the module with the
// topology itself, because functions cannot be passed to another thread.
import type { Logger } from "@blumfeld/core/base";
import { ModuleThread } from "@blumfeld/host/process";
import { StreamsError } from "../../errors.ts";
import type { DroppedRecords } from "../../task/dropped-records.ts";
import type { NamedId } from "../client-instance-ids.ts";
import type { ThreadEvidence } from "../evidence.ts";
import type { StreamsMetric } from "../metrics.ts";
import type { KafkaStreamsOptions } from "../options.ts";
import { fromPackedJson, toPackedJson } from "../packed-json.ts";
import type { StoreAnswer, StoreQuestion } from "../query-server.ts";
import type { StoreListeners } from "../store-listeners.ts";
import {
  type ApplicationThread,
  giveUpMsMax,
  type StorePosition,
  type StreamsState,
  type ThreadListener,
  type ThreadMetadata,
} from "./application-thread.ts";
import { type FromWorker, receivedError, type ThreadReport, type ToWorker, type WorkerData } from "./messages.ts";
import type { AllClaims } from "./task-claims.ts";

/**
 * The program of the worker. It imports the user's module, and calls `runInWorker` of the topology that the module exports. So the worker uses the same copy of
 * this package as the module, however the program was compiled or bundled.
 */
const program = `({ module }) =>
  import(module).then((imported) => {
    const loaded = imported.default?.topology === undefined ? imported : imported.default;
    const { default: other, options, topology = other } = loaded;
    return topology.runInWorker(options ?? {});
  })`;

export interface WorkerPlace {
  readonly name: string;
  readonly processId: string;
  readonly module: URL;
  readonly claims: AllClaims;
  readonly logger: Logger;
  readonly storeListeners: StoreListeners;
}

interface Question {
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: unknown) => void;
}

export class WorkerThread implements ApplicationThread {
  readonly name: string;
  readonly #options: KafkaStreamsOptions;
  readonly #place: WorkerPlace;
  readonly #listener: ThreadListener;
  readonly #questions = new Map<number, Question>();
  #questionCount = 0;
  #worker: ModuleThread | null = null;
  #report: ThreadReport;
  #onStarted: (error: Error | null) => void = () => {};
  #onEnded: () => void = () => {};
  /** Resolves when the worker has ended. */
  readonly #ended = new Promise<void>((resolve) => {
    this.#onEnded = resolve;
  });
  #isPaused = false;
  #hasFailed = false;
  #isClosing = false;

  /** `options`: the application's options, without those that cannot be copied to another thread. */
  constructor(options: KafkaStreamsOptions, place: WorkerPlace, listener: ThreadListener) {
    this.name = place.name;
    this.#options = options;
    this.#place = place;
    this.#listener = listener;
    const metadata = { threadName: place.name, threadState: "created", activeTasks: [], standbyTasks: [] } as const;
    this.#report = { metadata, isIdle: true, dropped: [] };
  }

  get state(): StreamsState {
    return this.#report.metadata.threadState;
  }

  get isIdle(): boolean {
    return this.#report.isIdle;
  }

  metadata(): ThreadMetadata {
    return this.#report.metadata;
  }

  droppedRecords(): DroppedRecords[] {
    // A Buffer arrives from another thread as a plain Uint8Array.
    const bufferOf = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes);
    return this.#report.dropped.map(({ sample, ...counted }) => ({
      ...counted,
      sample: sample && { ...sample, key: bufferOf(sample.key), value: bufferOf(sample.value) },
    }));
  }

  async start(): Promise<void> {
    if (this.#isClosing) throw new StreamsError("the application was closed");
    const { module, name, processId, storeListeners } = this.#place;
    const hasStoreListeners = !storeListeners.isEmpty;
    const workerData: WorkerData = { module: module.href, name, processId, options: this.#options, hasStoreListeners };
    const started = new Promise<Error | null>((resolve) => {
      this.#onStarted = resolve;
    });
    this.#worker = new ModuleThread({
      name,
      program,
      data: workerData,
      onMessage: (message) => this.#onMessage(message as FromWorker),
      onError: (error) => this.#onCrash(error),
      onExit: (code) => this.#onExit(code),
    });
    if (this.#isPaused) this.setPaused(true);
    const error = await started;
    if (error !== null) throw error;
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#send({ type: "pause", isPaused });
  }

  answer(store: string, question: StoreQuestion): Promise<StoreAnswer> {
    return this.#ask((id) => ({ type: "question", id, store, question: toPackedJson(question) }));
  }

  async metrics(): Promise<readonly StreamsMetric[]> {
    return (await this.#ask<StreamsMetric[]>((id) => ({ type: "call", id, method: "metrics" }))) ?? [];
  }

  evidence(): Promise<ThreadEvidence | null> {
    return this.#ask((id) => ({ type: "call", id, method: "evidence" }));
  }

  async storePositions(): Promise<readonly StorePosition[]> {
    return (await this.#ask<StorePosition[]>((id) => ({ type: "call", id, method: "storePositions" }))) ?? [];
  }

  async clientInstanceIds(timeoutMs: number): Promise<readonly NamedId[]> {
    return (await this.#ask<NamedId[]>((id) => ({ type: "instanceIds", id, timeoutMs }))) ?? [];
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    if (this.#worker === null) this.#setState("closed");
    else {
      this.#send({ type: "close" });
      await this.#ended;
    }
  }

  giveUp(): void {
    this.#send({ type: "giveUp" });
    // A function of the program may keep the worker from reading the message.
    const timer = setTimeout(() => void this.#worker?.end(), giveUpMsMax);
    void this.#ended.then(() => clearTimeout(timer));
  }

  /** Resolves with the worker's answer, or with null if the worker has ended. */
  #ask<Answer>(messageOf: (id: number) => ToWorker): Promise<Answer | null> {
    if (this.#worker === null) return Promise.resolve(null);
    const id = this.#questionCount++;
    return new Promise((resolve, reject) => {
      this.#questions.set(id, { resolve: resolve as Question["resolve"], reject });
      this.#send(messageOf(id));
    });
  }

  #send(message: ToWorker): void {
    this.#worker?.send(message);
  }

  #onMessage(message: FromWorker): void {
    const { claims, logger } = this.#place;
    switch (message.type) {
      case "started":
        return this.#onStarted(message.error && receivedError(message.error));
      case "report":
        this.#report = message.report;
        return this.#listener.onChange();
      case "endpoints":
        return this.#listener.onEndpoints(message.endpoints);
      case "shutdown":
        return this.#listener.onShutdown();
      case "store":
        return this.#place.storeListeners.tell(message.event);
      case "failed":
        return void this.#onFailure(receivedError(message.error));
      case "take": {
        const { task } = message;
        const tell = (type: "taken" | "wanted") => () => this.#send({ type, task });
        return claims.take({ thread: this.name, task, onTaken: tell("taken"), onWanted: tell("wanted") });
      }
      case "release":
        return claims.release(this.name, message.task);
      case "log":
        return logger[message.level](message.fields, message.message);
      case "answer": {
        const { answer, error, id } = message;
        const question = this.#questions.get(id);
        this.#questions.delete(id);
        if (error === null) question?.resolve(fromPackedJson(answer));
        else question?.reject(receivedError(error));
        return;
      }
      case "closed":
        // Ends the worker explicitly, because the program's module may have timers or connections that would keep it alive.
        return void this.#worker!.end();
    }
  }

  async #onFailure(error: Error): Promise<void> {
    this.#hasFailed = true;
    const endsApplication = await this.#listener.onFailure(error);
    this.#send({ type: "decided", endsApplication });
  }

  /** An error outside the thread's own code: the module cannot be loaded, or the worker has run out of memory. */
  #onCrash(error: Error): void {
    this.#setState("error");
    this.#onStarted(error);
    if (!this.#hasFailed) void this.#onFailure(error);
  }

  #onExit(code: number): void {
    if (!this.#isClosing && !this.#hasFailed)
      this.#onCrash(new StreamsError(`the thread ${this.name} has ended with code ${code}`));
    this.#worker = null;
    this.#onStarted(new StreamsError("the application was closed"));
    for (const { resolve } of this.#questions.values()) resolve(null);
    this.#questions.clear();
    this.#place.claims.releaseAll(this.name);
    if (this.state !== "error") this.#setState("closed");
    this.#onEnded();
  }

  #setState(threadState: StreamsState): void {
    this.#report = { ...this.#report, metadata: { ...this.#report.metadata, threadState } };
    this.#listener.onChange();
  }
}
