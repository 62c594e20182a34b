// Lets a node of `blum start --brokers` check records by the Schema Registry that its supervisor runs.
import { createInterface } from "node:readline";
import { stopLine } from "@blumfeld/host/stop-signals";
import type { CliIo } from "@blumfeld/terminal/io";
import { registryBesideVariable } from "../base/supervised.ts";

/**
 * Returns a function that tells the registry's address, or null until it is ready. Undefined if there is no such
 * registry.
 */
export function registryOfSupervisor({ environment }: CliIo): (() => string | null) | undefined {
  if (environment[registryBesideVariable] !== "1") return undefined;
  let url: string | null = null;
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line !== stopLine) url = line;
  });
  return () => url;
}
