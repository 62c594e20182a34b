// Runs a random program on the test driver, with random commits and restarts, and compares it with its plain computation.
import { nullable } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { MemoryDisk } from "@blumfeld/host/disk";
import type { DifferencesOption } from "../differences.ts";
import { StreamsBuilder } from "../dsl/streams-builder.ts";
import { TopologyTestDriver } from "../test-driver/topology-test-driver.ts";
import { type Chance, type Input, pick, RandomTables, randomInputs, text } from "./random-tables.ts";
import { endKey, lookUpJoin, type RandomProgram, streamJoin, windowedAggregate } from "./random-windows.ts";

export interface RandomOutcome {
  readonly program: string;
  readonly inputs: readonly Input[];
  readonly expected: readonly string[];
  /** The results, or the error with which the program has ended. */
  readonly found: readonly string[];
}

function tableProgram(builder: StreamsBuilder, chance: Chance): RandomProgram {
  const tables = new RandomTables(builder, chance);
  const { expected, table, text: description } = tables.table(1 + chance.below(3));
  table
    .toStream()
    .filter((key) => key !== endKey)
    .to("out", text as never);
  return {
    text: description,
    topics: tables.topics,
    disorderMs: 0,
    isTable: true,
    expected: (inputs) => [...expected(inputs)].map(([key, value]) => `${key}=${value}`),
  };
}

/** The records of the topic "out" in the form of `RandomProgram.expected`, sorted. */
export function resultsOf(
  isTable: boolean,
  records: readonly { key: string | null; value: string | null }[],
): string[] {
  const rows = isTable ? [...new Map(records.map((record) => [record.key, record])).values()] : records;
  return rows.flatMap(({ key, value }) => (isTable && value === null ? [] : `${key}=${value}`)).sort();
}

export async function runRandom(seed: number, differences?: DifferencesOption): Promise<RandomOutcome> {
  const chance = seededRandom(seed);
  const builder = new StreamsBuilder({ differences });
  const makers = [
    tableProgram,
    tableProgram,
    tableProgram,
    windowedAggregate,
    windowedAggregate,
    streamJoin,
    lookUpJoin,
  ];
  const program = pick(chance, makers)(builder, chance);
  const inputs = randomInputs(chance, program.topics, 2 + chance.below(40), program.disorderMs);
  // The small cache overflows between commits.
  const cacheBytesMax = pick(chance, [0, 250, undefined, undefined]);
  const files = pick(chance, [{}, { stateDirectory: "/state", disk: new MemoryDisk() }]);
  const options = { defaultKeySerde: text.key, defaultValueSerde: text.value, cacheBytesMax, ...files };
  const driver = new TopologyTestDriver(builder.build(), options);
  const pipe = ({ key, time, topic, value }: Input) => driver.createInputTopic(topic, text).pipeInput(key, value, time);
  let found: string[];
  try {
    for (const rest = [...inputs]; rest.length > 0;) {
      const batch = rest.splice(0, 1 + chance.below(8));
      driver.batch(() => batch.forEach(pipe), { delaysOwnTopics: chance.below(2) === 0 });
      if (chance.below(4) === 0) await driver.restart({ losesFiles: chance.below(2) === 0 });
    }
    if (!program.isTable)
      for (const { name } of program.topics) pipe({ topic: name, key: endKey, value: "v", time: 10_000 });
    const output = driver.createOutputTopic("out", { ...text, value: nullable(text.value) });
    found = resultsOf(program.isTable, output.readKeyValuesToList());
  } catch (error) {
    found = [String(error)];
  }
  await driver.close();
  const description = `${program.text}; cacheBytesMax ${cacheBytesMax}`;
  return { program: description, inputs, expected: program.expected(inputs).sort(), found };
}
