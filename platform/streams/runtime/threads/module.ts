// The module that exports a topology, for applications with several threads: each thread loads it. It may also export options whose values are functions,
// because functions cannot be sent to a thread.
import { StreamsError } from "../../errors.ts";
import type { Topology } from "../../topology/topology.ts";
import type { KafkaStreamsOptions } from "../options.ts";

export interface TopologyModule {
  readonly topology: Topology;
  readonly options: Partial<KafkaStreamsOptions>;
}

interface Exports {
  readonly default?: Exports;
  readonly topology?: unknown;
  readonly options?: Partial<KafkaStreamsOptions>;
}

export async function loadTopology(module: URL): Promise<TopologyModule> {
  const imported = (await import(module.href)) as Exports;
  // Node.js finds only some named exports of a CommonJS module. The default export has all of them.
  const loaded = imported.default?.topology === undefined ? imported : imported.default;
  const topology = loaded.topology ?? loaded.default;
  // The module may use another copy of this package, which has its own class `Topology`. So `instanceof` could not recognize the topology.
  if (typeof (topology as Partial<Topology> | undefined)?.runInWorker !== "function")
    throw new StreamsError(`${module.href} exports no topology: write "export const topology = builder.build()"`);
  const { options = {} } = loaded;
  const misplaced = Object.keys(options).find((name) => ownOptions.has(name) || sharedOptions.has(name));
  if (misplaced === undefined) return { topology: topology as Topology, options };
  throw new StreamsError(
    `${module.href} exports the option ${misplaced}, which the application's main thread needs: give it to KafkaStreams`,
  );
}

/** Options that only the application's main thread uses. */
const ownOptions: ReadonlySet<string> = new Set(["logger", "streamThreads", "uncaughtErrorHandler"]);

/** Options that the application's main thread uses, and that every worker thread gets too. */
const sharedOptions: ReadonlySet<string> = new Set([
  "applicationId",
  "applicationServer",
  "queryLogin",
  "stateCleanupDelayMs",
  "stateDirectory",
]);

/** Returns the options that every thread gets. Throws a TypeError if one of them cannot be copied. */
export function copiedOptions(options: KafkaStreamsOptions): KafkaStreamsOptions {
  const copied = Object.entries(options).filter(([name, value]) => !ownOptions.has(name) && value !== undefined);
  for (const [name, value] of copied) {
    try {
      structuredClone(value);
    } catch {
      throw new TypeError(
        `${name} has functions, which threads cannot share: export it from the module of the topology, in "export const options = { ${name}: … }"`,
      );
    }
  }
  return Object.fromEntries(copied) as unknown as KafkaStreamsOptions;
}
