// Tests an application with a store and a partitioner of its own, with a broker.
import { Consumer, Producer, string } from "@blumfeld/client";
import {
  type ChangelogRecord,
  type CustomStateStore,
  type ProcessorContext,
  type StateStoreContext,
  Stores,
  StreamsBuilder,
} from "@blumfeld/streams";
import { expect, test } from "vitest";
import { until } from "../../support/waiting.ts";
import { World } from "./world.ts";

const text = { key: string(), value: string() };
const world = new World();

class Words implements CustomStateStore {
  readonly name = "words";
  readonly known = new Set<string>();
  #context!: StateStoreContext;

  init(context: StateStoreContext): void {
    this.#context = context;
  }

  restore(records: readonly ChangelogRecord[]): void {
    for (const { key } of records) this.known.add(String(key));
  }

  add(word: string): void {
    this.known.add(word);
    this.#context.log(Buffer.from(word), Buffer.from("1"));
  }
}

test.each(["at_least_once", "exactly_once_v2"] as const)(
  "with %s, a store of the program survives a restart, and a record goes to all partitions that the program names",
  async (processingGuarantee) => {
    const input = `in-${processingGuarantee}`;
    const output = `out-${processingGuarantee}`;
    await world.createTopics({ [input]: 1, [output]: 3 });
    await using producer = new Producer({ bootstrapServers: world.bootstrapServers });
    await producer.send(["tea", "milk", "none"].map((value) => ({ topic: input, key: "k", value })));
    const words = Stores.customStoreBuilder({ name: "words", create: () => new Words() });
    const builder = new StreamsBuilder();
    const supplier = () => {
      let context: ProcessorContext<string | null, string>;
      return {
        init: (given: ProcessorContext<string | null, string>) => {
          context = given;
        },
        process: (record: { readonly key: string | null; readonly value: string }) => {
          context.getStateStore(words).add(record.value);
          context.forward(record);
        },
      };
    };
    const partitioner = (_topic: string, _key: string | null, value: string, count: number) =>
      value === "none" ? [] : [0, count - 1];
    builder
      .stream(input, text)
      .process(supplier, { stores: [words] })
      .to(output, { ...text, partitioner });
    const topology = builder.build();
    const options = { applicationId: `words-${processingGuarantee}`, processingGuarantee };
    const first = world.newApp(topology, options);
    await first.start();
    await world.recordsOf(output, 4);
    await until(() => first.droppedRecords().some(({ reason }) => reason === "noPartition"));
    await first.close();

    await using consumer = new Consumer({ bootstrapServers: world.bootstrapServers });
    const ends = await consumer.endOffsets([0, 1, 2].map((partition) => ({ topic: output, partition })));
    expect(ends.map(({ offset }) => offset > 0)).toEqual([true, false, true]);

    await using second = world.newApp(topology, options);
    await second.start();
    await until(() => second.state === "running" && second.stores("words").length === 1);
    expect([...(second.stores("words")[0] as Words).known]).toEqual(["tea", "milk", "none"]);
  },
);
