// `blum kcat`: accepts kcat's command line and writes the same output, for existing scripts.

import { collect } from "@blumfeld/terminal/connection/flags";
import type { CliIo } from "@blumfeld/terminal/io";
import { Command } from "commander";
import { type KcatFlags, modeOf } from "./flags.ts";

const examples = `
Examples:
  echo hello | blum kcat -P -t orders -b kafka:9092
  blum kcat -C -t orders -e -q -f 'Topic %t [%p] at offset %o: key %k: %s\\n'
  blum kcat -C -t orders -o -10 -e -J
  blum kcat -G billing orders payments
  blum kcat -L
  blum kcat -Q -t orders:0:1700000000000

Format: %s value, %S its length, %R the same as 4 bytes, %k key, %K its length, %T timestamp, %h headers, %t topic, %p partition, %o offset.`;

export function createKcatCommand(io: CliIo): Command {
  return new Command("kcat")
    .description("Produce, consume and list metadata with kcat's options.")
    .argument("[files or topics...]")
    .option("-P", "produce lines of standard input, or each file as one message")
    .option("-C", "consume a topic")
    .option("-G <group>", "consume topics as a member of a consumer group")
    .option("-L", "list brokers, topics and partitions")
    .option("-Q", "query offsets by time: -t topic:partition:timestamp")
    .option("-b <host:port,…>", "brokers to connect to first")
    .option("-t <topic>", "the topic; for -Q as above, may be repeated", collect)
    .option("-p <partition>", "the partition")
    .option("-o <offset>", "beginning, end, stored, 5, -5, s@START or e@STOP in milliseconds", collect)
    .option("-c <count>", "exit after this many messages")
    .option("-e", "exit at the end of the topic")
    .option("-q", "print only messages")
    .option("-f <format>", "the format of each message, see below")
    .option("-J", "print messages, metadata or offsets as JSON")
    .option("-D <delimiter>", "the delimiter between messages", "\\n")
    .option("-K <delimiter>", "the delimiter between key and value")
    .option("-k <key>", "the key of messages without one")
    .option("-H <name=value>", "a header; may be repeated", collect)
    .option("-Z", "produce empty keys and values as null; print null and empty ones as NULL")
    .option("-s <[key=|value=]letters>", "decode binary numbers: b B h H i I q Q, < and >, c, s, $", collect)
    .option("-z <codec>", "none, gzip, snappy, lz4 or zstd")
    .option("-l", "produce each line of the file as a message")
    .option("-T", "also print the messages that are sent")
    .option("-F <file>", "a settings file (default: $KCAT_CONFIG or ~/.config/kcat.conf)")
    .option("-X <name=value>", "a setting by librdkafka's or Kafka's name; may be repeated", collect)
    .option("--profile <name>", "the name of a cluster saved with `blum profile`")
    .option("-m <seconds>", "the longest time to wait for the cluster, in seconds", "5")
    .option("-d <contexts>", "accepted; has no effect")
    .option("-E", "accepted; has no effect")
    .option("-O", "accepted; has no effect")
    .option("-u", "accepted; has no effect: output is never buffered")
    .option("-v", "accepted; has no effect")
    .addHelpText("after", examples)
    .action((names: string[], flags: KcatFlags) => run(io, names, flags));
}

async function run(io: CliIo, names: readonly string[], flags: KcatFlags): Promise<void> {
  const mode = modeOf(flags, io.input === undefined && process.stdin.isTTY === true);
  const load = { metadata: () => import("./metadata.ts"), consume: () => import("./consume.ts") };
  if (mode === "list") return (await load.metadata()).listMetadata(io, flags);
  if (mode === "query") return (await load.metadata()).queryOffsets(io, flags);
  if (mode === "consume") return (await load.consume()).consumeTopic(io, flags);
  if (mode === "group") return (await load.consume()).consumeGroup(io, names, flags);
  return (await import("./produce.ts")).produceTopic(io, names, flags);
}
