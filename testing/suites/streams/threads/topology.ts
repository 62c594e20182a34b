// The topology of the test for applications with several threads. Each thread loads this module, as a bundle.
import { getEnvironmentData, threadId } from "node:worker_threads";
import { string } from "@blumfeld/client";
import { StreamsBuilder } from "@blumfeld/streams";

const text = { key: string(), value: string() };

const builder = new StreamsBuilder();
builder
  .stream("work", text)
  .mapValues((value) => {
    if (value === "fail") throw new Error("the program fails here");
    return `${value} in ${threadId}`;
  })
  .toTable({ store: "results", ...text })
  .toStream()
  .to("done", text);

export const topology = builder.build();

/** The number of failures in all threads together. */
const failures = getEnvironmentData("failures") as Int32Array;

export const options = {
  /** The first failure ends its thread. The thread that takes over the task skips the record. */
  processingErrorHandler: () => (Atomics.add(failures, 0, 1) === 0 ? ("fail" as const) : ("continue" as const)),
};
