// Reads a Java client's properties file for commands. Warns once on standard error about lines that Java would read differently.
import { readFileSync } from "node:fs";
import {
  adminDefinitions,
  definitionOf,
  encodingWarnings,
  type Pair,
  parseProperties,
} from "@blumfeld/core/model/settings";
import type { CliIo } from "../io.ts";

const warned = new WeakMap<CliIo, Set<string>>();

/**
 * Reads the settings from a Java client's properties file, and warns about lines that Java would read differently. Throws the operating system's error, such as
 * ENOENT, if the file cannot be read.
 */
export function readClientFile(io: CliIo, path: string): Pair[] {
  const source = readFileSync(path);
  const reported = warned.get(io) ?? new Set();
  warned.set(io, reported);
  const isSecret = (name: string): boolean => definitionOf(adminDefinitions, name)?.type === "PASSWORD";
  if (!reported.has(path)) for (const { message } of encodingWarnings(path, source, isSecret)) io.error(`${message}\n`);
  reported.add(path);
  return parseProperties(source);
}
