// What the application's main thread and a worker thread tell each other. Messages are copied, so they have no functions.
import type { StreamsEndpoint } from "@blumfeld/client";
import { StreamsError, TopologyError } from "../../errors.ts";
import type { DroppedRecords } from "../../task/dropped-records.ts";
import type { KafkaStreamsOptions } from "../options.ts";
import type { StoreEvent } from "../store-listeners.ts";
import type { ThreadMetadata } from "./application-thread.ts";

/** What a worker thread gets when it is created. */
export interface WorkerData {
  /** The address of the module that exports the topology. */
  readonly module: string;
  readonly name: string;
  readonly processId: string;
  readonly options: KafkaStreamsOptions;
  /**
   * Whether the program has registered a listener such as a `StateRestoreListener`. Listeners run in the main thread, so the worker thread then sends it their
   * events.
   */
  readonly hasStoreListeners: boolean;
}

export interface ThreadReport {
  readonly metadata: ThreadMetadata;
  readonly isIdle: boolean;
  readonly dropped: readonly DroppedRecords[];
}

export type ToWorker =
  | { readonly type: "close" }
  /** The time for closing is over. */
  | { readonly type: "giveUp" }
  | { readonly type: "pause"; readonly isPaused: boolean }
  /** The thread may use the task's files now. */
  | { readonly type: "taken"; readonly task: string }
  /** Another thread waits for the task's files. */
  | { readonly type: "wanted"; readonly task: string }
  /** The main thread's answer to the message "failed": whether the thread has to ask all members of the group to stop. */
  | { readonly type: "decided"; readonly endsApplication: boolean }
  /** Asks the thread to call its method of this name, and to send back what the method returns. */
  | { readonly type: "call"; readonly id: number; readonly method: "evidence" | "metrics" | "storePositions" }
  | { readonly type: "instanceIds"; readonly id: number; readonly timeoutMs: number }
  /** `question` is a text from `toPackedJson`: JSON that can also contain bytes and bigints. */
  | { readonly type: "question"; readonly id: number; readonly store: string; readonly question: string };

export type FromWorker =
  | { readonly type: "started"; readonly error: SentError | null }
  | { readonly type: "closed" }
  | { readonly type: "report"; readonly report: ThreadReport }
  | { readonly type: "endpoints"; readonly endpoints: readonly StreamsEndpoint[] }
  | { readonly type: "shutdown" }
  | { readonly type: "store"; readonly event: StoreEvent }
  | { readonly type: "failed"; readonly error: SentError }
  | { readonly type: "take" | "release"; readonly task: string }
  | {
      readonly type: "log";
      readonly level: "debug" | "info" | "warn" | "error";
      readonly fields: object;
      readonly message: string;
    }
  /** `answer` is a text from `toPackedJson`: JSON that can also contain bytes and bigints. */
  | { readonly type: "answer"; readonly id: number; readonly answer: string; readonly error: SentError | null };

/** An error as text, because copies of errors lose their classes. */
export interface SentError {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  readonly cause: SentError | null;
}

export function sentError(error: unknown): SentError {
  if (!(error instanceof Error)) return { name: "Error", message: String(error), stack: "", cause: null };
  const { cause, message, name, stack = "" } = error;
  return { name, message, stack, cause: cause === undefined ? null : sentError(cause) };
}

export function receivedError({ cause, message, name, stack }: SentError): Error {
  const options = cause === null ? {} : { cause: receivedError(cause) };
  const Known = { StreamsError, TopologyError, TypeError, RangeError }[name];
  const error = Known === undefined ? new Error(message, options) : new Known(message, options);
  if (Known === undefined) Object.defineProperty(error, "name", { value: name });
  error.stack = stack;
  return error;
}
