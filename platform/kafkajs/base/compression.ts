// kafkajs's table of compression codecs. Blumfeld's client has all codecs built in, so it never uses a codec that a program registers here. But a program can
// take a codec from here and call it.
import { mebibyte } from "@blumfeld/core/base";
import { type CodecName, codecByName, DecompressionProblem } from "@blumfeld/core/compression";
import { CompressionTypes } from "./constants.ts";
import { KafkaJSNonRetriableError } from "./errors.ts";

const decompressedBytesMax = 128 * mebibyte;

const codecOf = (name: CodecName) => (): unknown => ({
  compress: ({ buffer }: { readonly buffer: Buffer }) => codecByName(name)!.compressAsync(buffer),
  async decompress(buffer: Buffer): Promise<Buffer> {
    const bytes = await codecByName(name)!.decompressAsync(buffer, { outputBytesMax: decompressedBytesMax });
    if (bytes instanceof DecompressionProblem) throw new KafkaJSNonRetriableError(bytes.toString());
    return bytes;
  },
});

export const CompressionCodecs: Record<1 | 2 | 3 | 4, () => unknown> = {
  [CompressionTypes.GZIP]: codecOf("gzip"),
  [CompressionTypes.Snappy]: codecOf("snappy"),
  [CompressionTypes.LZ4]: codecOf("lz4"),
  [CompressionTypes.ZSTD]: codecOf("zstd"),
};
