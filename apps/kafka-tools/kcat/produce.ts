// `kcat -P`: sends lines of standard input, or whole files, to a topic. Chooses the same partition for a key as librdkafka.
import { createReadStream, readFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import type { ProducerRecord } from "@blumfeld/client";
import type { CliIo } from "@blumfeld/terminal/io";
import { splitBytes } from "@blumfeld/terminal/records/delimited";
import { produceAll, type RecordRead } from "@blumfeld/terminal/records/produce-all";
import { inputOf } from "@blumfeld/terminal/records/streams";
import { Utf8Input } from "@blumfeld/terminal/records/text-input";
import { delimiterOf, type KcatFlags, messageCountMax, propertiesOf, topicOf, usage } from "./flags.ts";

export async function produceTopic(io: CliIo, files: readonly string[], flags: KcatFlags): Promise<void> {
  const topic = topicOf(flags);
  if (flags.l === true && files.length > 1) throw usage("Only one file allowed for line mode (-l)", "join them first");
  const properties = propertiesOf(io, flags, "producer");
  const partitioner = properties.partitioner ?? "consistent_random";
  delete properties.partitioner;
  properties["max.block.ms"] ??= String(Number(flags.m) * 1000);
  const isOwnHash = !partitioner.startsWith("murmur2");
  await produceAll(
    io,
    properties,
    records(io, topic, files, flags),
    false,
    isOwnHash ? { partitioner: byChecksum } : {},
  );
}

/**
 * Chooses the partition by the key's checksum, as librdkafka's partitioner `consistent_random` does. Returns null for a record without a key, so that the
 * client chooses one.
 */
function byChecksum({ key }: ProducerRecord, partitionCount: number): number | null {
  return key === null || key === undefined || key.length === 0 ? null : crc32(key) % partitionCount;
}

async function* records(
  io: CliIo,
  topic: string,
  files: readonly string[],
  flags: KcatFlags,
): AsyncGenerator<RecordRead> {
  const countMax = messageCountMax(flags);
  const partition = flags.p === undefined || flags.p === "-1" ? undefined : Number(flags.p);
  const common = { topic, partition, headers: (flags.H ?? []).map(headerOf) };
  const fixedKey = flags.k === undefined ? null : Buffer.from(flags.k);
  if (files.length > 0 && flags.l !== true) {
    for (const file of files) {
      const value = readFileSync(file);
      if (value.length > 0) yield { record: { ...common, key: fixedKey, value }, bytes: value.length };
    }
    return;
  }
  const delimiter = delimiterOf(flags.D);
  if (delimiter.length === 0) throw usage("Message delimiter -D must not be empty when producing", "leave -D out");
  const divider = flags.K === undefined ? null : delimiterOf(flags.K);
  const source = flags.l === true && files.length > 0 ? createReadStream(files[0]!) : inputOf(io);
  const nullIfEmpty = (bytes: Buffer): Buffer | null => (flags.Z === true && bytes.length === 0 ? null : bytes);
  let count = 0;
  let number = 0;
  // As in kcat, bytes are sent unchanged, whatever their encoding. There are two exceptions: a byte order mark at the beginning is removed, and text with the
  // byte order mark of UTF-16 is converted to UTF-8.
  for await (const line of splitBytes(new Utf8Input(source, undefined).read(), delimiter, { keepReturn: true })) {
    number++;
    if (line.length === 0) continue;
    const at = divider === null ? -1 : line.indexOf(divider);
    const key = at < 0 ? null : nullIfEmpty(line.subarray(0, at));
    const value = at < 0 ? line : nullIfEmpty(line.subarray(at + divider!.length));
    yield { record: { ...common, key: key ?? fixedKey, value }, bytes: line.length, place: { line: number } };
    if (flags.T === true) io.out(line.toString());
    if (++count >= countMax) return;
  }
}

function headerOf(text: string): [string, string | null] {
  const at = text.indexOf("=");
  if (at === 0 || text === "") throw usage('Expected -H "name=value.." or -H "name"', "give the header a name");
  return at < 0 ? [text, null] : [text.slice(0, at), text.slice(at + 1)];
}
