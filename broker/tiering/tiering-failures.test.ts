// How long each kind of failure is reported.
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test } from "vitest";
import { failureKeptMs, metadataWaitMsMax, TieringFailures } from "./tiering-failures.ts";

test("a round's failure lasts until a success, a read's for a while, and a short wait for metadata is none", async () => {
  const time = new VirtualTime();
  const failures = new TieringFailures(time);
  const tasks = () => failures.current().map(({ partitions, task }) => `${task} ${partitions}`);
  failures.add("round", "a-0", new Error("refused"));
  failures.add("round", "a-1", new Error("refused too"));
  failures.add("read", "a-0", "silent");
  failures.add("metadata", "b-0", "no leader");
  expect(failures.current()[0]?.error).toBe("refused");
  expect(tasks()).toEqual(["round a-0,a-1", "read a-0"]);
  await time.advance(metadataWaitMsMax + 1);
  failures.add("metadata", "b-0", "no leader");
  failures.clear("a-0");
  expect(tasks()).toEqual(["round a-1", "read a-0", "metadata b-0"]);
  await time.advance(failureKeptMs);
  failures.clear("b-0");
  expect(tasks()).toEqual(["round a-1"]);
});
