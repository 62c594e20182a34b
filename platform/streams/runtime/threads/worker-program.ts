// The program of a worker thread: runs a `StreamThread` of the application, and reports its state to the main thread.
import type { Logger } from "@blumfeld/core/base";
import { startingThread } from "@blumfeld/host/process";
import { StreamsError } from "../../errors.ts";
import type { Topology } from "../../topology/topology.ts";
import type { KafkaStreamsOptions } from "../options.ts";
import { fromPackedJson, toPackedJson } from "../packed-json.ts";
import type { StoreQuestion } from "../query-server.ts";
import type { StoreEvent } from "../store-listeners.ts";
import { type FromWorker, sentError, type ToWorker, type WorkerData } from "./messages.ts";
import { StreamThread } from "./stream-thread.ts";

/** How often this thread tells the main thread which tasks it has and how many records it has dropped. A new state of the thread is reported at once. */
const reportEveryMs = 100;

/** `own`: the options that the topology's module exports. They may have functions, which the main thread could not send to this one. */
export async function runWorker(topology: Topology, own: Partial<KafkaStreamsOptions>): Promise<void> {
  const parent = startingThread();
  if (parent === null) throw new StreamsError("runInWorker is only for worker threads that KafkaStreams has started");
  const { hasStoreListeners, name, options: given, processId } = parent.data as WorkerData;
  const send = (message: FromWorker): void => parent.send(message);
  const taken = new Map<string, () => void>();
  let decide: (endsApplication: boolean) => void = () => {};
  let reported = "";
  const report = () => {
    const metadata = thread.metadata();
    const dropped = thread.droppedRecords();
    const text = JSON.stringify([metadata, thread.isIdle, dropped.map(({ count }) => count)]);
    if (text !== reported) send({ type: "report", report: { metadata, isIdle: thread.isIdle, dropped } });
    reported = text;
  };
  const claims = {
    take: (task: string) =>
      new Promise<void>((resolve) => {
        taken.set(task, resolve);
        send({ type: "take", task });
      }),
    release: (task: string) => send({ type: "release", task }),
  };
  const tell = (event: StoreEvent) => {
    if (hasStoreListeners) send({ type: "store", event });
  };
  const options = { ...own, ...given, logger: sentLogger(send, {}) };
  const thread = new StreamThread(
    topology,
    options,
    { name, processId, isWorker: true, claims, tell, logger: options.logger },
    {
      onChange: report,
      onEndpoints: (endpoints) => send({ type: "endpoints", endpoints }),
      onShutdown: () => send({ type: "shutdown" }),
      onFailure: (error) => {
        send({ type: "failed", error: sentError(error) });
        return new Promise((resolve) => {
          decide = resolve;
        });
      },
    },
  );
  const answer = async (id: number, ask: () => Promise<unknown>) => {
    try {
      send({ type: "answer", id, answer: toPackedJson(await ask()), error: null });
    } catch (error) {
      send({ type: "answer", id, answer: "", error: sentError(error) });
    }
  };
  const timer = setInterval(report, reportEveryMs);
  const end = async () => {
    await thread.close();
    clearInterval(timer);
    report();
    send({ type: "closed" });
  };
  parent.onMessage((given) => {
    const message = given as ToWorker;
    if (message.type === "close") void end();
    else if (message.type === "giveUp") thread.giveUp();
    else if (message.type === "pause") thread.setPaused(message.isPaused);
    else if (message.type === "taken") taken.get(message.task)?.();
    else if (message.type === "wanted") thread.giveUpCopy(message.task);
    else if (message.type === "decided") decide(message.endsApplication);
    else if (message.type === "instanceIds") void answer(message.id, () => thread.clientInstanceIds(message.timeoutMs));
    else if (message.type === "call") void answer(message.id, () => thread[message.method]());
    else void answer(message.id, () => thread.answer(message.store, fromPackedJson(message.question) as StoreQuestion));
  });
  const error = await thread.start().then(() => null, sentError);
  send({ type: "started", error });
}

/** A logger whose lines the main thread writes. */
function sentLogger(send: (message: FromWorker) => void, common: object): Logger {
  const plain = (_name: string, value: unknown) => (typeof value === "bigint" ? String(value) : value);
  const line = (level: "debug" | "info" | "warn" | "error") => (fields: object, message: string) =>
    send({ type: "log", level, fields: JSON.parse(JSON.stringify({ ...common, ...fields }, plain)), message });
  return {
    debug: line("debug"),
    info: line("info"),
    warn: line("warn"),
    error: line("error"),
    child: (fields) => sentLogger(send, { ...common, ...fields }),
  };
}
