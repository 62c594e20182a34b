// Checks the arguments of kafkajs's admin client before it sends a request, as kafkajs does.
import { KafkaJSNonRetriableError } from "../base/errors.ts";

export function checkGroupId(groupId: string): void {
  if (!groupId) throw new KafkaJSNonRetriableError(`Invalid groupId ${String(groupId)}`);
}

export function checkTopic(topic: string): void {
  if (!topic || typeof topic !== "string") throw new KafkaJSNonRetriableError(`Invalid topic ${String(topic)}`);
}

/** Checks that each entry of a list has a valid topic, and that no topic occurs twice. */
export function checkTopicList(list: readonly { readonly topic: string }[], what: string): void {
  checkList(list, what);
  for (const { topic } of list) checkTopic(topic);
  const twice = list.find(({ topic }, index) => list.findIndex((one) => one.topic === topic) < index);
  if (twice !== undefined) throw new KafkaJSNonRetriableError(`Invalid ${what}: ${twice.topic} appears more than once`);
}

export function checkList(list: readonly unknown[], what: string): void {
  if (!Array.isArray(list)) throw new KafkaJSNonRetriableError(`Invalid ${what} ${String(list)}: it must be an array`);
}

export function checkFilled(list: readonly unknown[], what: string): void {
  checkList(list, what);
  if (list.length === 0) throw new KafkaJSNonRetriableError(`Invalid ${what}: the array is empty`);
}

export function checkText(value: unknown, what: string, isOptional = false): void {
  if (typeof value === "string" || (isOptional && value === undefined)) return;
  throw new KafkaJSNonRetriableError(`Invalid ${what} ${String(value)}: it must be a string`);
}

export function checkValue(enumeration: Readonly<Record<string, number>>, value: unknown, what: string): void {
  if (!Object.values(enumeration).includes(value as number))
    throw new KafkaJSNonRetriableError(
      `Invalid ${what} ${String(value)}: the possible values are ${Object.keys(enumeration).join(", ")}`,
    );
}
