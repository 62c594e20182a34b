// A Kafka Streams application that runs on the library of any build: `node --import tsx streams-program.ts BUILD
// BROKERS PORT GUARANTEE`. It serves the content of its stores on that port.
import { createServer } from "node:http";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Client from "@blumfeld/client";
import type * as Streams from "@blumfeld/streams";

const [build, bootstrapServers, port, guarantee] = process.argv.slice(2) as [string, string, string, string];
const load = (folder: string): Promise<unknown> => import(pathToFileURL(join(build, folder, "index.ts")).href);
const { string, topic } = (await load("client")) as typeof Client;
const { KafkaStreams, SessionWindows, StreamsBuilder, TimeWindows } = (await load(
  "platform/streams",
)) as typeof Streams;

const dayMs = 86_400_000;
const builder = new StreamsBuilder();
const clicks = builder
  .stream(topic("clicks", string()))
  .filter((_key, value) => value !== "ignored")
  .groupByKey();
clicks.count({ store: "counts" });
clicks.count({ store: "unlogged", logging: false });
clicks.windowedBy(TimeWindows.ofSizeAndGrace(1000, dayMs)).count({ store: "windows" });
clicks.windowedBy(SessionWindows.ofInactivityGapAndGrace(1000, dayMs)).count({ store: "sessions" });

const app = new KafkaStreams(builder.build(), {
  applicationId: "released",
  bootstrapServers,
  stateDirectory: "streams",
  ...(guarantee === "exactly_once_v2" && { processingGuarantee: guarantee }),
  commitIntervalMs: 100,
});
let restoredCount = 0;
app.setGlobalStateRestoreListener({
  onRestoreEnd(_partition, _store, count) {
    restoredCount += count;
  },
});
app.onStateChange((state) => {
  if (state === "error") throw app.failure;
});
await app.start();

type Counted = { readonly value: number };

async function lines(): Promise<string[]> {
  const line = (store: string, rows: readonly string[]): string => `${store}: ${[...rows].sort().join(", ")}`;
  const span = ({ key, window }: Streams.Windowed<string>): string => `${key} ${window.start}-${window.end}`;
  const found = [`records restored from changelogs: ${restoredCount}`];
  for (const store of ["counts", "unlogged"]) {
    const rows = await app.query<string, Counted>(store).all();
    found.push(
      line(
        store,
        rows.map(({ key, value }) => `${key} ${value.value}`),
      ),
    );
  }
  const windows = await app.query<string, Counted>("windows").fetchAll(0, dayMs);
  const sessions = await Promise.all(["a", "b", "c"].map((key) => app.query<string, number>("sessions").fetch(key)));
  return [
    ...found,
    line(
      "windows",
      windows.map(({ key, value }) => `${span(key)} ${value.value}`),
    ),
    line(
      "sessions",
      sessions.flat().map(({ key, value }) => `${span(key)} ${value}`),
    ),
  ];
}

createServer(async ({ url }, response) => {
  response.statusCode = app.state === "running" ? 200 : 503;
  response.end(url === "/stores" && app.state === "running" ? JSON.stringify(await lines()) : "");
}).listen(Number(port), "127.0.0.1");
process.once("SIGTERM", () => app.close().then(() => process.exit(0)));
