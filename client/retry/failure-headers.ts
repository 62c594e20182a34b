// The headers of a record whose handler failed: where it came from, how often it was tried and why it failed. The dead-letter topics of share groups (KIP-1191)
// use the same names, so one tool can read both.

import type { Bytes } from "../base/records.ts";
import { thrownMessage, thrownText } from "../base/thrown.ts";
import type { Message } from "../consumer/message.ts";

const prefix = "__dlq.errors.";
/**
 * The header with the timestamp that a failed record had in its source. The copy's own timestamp is the time of the
 * failure, because retention counts from it.
 */
export const originalTimestampHeader = `${prefix}timestamp`;
const names = {
  topic: `${prefix}topic`,
  partition: `${prefix}partition`,
  offset: `${prefix}offset`,
  group: `${prefix}group`,
  attempts: `${prefix}delivery.count`,
  message: `${prefix}message`,
  className: `${prefix}exception.class.name`,
  stack: `${prefix}exception.stacktrace`,
  /** When the record may be handled again, in milliseconds since 1970. Only records in retry topics have this header. */
  dueMs: `${prefix}retry.due`,
  /** "true" if the consumer that failed wants the letter through its group's redelivery topic. */
  redelivery: `${prefix}redelivery`,
} as const;
export const failureHeaderNames = names;

/** Longer error messages and stack traces are shortened, so that the record does not exceed the topic's size limit. */
const errorTextCharactersMax = 4096;

/** Where a message came from, and how its handler failed. */
export interface FailureOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** How often a handler was called for the message. */
  readonly attempts: number;
  /** When the message may be handled again, in milliseconds since 1970; 0: now. */
  readonly dueMs: number;
}

/** Where the record was when its handler first failed, according to its headers; null if they do not say. */
export function failureOrigin(message: Message): FailureOrigin | null {
  if (message.headerCount === 0) return null;
  const topic = message.header(names.topic);
  if (topic == null) return null;
  const number = (name: string): number => {
    const value = Number(message.header(name)?.toString() ?? 0);
    return Number.isSafeInteger(value) && value >= 0 ? value : 0;
  };
  return {
    topic: topic.toString(),
    partition: number(names.partition),
    offset: number(names.offset),
    attempts: number(names.attempts),
    dueMs: number(names.dueMs),
  };
}

/** The record's own headers, without those that describe an earlier failure. */
export function ownHeaders(message: Message): (readonly [string, Bytes])[] {
  return message.headers.filter(({ key }) => !key.startsWith(prefix)).map(({ key, value }) => [key, value] as const);
}

/**
 * The headers of a dead letter that returns to its group: its own, and those that say where it comes from. Unless a user
 * has chosen that way, it keeps the header that has asked for it, so that its worker can take the wish back.
 */
export function redeliveryHeaders(letter: Message, topic: string, isChosen: boolean): (readonly [string, Bytes])[] {
  const kept: string[] = [names.topic, names.partition, names.offset, names.group, originalTimestampHeader];
  if (!isChosen) kept.push(names.redelivery);
  const headers = letter.headers.filter(({ key }) => !key.startsWith(prefix) || kept.includes(key));
  return headers.map(({ key, value }) => [key, key === names.topic ? topic : value] as const);
}

export interface Failure {
  /** Where the message was when it first failed. */
  readonly from: Pick<FailureOrigin, "topic" | "partition" | "offset">;
  readonly groupId: string;
  readonly attempts: number;
  readonly error: unknown;
  readonly dueMs: number | null;
  readonly isRedeliverable?: boolean;
}

export function failureHeaders(message: Message, failure: Failure): (readonly [string, Bytes])[] {
  const { attempts, dueMs, error, from, groupId } = failure;
  const isError = error instanceof Error;
  const headers: (readonly [string, Bytes])[] = [
    ...ownHeaders(message),
    [names.topic, from.topic],
    [names.partition, String(from.partition)],
    [names.offset, String(from.offset)],
    [originalTimestampHeader, String(message.timestamp)],
    [names.group, groupId],
    [names.attempts, String(attempts)],
    [names.message, cut(thrownMessage(error))],
    [names.className, isError ? thrownText(error.name) : typeof error],
  ];
  if (isError && typeof error.stack === "string") headers.push([names.stack, cut(error.stack)]);
  if (dueMs !== null) headers.push([names.dueMs, String(dueMs)]);
  if (failure.isRedeliverable) headers.push([names.redelivery, "true"]);
  return headers;
}

function cut(text: string): string {
  return text.length <= errorTextCharactersMax ? text : `${text.slice(0, errorTextCharactersMax)}…`;
}
