// Settings for failed messages: how often and after which delays they are retried, and where they go after the last attempt.

import { nearestName } from "@blumfeld/core/model/settings";
import { clientError } from "../base/errors.ts";
import { checkedNumber } from "../connection/options.ts";

/**
 * How often and when a failed message is retried, and where it goes after the last attempt. Share groups have only these settings, since they need no retry
 * topics.
 */
export interface ShareRetryOptions {
  /** How often the handler is called for one message. Default: one more than the number of `delays`. */
  readonly attempts?: number;
  /**
   * How many milliseconds to wait before the handler's second call for a message, its third call and so on; the last value is used for all later calls. Default
   * 1,000, 10,000, 60,000.
   */
  readonly delays?: readonly number[];
  /**
   * The topic for messages that failed for good. It is created if it does not exist. If you leave this option out, `onError` decides what happens to such
   * messages.
   */
  readonly deadLetter?: string;
  /** Whether retrying may help. False: the message goes to the dead-letter topic at once. Default: always true. */
  readonly isRetriable?: (error: unknown) => boolean | Promise<boolean>;
}

/** How often and when a failed message is retried, and where it goes after the last attempt. */
export interface RetryOptions extends ShareRetryOptions {
  /**
   * Where a failed message waits for its retry. False (default): in its partition, and messages that must be handled after it wait too. True: in a retry topic
   * of this group, `TOPIC.GROUP.retry-N`, one for each delay. Missing retry topics are created. Later messages are handled while it waits there, so the order
   * is lost.
   */
  readonly topics?: boolean;
  /**
   * False: the run's dead letters can only be replayed to all groups. True: the handler expects the old offsets of
   * replayed messages. By default, letters go to all groups once the program has read an offset or called `seek`.
   */
  readonly redelivery?: boolean;
}

export interface ResolvedRetry {
  readonly attempts: number;
  readonly delays: readonly number[];
  readonly deadLetter: string | null;
  readonly isRetriable: (error: unknown) => boolean | Promise<boolean>;
  readonly hasTopics: boolean;
  readonly warnings: readonly string[];
}

const delaysDefault = [1000, 10_000, 60_000];

const retryOptionNames = ["attempts", "delays", "deadLetter", "isRetriable", "topics", "redelivery"];

/** These are no errors, because earlier releases have accepted such options. */
function warningsOf(options: RetryOptions): string[] {
  const known = `retry is an object with ${retryOptionNames.join(", ")}`;
  if (typeof options !== "object") return [`retry=${options} means the default retries; ${known}`];
  const unknown = Object.keys(options).filter((name) => !retryOptionNames.includes(name));
  return unknown.map((name) => {
    const near = nearestName(name, retryOptionNames);
    return `the option retry.${name} has no effect; ${near === null ? known : `did you mean ${near}?`}`;
  });
}

export function resolveRetry(options: RetryOptions): ResolvedRetry {
  const delays = options.delays ?? delaysDefault;
  delays.forEach((delay, at) => void checkedNumber(`retry.delays[${at}]`, delay, 0, 0));
  const attempts = checkedNumber("retry.attempts", options.attempts, delays.length + 1, 1);
  if (attempts > 1 && delays.length === 0) {
    throw clientError("CLIENT_INVALID_OPTION", `retry.attempts=${attempts} needs at least one delay in retry.delays`);
  }
  const { deadLetter } = options;
  if (deadLetter === "") throw clientError("CLIENT_INVALID_OPTION", "retry.deadLetter is empty");
  return {
    attempts,
    delays,
    deadLetter: deadLetter ?? null,
    isRetriable: options.isRetriable ?? (() => true),
    hasTopics: options.topics ?? false,
    warnings: warningsOf(options),
  };
}

/** How long to wait, in milliseconds, after the handler was called `attempts` times for a message. */
export function delayAfter({ delays }: ResolvedRetry, attempts: number): number {
  return delays[Math.min(attempts, delays.length) - 1]!;
}
