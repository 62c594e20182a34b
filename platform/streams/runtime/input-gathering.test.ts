import { expect, test } from "vitest";
import type { TaskPart } from "./group-topology.ts";
import { inputGatherMs } from "./input-gathering.ts";
import type { KafkaStreamsOptions } from "./options.ts";

const partOf = (sourceTopics: string[], repartitions: string[] = []) =>
  ({ group: { sourceTopics, repartitionSources: repartitions.map((name) => ({ name })) } }) as unknown as TaskPart;

test.each<[Partial<KafkaStreamsOptions>, number]>([
  [{}, 100],
  [{ commitIntervalMs: 1000 }, 100],
  [{ commitIntervalMs: 20 }, 20],
  [{ processingGuarantee: "at_least_once" }, 0],
  [{ isolationLevel: "read_uncommitted" }, 0],
  [{ clients: { consumer: { fetchWaitMsMax: 50 } } }, 50],
])("with %j, the input gathers for %i ms", (options, gatherMs) => {
  expect(inputGatherMs(options, [partOf(["orders"]), partOf([], ["by-shop"])], false)).toBe(gatherMs);
});

test("nothing gathers if a task orders several inputs by their times", () => {
  expect(inputGatherMs({}, [partOf(["orders", "customers"])], false)).toBe(0);
  expect(inputGatherMs({}, [partOf(["orders"]), partOf(["customers"], ["by-customer"])], false)).toBe(0);
  expect(inputGatherMs({}, [partOf([])], true)).toBe(0);
});
