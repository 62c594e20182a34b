// `kafka-dump-log`: prints segments, snapshots and indexes as text. `blum dump` reads more kinds of files and reports damage.
import { basename } from "node:path";
import type { Disk } from "@blumfeld/core/base";
import { fileNameOffset } from "@blumfeld/core/log";
import { parseWhole } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { OutputSink } from "@blumfeld/terminal/records/streams";
import { Command } from "commander";
import { required, withVersion } from "../base/kafka-tool.ts";
import type { RecordDecoder } from "../dump-log/record-decoders.ts";

interface DumpLogFlags {
  readonly files?: string;
  readonly printDataLog?: boolean;
  readonly deepIteration?: boolean;
  readonly indexSanityCheck?: boolean;
  readonly verifyIndexOnly?: boolean;
  readonly skipRecordMetadata?: boolean;
  readonly maxBytes: string;
  readonly maxMessageSize: string;
  readonly keyDecoderClass?: string | true;
  readonly valueDecoderClass?: string | true;
  readonly offsetsDecoder?: boolean;
  readonly transactionLogDecoder?: boolean;
  readonly clusterMetadataDecoder?: boolean;
  readonly remoteLogMetadataDecoder?: boolean;
  readonly shareGroupStateDecoder?: boolean;
}

const bytesMaxDefault = 0x7fff_ffff;

export function createKafkaDumpLogCommand(io: CliIo): Command {
  return withVersion(new Command("kafka-dump-log"))
    .description("Parse log files and dump their contents, also while a node writes them.")
    .option("--files <file1,file2,…>", "the files: segments, snapshots and indexes")
    .option("--print-data-log", "print the records' keys and values; implied by the decoders")
    .option("--deep-iteration", "print each record, not only batches")
    .option("--skip-record-metadata", "print only the records' contents")
    .option("--cluster-metadata-decoder", "decode the records as those of __cluster_metadata")
    .option("--offsets-decoder", "decode the records as those of __consumer_offsets")
    .option("--transaction-log-decoder", "decode the records as those of __transaction_state")
    .option("--share-group-state-decoder", "decode the records as those of __share_group_state")
    .option("--remote-log-metadata-decoder", "decode the records as those of __remote_log_metadata")
    .option("--key-decoder-class [class]", "the decoder of keys: StringDecoder, IntegerDecoder or LongDecoder")
    .option("--value-decoder-class [class]", "the decoder of values")
    .option("--index-sanity-check", "only check whether the index passes the checks of a node's start")
    .option("--verify-index-only", "only list index entries that do not match the segment")
    .option("--max-bytes <bytes>", "the most bytes to read from each segment", String(bytesMaxDefault))
    .option("--max-message-size <bytes>", "accepted; has no effect", "5242880")
    .action((flags: DumpLogFlags) => dumpLog(io, flags));
}

async function dumpLog(io: CliIo, flags: DumpLogFlags): Promise<void> {
  const files = required(flags.files, "files").split(",");
  const bytesMax = parseWhole("--max-bytes", flags.maxBytes, 1);
  const decoder = await decoderOf(flags);
  const [{ FileDisk }, { logLines }] = await Promise.all([
    import("@blumfeld/host/disk"),
    import("../dump-log/log-text.ts"),
  ]);
  const disk = new FileDisk();
  const options = {
    isDeep: flags.deepIteration === true || decoder !== null,
    decoder,
    skipRecordMetadata: flags.skipRecordMetadata === true,
    bytesMax,
  };
  const sink = new OutputSink(io);
  const gaps: string[] = [];
  try {
    for (const path of files) {
      sink.write(`Dumping ${path}\n`);
      if (!/\.(log|checkpoint)$/.test(path)) {
        await dumpBeside(io, sink, disk, path, flags);
        continue;
      }
      const file = disk.open(path, "read");
      const found: [number, number][] = [];
      try {
        for (const line of logLines(file, path, options, found)) {
          sink.write(`${line}\n`);
          if (sink.isFull) await sink.flush();
        }
      } finally {
        file.close();
      }
      if (found.length > 0) gaps.push(`Non-consecutive offsets in ${path}\n`);
      gaps.push(...found.map(([before, after]) => `  ${before} is followed by ${after}\n`));
    }
  } finally {
    await sink.flush();
  }
  io.error(gaps.join(""));
}

/** Prints a file that belongs to a segment: one of its indexes, or a snapshot of the producers' state. */
async function dumpBeside(io: CliIo, sink: OutputSink, disk: Disk, path: string, flags: DumpLogFlags): Promise<void> {
  const text = await import("../dump-log/index-text.ts");
  const kind = path.slice(path.lastIndexOf(".") + 1);
  if (kind === "txnindex") for (const line of text.transactionIndexLines(disk.readFile(path))) sink.write(`${line}\n`);
  else if (kind === "snapshot")
    for (const line of text.producerLines(path, disk.readFile(path))) sink.write(`${line}\n`);
  else if (kind !== "index" && kind !== "timeindex") io.error(`Ignoring unknown file ${path}\n`);
  else {
    const options = { sanityOnly: flags.indexSanityCheck === true, verifyOnly: flags.verifyIndexOnly === true };
    const lines = kind === "index" ? text.offsetIndexLines : text.timeIndexLines;
    const segment = disk.open(path.replace(/\.[^.]*$/, ".log"), "read");
    try {
      const base = fileNameOffset(basename(path)) ?? 0;
      for (const line of lines(path, disk.readFile(path), base, segment, options)) {
        if ("out" in line) sink.write(`${line.out}\n`);
        else io.error(`${line.error}\n`);
      }
    } finally {
      segment.close();
    }
  }
}

/**
 * Returns the decoder for keys and values, or null if records are not to be printed. If the options name several decoders, the first one is used, as in Kafka's
 * tool.
 */
async function decoderOf(flags: DumpLogFlags): Promise<RecordDecoder | null> {
  const decoders = await import("../dump-log/record-decoders.ts");
  const { keyDecoderClass, valueDecoderClass } = flags;
  if (flags.offsetsDecoder === true) return decoders.offsetsDecoder;
  if (flags.transactionLogDecoder === true) return decoders.transactionLogDecoder;
  if (flags.clusterMetadataDecoder === true) return decoders.clusterMetadataDecoder;
  if (flags.remoteLogMetadataDecoder === true) return decoders.remoteLogMetadataDecoder;
  if (flags.shareGroupStateDecoder === true) return decoders.shareGroupStateDecoder;
  if (flags.printDataLog !== true && keyDecoderClass === undefined && valueDecoderClass === undefined) return null;
  return decoders.plainDecoder(keyDecoderClass, valueDecoderClass);
}
