// The errors that people are told, with what to do next.
import { KafkaError } from "@blumfeld/client";
import { someOf } from "@blumfeld/core/base";
import type { NoticeInit } from "@blumfeld/service/notices";

export class CopyFailure extends Error {
  override readonly name: string = "CopyFailure";
  readonly nextStep: string;

  constructor(message: string, nextStep: string, options?: ErrorOptions) {
    super(message, options);
    this.nextStep = nextStep;
  }
}

/** Something that keeps a copy from being complete or equal. */
export type Problem = NoticeInit;

/** Returns a cluster's error, so that the caller can carry on. Any other error is a bug, and is thrown. */
export function asKafkaError(error: unknown): KafkaError {
  if (error instanceof KafkaError) return error;
  throw error;
}

/** Whether the user lacks a permission. */
export const isRefusal = ({ code }: KafkaError): boolean => code.endsWith("AUTHORIZATION_FAILED");

/** Whether an error may pass without a person. */
export const isTransient = ({ failureClass, retriable }: KafkaError): boolean =>
  retriable || failureClass === "unavailable";

/** Throws the first error among the results of a call about several items. */
export function throwFirst(results: readonly { readonly error: KafkaError | null }[]): void {
  const error = results.find((result) => result.error !== null)?.error;
  if (error) throw error;
}

export const timeText = (ms: number): string => new Date(ms).toISOString();

export const someNames = (names: readonly string[]): string => someOf(names, 5);
