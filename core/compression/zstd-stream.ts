// Calls libzstd with one context for all batches: the library inside Node.js 22.15 and later, otherwise the machine's.
import { mebibyte } from "../base/index.ts";
import { type CLibrary, lazyC } from "./c-functions.ts";
import type { StreamDecoder } from "./stream-decoder.ts";

/** The context keeps memory for the largest window that it has seen. This is the window of the levels up to 19. */
export const zstdStreamWindowBytesMax = 8 * mebibyte;

/** 1.5.7, the version in the native package. Older versions accept some damaged frames that consumers refuse. */
const machineVersionMin = 10507;
/** The size of zstd.h's ZSTD_inBuffer and ZSTD_outBuffer, and the positions of their fields. */
const bufferBytes = 24;
const at = { address: 0, size: 8, position: 16 } as const;
const resetSessionOnly = 1;

function bind({ address, func }: CLibrary): StreamDecoder | null {
  const reset = func("intptr_t ZSTD_DCtx_reset(void *context, int what)");
  const decompress = func("intptr_t ZSTD_decompressStream(void *context, void *output, void *input)");
  const context = func("void *ZSTD_createDCtx()")();
  if (!context) return null;
  const input = new Uint8Array(new ArrayBuffer(bufferBytes));
  const output = new Uint8Array(new ArrayBuffer(bufferBytes));
  const inputFields = new DataView(input.buffer);
  const outputFields = new DataView(output.buffer);
  return {
    isDone: true,
    begin(frame) {
      if (!this.isDone) reset(context, resetSessionOnly);
      inputFields.setBigUint64(at.address, address(frame), true);
      inputFields.setUint32(at.size, frame.length, true);
      inputFields.setUint32(at.position, 0, true);
    },
    step(target, bytesMax) {
      outputFields.setBigUint64(at.address, address(target), true);
      outputFields.setUint32(at.size, bytesMax, true);
      outputFields.setUint32(at.position, 0, true);
      const status = decompress(context, output, input);
      this.isDone = status === 0 && inputFields.getUint32(at.position, true) === inputFields.getUint32(at.size, true);
      return status < 0 ? -1 : outputFields.getUint32(at.position, true);
    },
  };
}

/** The machine's library, if it has at least this version. Exported for the tests. */
export function zstdMachineStream(versionMin: number): () => StreamDecoder | null {
  return lazyC("libzstd.so.1", (library) =>
    library.func("unsigned int ZSTD_versionNumber()")() >= versionMin ? bind(library) : null,
  );
}

export const zstdStream = "zstd" in process.versions ? lazyC(null, bind) : zstdMachineStream(machineVersionMin);
