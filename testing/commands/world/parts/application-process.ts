// The users' own programs: `node PROGRAM NAME TOPIC LOGIN old|new`. It is bundled with the libraries of the build under test.
import { appendFileSync, readFileSync } from "node:fs";
import { Consumer, ShareConsumer, string, topic } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";

type Message = { valueText(): string | null };

const [name, input, loginText, age] = process.argv.slice(2) as [string, string, string, "old" | "new"];
const login: { bootstrapServers: string } = JSON.parse(loginText);
const stop = new AbortController();
const { signal } = stop;
process.once("SIGTERM", () => stop.abort());

const idOf = (text: string | null): string => /"id":(-?\d+)/.exec(text ?? "")?.[1] ?? "0";
const eachMessage = (message: Message): void => appendFileSync(`${name}.txt`, `${idOf(message.valueText())}\n`);
const tried = new Set<string>();

function failSomeOnce(message: Message): void {
  const id = idOf(message.valueText());
  if (Number(id) % 3 === 1 && !tried.has(id)) {
    tried.add(id);
    throw new Error("the bank is busy");
  }
  eachMessage(message);
}

function failUnlessAllowed(message: Message): void {
  const id = idOf(message.valueText());
  const isAllowed = readFileSync("allowed-orders.txt", "utf8").split(" ").includes(id);
  if (Number(id) % 6 === 1 && !isAllowed) throw new Error("the order needs an approval");
  eachMessage(message);
}

if (name === "streams") {
  const builder = new StreamsBuilder();
  builder
    .stream(topic(input, string()))
    .mapValues(idOf)
    .selectKey((_key, id) => `${Number(id) % 3}`)
    // As in Apache Kafka, state cannot follow a change of its number of partitions.
    .repartition({ partitions: 2 })
    .groupByKey()
    .reduce((list, id) => `${list} ${id}`)
    .toStream()
    .to(topic(name, string()));
  const application = new KafkaStreams(builder.build(), {
    ...login,
    applicationId: name,
    stateDirectory: name,
    defaultKeySerde: string(),
    defaultValueSerde: string(),
    ...(age === "old" && { processingGuarantee: "exactly_once_v2" }),
  });
  application.onStateChange((state) => {
    if (state !== "error") return;
    console.error(application.failure);
    process.exitCode = 1;
  });
  signal.addEventListener("abort", () => void application.close());
  await application.start();
} else if (name === "share-group") {
  await using consumer = new ShareConsumer({ ...login, groupId: name });
  consumer.subscribe([input]);
  await consumer.run({ signal, eachMessage });
} else {
  await using consumer = new Consumer({
    ...login,
    groupId: name,
    autoOffsetReset: "earliest",
    isolationLevel: "read_committed",
  });
  consumer.subscribe([input]);
  const deadLetter = `${name}.dead`;
  if (name === "replay")
    await consumer.run({ signal, eachMessage: failUnlessAllowed, retry: { delays: [], deadLetter } });
  else if (name === "retry-worker")
    await consumer.run({
      signal,
      eachMessage: failSomeOnce,
      retry: { topics: true, delays: [200, 200, 200], deadLetter },
    });
  else await consumer.run({ signal, eachMessage });
}
