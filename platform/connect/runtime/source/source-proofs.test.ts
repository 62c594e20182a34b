// A source task proves a time only when Kafka has every record that was polled before.
import { Evidence } from "@blumfeld/core/freshness";
import { expect, test } from "vitest";
import type { SourceRecord } from "../../api/record.ts";
import { AtLeastOnce, type AtLeastOnceOptions } from "./at-least-once.ts";
import { SourceProofs } from "./source-proofs.ts";

test("a batch that is acknowledged before an earlier one proves nothing", async () => {
  const answers: ((places: readonly never[]) => void)[] = [];
  const delivery = new AtLeastOnce({
    producer: { send: () => new Promise((resolve) => answers.push(resolve)) },
    listener: { wantsRecords: false },
  } as unknown as AtLeastOnceOptions);
  let nowMs = 0;
  const evidence = new Evidence({ wallMs: () => nowMs });
  const proofs = new SourceProofs(evidence);
  const polled = [{ sourcePartition: {}, sourceOffset: {} }] as unknown as readonly SourceRecord[];
  for (nowMs of [1000, 2000, 3000]) {
    delivery.send({ polled, converted: [{ topic: "t", value: null }], dropped: [] });
    proofs.onSent();
    proofs.onPolled({ completeUpToMs: () => nowMs });
  }
  const after = async (batch: number) => {
    await Promise.resolve(answers[batch]!([]));
    proofs.onWritten(delivery.writtenBatchCount);
    return evidence.report();
  };
  expect(await after(1)).toMatchObject({ proofs: [], movedMs: 3000, waitReason: expect.stringContaining("Kafka") });
  expect((await after(0)).proofs).toMatchObject([{ timeMs: 2000 }]);
  nowMs = 9000;
  for (const task of [{}, { completeUpToMs: () => null }, { completeUpToMs: () => 3999 }]) proofs.onPolled(task);
  const waitReason = expect.stringContaining("its system");
  expect(await after(2)).toMatchObject({ proofs: [{}, { timeMs: 3000 }], waitReason });
});
