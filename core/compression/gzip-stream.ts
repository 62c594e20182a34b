// Calls the zlib inside Node.js with one z_stream for all batches. node:zlib creates a stream and its buffers each time.
import { type CLibrary, lazyC } from "./c-functions.ts";
import type { StreamDecoder } from "./stream-decoder.ts";

/** The size of zlib.h's z_stream, which inflateInit2_ verifies, and the positions of its fields. */
const streamBytes = 112;
const at = { nextIn: 0, availIn: 8, nextOut: 24, availOut: 32 } as const;
/** A window of 32 KiB, and the gzip format only. */
const gzipWindowBits = 15 + 16;
const zFinish = 4;
const zStreamEnd = 1;
const zBufError = -5;

function bind({ address, func }: CLibrary): StreamDecoder | null {
  const init = func("int inflateInit2_(void *stream, int windowBits, const char *version, int streamBytes)");
  const reset = func("int inflateReset(void *stream)");
  const inflate = func("int inflate(void *stream, int flush)");
  const stream = new Uint8Array(new ArrayBuffer(streamBytes));
  const fields = new DataView(stream.buffer);
  if (init(stream, gzipWindowBits, "1", streamBytes) !== 0) return null;
  return {
    isDone: false,
    begin(input) {
      reset(stream);
      fields.setBigUint64(at.nextIn, address(input), true);
      fields.setUint32(at.availIn, input.length, true);
    },
    step(output, bytesMax) {
      fields.setBigUint64(at.nextOut, address(output), true);
      fields.setUint32(at.availOut, bytesMax, true);
      const status = inflate(stream, zFinish);
      this.isDone = status === zStreamEnd && fields.getUint32(at.availIn, true) === 0;
      return this.isDone || status === zBufError ? bytesMax - fields.getUint32(at.availOut, true) : -1;
    },
  };
}

export const gzipStream = lazyC(null, bind);
