// Loads the topology of a streams program from the user's file, and the test driver that belongs to it.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Topology } from "@blumfeld/streams";
import type { TopologyTestDriver, TopologyTestDriverOptions } from "@blumfeld/streams/test-driver";
import { CliFailure } from "@blumfeld/terminal/failure";

export interface Program {
  readonly topology: Topology;
  newDriver(): Promise<TopologyTestDriver>;
}

interface ProgramModule {
  readonly default?: ProgramModule;
  readonly topology?: unknown;
  readonly options?: TopologyTestDriverOptions;
}

const exportStep = "write: export const topology = builder.build()";

export async function loadProgram(file: string): Promise<Program> {
  const path = resolve(file);
  if (!existsSync(path)) throw new CliFailure(`there is no file ${file}`, "name the file that exports the topology");
  const loaded = await load(path);
  const topology = loaded.topology ?? loaded.default;
  if (!isTopology(topology)) throw new CliFailure(`${file} exports no topology`, exportStep);
  return {
    topology,
    async newDriver() {
      const driver = (await import(driverFor(path))) as typeof import("@blumfeld/streams/test-driver");
      return new driver.TopologyTestDriver(topology, loaded.options);
    },
  };
}

async function load(path: string): Promise<ProgramModule> {
  try {
    const imported = (await import(pathToFileURL(path).href)) as ProgramModule;
    // Node.js finds only some named exports of a CommonJS module. The default export has all of them.
    return imported.default?.topology === undefined ? imported : imported.default;
  } catch (error) {
    if ((error as { readonly code?: string }).code !== "ERR_UNKNOWN_FILE_EXTENSION")
      throw new CliFailure(`${path} cannot be loaded: ${error}`, `to see where it fails, run: node ${path}`);
    const nextStep = "use Node 22.18 or later, or compile the file to JavaScript first";
    throw new CliFailure(`Node ${process.version} cannot load TypeScript: ${path}`, nextStep);
  }
}

/** Where to import the test driver from: the copy of `@blumfeld/streams` that the user's program uses, or else the one that this command has. */
function driverFor(path: string): string {
  const name = "@blumfeld/streams/test-driver";
  try {
    return pathToFileURL(createRequire(path).resolve(name)).href;
  } catch {
    return name;
  }
}

function isTopology(value: unknown): value is Topology {
  return typeof (value as Partial<Topology> | undefined)?.describe === "function";
}
