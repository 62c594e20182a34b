// `kafka-delete-records`: deletes the records of partitions before given offsets.

import { CliFailure } from "@blumfeld/terminal/failure";
import type { CliIo } from "@blumfeld/terminal/io";
import type { Command } from "commander";
import { type KafkaToolFlags, kafkaTool } from "../base/kafka-tool.ts";
import { withAdmin } from "./client-properties.ts";
import { readPartitions } from "./partition-json.ts";

export function createKafkaDeleteRecordsCommand(io: CliIo): Command {
  return kafkaTool("kafka-delete-records", "Delete records of the given partitions down to the specified offset.")
    .requiredOption(
      "--offset-json-file <file>",
      'a file such as {"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}; offset -1 deletes all records',
    )
    .action((flags: KafkaToolFlags & { readonly offsetJsonFile: string }) => run(io, flags));
}

async function run(io: CliIo, flags: KafkaToolFlags & { readonly offsetJsonFile: string }): Promise<void> {
  const deletions = readPartitions(flags.offsetJsonFile).map(({ offset, partition, topic }) => {
    if (typeof offset === "number" && Number.isSafeInteger(offset) && offset >= -1)
      return { topic, partition, beforeOffset: offset };
    throw new CliFailure(`${flags.offsetJsonFile}: ${topic}-${partition} needs an offset of -1 or more`);
  });
  io.out("Executing records delete operation\n");
  const results = await withAdmin(io, flags, (admin) => admin.deleteRecords(deletions));
  io.out("Records delete operation completed:\n");
  for (const { error, lowWatermark, partition, topic } of results)
    io.out(
      `partition: ${topic}-${partition}\t${error === null ? `low_watermark: ${lowWatermark}` : `error: ${error.message}`}\n`,
    );
}
