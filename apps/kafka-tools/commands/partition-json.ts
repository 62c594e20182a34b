// Reads the JSON files of Kafka's tools: lists of partitions with further values for each. Errors name the file.
import { readFileSync } from "node:fs";
import { decodeText } from "@blumfeld/core/base";
import { CliFailure } from "@blumfeld/terminal/failure";

export interface JsonPartition {
  readonly topic: string;
  readonly partition: number;
  readonly [name: string]: unknown;
}

export function readJson(path: string): unknown {
  try {
    return JSON.parse(decodeText(readFileSync(path)));
  } catch (error) {
    throw new CliFailure(`${path} is not valid JSON: ${(error as Error).message}`);
  }
}

/** Reads a list of partitions from a file of the form `{"partitions": [{"topic": "foo", "partition": 1, …}], "version": 1}`. */
export function readPartitions(path: string): JsonPartition[] {
  const { partitions } = readJson(path) as { readonly partitions?: unknown };
  if (!Array.isArray(partitions)) throw new CliFailure(`${path} has no list "partitions"`);
  for (const [index, one] of partitions.entries())
    if (typeof one?.topic !== "string" || !Number.isSafeInteger(one?.partition) || one.partition < 0)
      throw new CliFailure(`${path}: partitions[${index}] needs a topic and a partition number`);
  return partitions as JsonPartition[];
}
