// Calls the machine's liblz4 with one context for all batches.
import { type CLibrary, lazyC } from "./c-functions.ts";
import type { StreamDecoder } from "./stream-decoder.ts";

/** 1.9.4. `mayHaveOffsetZero` is not tested with older versions. */
const versionMin = 10904;
/** lz4frame.h's LZ4F_VERSION. */
const frameApiVersion = 100;
const shortestMatchOfZeros = Buffer.alloc(4);

/** The format forbids a match with the offset 0, and other decoders refuse it. liblz4 accepts it, and writes zeros. */
export function mayHaveOffsetZero(output: Buffer): boolean {
  return output.includes(shortestMatchOfZeros);
}

function bind({ address, func }: CLibrary): StreamDecoder | null {
  if (func("int LZ4_versionNumber()")() < versionMin) return null;
  const create = func("intptr_t LZ4F_createDecompressionContext(void *context, unsigned int version)");
  const free = func("intptr_t LZ4F_freeDecompressionContext(void *context)");
  const decompress = func(
    "intptr_t LZ4F_decompress(void *context, void *output, void *outputBytes, void *input, void *inputBytes, void *options)",
  );
  // What the library returns through pointers. Each has 64 bits, of which a length needs the lower half.
  const created = new BigUint64Array(new ArrayBuffer(8));
  const written = new Uint32Array(new ArrayBuffer(8));
  const read = new Uint32Array(new ArrayBuffer(8));
  const writtenAddress = address(written);
  const readAddress = address(read);
  let context = 0n;
  let inputAddress = 0n;
  let inputBytes = 0;
  return {
    isDone: false,
    begin(frame) {
      if (!this.isDone) {
        // The reset function of 1.9.4 keeps the remaining content size of an unfinished frame.
        if (context !== 0n) free(context);
        context = create(created, frameApiVersion) === 0 ? created[0]! : 0n;
      }
      inputAddress = address(frame);
      inputBytes = frame.length;
    },
    step(output, bytesMax) {
      if (context === 0n) return -1;
      written[0] = bytesMax;
      read[0] = inputBytes;
      const status = decompress(context, output, writtenAddress, inputAddress, readAddress, null);
      inputBytes -= read[0];
      if (inputBytes > 0) inputAddress += BigInt(read[0]);
      this.isDone = status === 0 && inputBytes === 0;
      return status < 0 ? -1 : written[0];
    },
  };
}

export const lz4Stream = lazyC("liblz4.so.1", bind);
