// Splits compressed bytes into frames. LZ4 and Zstandard both write a sequence of frames, and have the same skippable
// frames between them.

const skippableMagicMask = 0xffff_fff0;
const skippableMagic = 0x184d2a50;
/** Kafka's clients write only one frame. There is a limit because each frame costs a call into the native library. */
const frameCountMax = 1024;

/**
 * Returns the frames of `bytes` in order, without skippable frames, which hold no data. If the frames are invalid or incomplete, returns a text that says why.
 */
export function splitFrames<Frame extends { readonly end: number }>(
  bytes: Buffer,
  frameMagic: number,
  readFrame: (bytes: Buffer, at: number) => Frame | string,
): Frame[] | string {
  const frames: Frame[] = [];
  let at = 0;
  for (let count = 0; at < bytes.length; count++) {
    if (count >= frameCountMax) return `more than ${frameCountMax} frames`;
    if (bytes.length - at < 8) return "additional bytes after a frame";
    const magic = bytes.readUInt32LE(at);
    if ((magic & skippableMagicMask) >>> 0 === skippableMagic) {
      at += 8 + bytes.readUInt32LE(at + 4);
      if (at > bytes.length) return "an incomplete skippable frame";
      continue;
    }
    if (magic !== frameMagic) return "the frame's magic number is missing";
    const frame = readFrame(bytes, at);
    if (typeof frame === "string") return frame;
    frames.push(frame);
    at = frame.end;
  }
  return frames.length > 0 ? frames : "no frame";
}
