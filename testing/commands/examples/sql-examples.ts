// The example scripts in SQL. Each script ends with a comment that lists its input and its expected results as records. Each line has a topic, a key if there
// is one, and a value.
import { Admin, Consumer, Producer, type ProducerRecord } from "@blumfeld/client";
import { runBlumWith } from "../../support/run-blum.ts";

const recordLine = /^-- (\S+) (?:(\{[^}]*\}) )?(\{[^}]*\}|null)$/;

export class SqlExample {
  readonly #text: string;
  readonly #reads: readonly ProducerRecord[];
  /** The lines that `results` must return. */
  readonly expected: string;

  constructor(fileText: string) {
    const [text, comment = ""] = fileText.split("\n-- reads\n");
    const [reads, writes = ""] = comment.split("-- writes\n");
    this.#text = text!;
    this.#reads = reads!.trim().split("\n").map(recordOf);
    this.expected = writes.replaceAll(/^-- /gm, "");
  }

  /** Returns the script, changed for a cluster at this address. */
  scriptFor(bootstrapServers: string): string {
    return this.#text.replaceAll("localhost:9092", bootstrapServers);
  }

  /** Deletes and creates the topics of the script, so that they are empty. Then writes the records that the script reads. */
  async fillTopics(bootstrapServers: string): Promise<void> {
    await makeNew(bootstrapServers, new Set(this.#reads.map(({ topic }) => String(topic))));
    await using producer = new Producer({ bootstrapServers });
    await producer.send(this.#reads);
    await this.clearResults(bootstrapServers);
  }

  /** Deletes and creates the topics to which the script writes, so that they are empty. */
  async clearResults(bootstrapServers: string): Promise<void> {
    await makeNew(bootstrapServers, this.#resultTopics());
  }

  /** Returns the last value of each key in the topics that the script has written. */
  async results(bootstrapServers: string): Promise<string> {
    await using consumer = new Consumer({ bootstrapServers, autoOffsetReset: "earliest" });
    await consumer.assignTopics([...this.#resultTopics()]);
    const lines = new Map<string, string>();
    for await (const message of consumer.messages({ until: "end" })) {
      const key = `${message.topic} ${message.keyText()}`;
      const value = message.valueText();
      if (value === null) lines.delete(key);
      else lines.set(key, `${key} ${value}\n`);
    }
    return [...lines.values()].sort().join("");
  }

  /** Runs the script with `blum sql`. Returns what its tables hold then, or the error. */
  async run(bootstrapServers: string): Promise<string> {
    const { code, error } = await runBlumWith({ input: this.scriptFor(bootstrapServers) }, "sql", "--file", "-");
    return code === 0 ? this.results(bootstrapServers) : error;
  }

  #resultTopics(): Set<string> {
    return new Set(Array.from(this.expected.matchAll(/^\S+/gm), ([topic]) => topic));
  }
}

function recordOf(line: string): ProducerRecord {
  const [, topic, key, value] = recordLine.exec(line) ?? [];
  if (topic === undefined) throw new Error(`this line is no record of a topic: ${line}`);
  return { topic, key: key ?? null, value: value === "null" ? null : value! };
}

async function makeNew(bootstrapServers: string, topics: ReadonlySet<string>): Promise<void> {
  await using admin = new Admin({ bootstrapServers });
  const there = (await admin.listTopics()).map(({ name }) => name).filter((name) => topics.has(name));
  await admin.deleteTopics(there);
  await admin.createTopics([...topics].map((name) => ({ name, partitions: 1 })));
}
