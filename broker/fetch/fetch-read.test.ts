// Tests reads that fail with an error that is not a disk error. The caller reuses the buffer after an error, so no read may still write into it then.
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { silentLogger } from "../test-support/broker-fixture.ts";
import { FetchItem } from "./fetch-item.ts";
import { type ReadParts, readItems } from "./fetch-read.ts";

/** Makes `readItems` read asynchronously, with the file's method `readAsync`. Only records that were written recently are still read synchronously. */
const readPace = { takeTurnBytes: (bytes: number) => bytes, mayTry: () => false };
const parts = { readPace, clock: { monotonicMs: () => 0 }, logger: silentLogger } as unknown as ReadParts;

function itemOf(file: object, isRecent = false): FetchItem {
  const item = new FetchItem("t", "AAAAAAAAAAAAAAAAAAAAAQ" as never, 0);
  item.slice = { file, isRecent, position: 0, sizeBytes: 4 } as never;
  return item;
}

const broken = new TypeError("not a disk error");

test.each([
  { what: "an asynchronous read", failing: () => itemOf({ readAsync: () => Promise.reject(broken) }) },
  {
    what: "a synchronous read",
    failing: () =>
      itemOf(
        {
          read: () => {
            throw broken;
          },
        },
        true,
      ),
  },
])("after an error in $what, the other reads are still waited for", async ({ failing }) => {
  let finishRead = (): void => {};
  const slow = itemOf({
    readAsync: (target: Buffer) =>
      new Promise<number>((resolve) => {
        finishRead = () => resolve(target.fill(7).length);
      }),
  });
  const buffer = Buffer.alloc(8);
  let outcome: unknown = "waiting";
  const reading = Promise.resolve()
    .then(() => readItems([slow, failing()], buffer, parts))
    .catch((error: unknown) => {
      outcome = error;
    });
  await new Promise(setImmediate);
  expect(outcome).toBe("waiting");
  finishRead();
  await reading;
  expect(outcome).toBe(broken);
  expect(slow.records).toEqual(Buffer.alloc(4, 7));
  expect(slow.errorCode).toBe(ErrorCode.NONE);
});
