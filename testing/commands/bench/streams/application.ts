// Runs one application of this project for the benchmark, in a process of its own. Prints a line for each new state of the application. Also prints a line when
// the application has read as many orders as the first number in `marks` says, and again at the second number. Each line ends with the seconds of processor
// time that the process has used so far. Ends after SIGTERM.
import { setTimeout } from "node:timers/promises";
import { KafkaStreams, type KafkaStreamsOptions } from "@blumfeld/streams";
import { type ApplicationName, topologyOf } from "./topologies.ts";

export interface ApplicationArgument {
  readonly name: ApplicationName;
  /** The application prints its CPU time when it has processed as many order records as the first number says, and again at the second number. */
  readonly marks: readonly number[];
  readonly options: KafkaStreamsOptions;
  /** The address of the module with the topology, for an application with worker threads. Default: the topology runs in the main thread. */
  readonly module?: string;
}

/** How often the main thread asks the worker threads how many orders they have processed. */
const lookEveryMs = 20;

const { marks, module, name, options } = JSON.parse(process.argv[2]!) as ApplicationArgument;
const [first, last] = marks;
let seen = 0;

function say(what: string): void {
  const { system, user } = process.cpuUsage();
  process.stdout.write(`${what} ${(user + system) / 1e6}\n`);
}

const topology = topologyOf(name, () => {
  seen++;
  if (seen === first || seen === last) say(String(seen));
});
const app = new KafkaStreams(module === undefined ? topology : new URL(module), options);
app.onStateChange((state) => {
  say(state);
  if (state === "error") process.stderr.write(`${String(app.failure)}\n`, () => process.exit(1));
});
process.once("SIGTERM", () => void app.close());
await app.start();
if (module !== undefined)
  for (const mark of marks) {
    while ((await processedCount()) < mark) await setTimeout(lookEveryMs);
    say(String(mark));
  }

/** How many orders all threads have processed. */
async function processedCount(): Promise<number> {
  const counts = (await app.metrics()).filter(
    ({ group, name: metric }) => group === "stream-thread-metrics" && metric === "process-total",
  );
  return counts.reduce((sum, { value }) => sum + Number(value), 0);
}
