// Tests that the codecs can read their own output, and how they handle other input: concatenated, incomplete or damaged data, the output of other programs, and
// decompression bombs. Frames that no library here can write are built by hand from the formats' specifications.
import * as zlib from "node:zlib";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { gzipStream } from "./gzip-stream.ts";
import { type Codec, codecById, codecByName, codecs, DecompressionProblem, isCodecName } from "./index.ts";
import { lz4Stream } from "./lz4-stream.ts";
import { decodeStream } from "./stream-decoder.ts";
import { xxhash32 } from "./xxhash32.ts";
import { zstdOn } from "./zstd.ts";
import { zstdNodeLibrary, zstdPackageLibrary } from "./zstd-library.ts";
import { zstdMachineStream, zstdStream } from "./zstd-stream.ts";

const mebibyte = 1024 * 1024;
const gzip = codecByName("gzip")!;
const snappy = codecByName("snappy")!;
const lz4 = codecByName("lz4")!;
const node = zstdNodeLibrary();
const zstds: [string, Codec][] = [["zstd (package)", zstdOn(zstdPackageLibrary)]];
if (node !== null) zstds.push(["zstd (node)", zstdOn(() => node)]);
if (zstdStream() !== null) zstds.push(["zstd (stream)", codecByName("zstd")!]);
const packing: [string, Codec][] = [["gzip", gzip], ["snappy", snappy], ["lz4", lz4], ...zstds];

const reusedOutput = Buffer.alloc(20_000);

/** Decompresses in every way, and checks that all agree. `decompressAsync` never uses a stream decoder. */
async function both(codec: Codec, bytes: Buffer, outputBytesMax: number): Promise<Buffer | string> {
  const now = codec.decompress(bytes, { outputBytesMax });
  const later = await codec.decompressAsync(bytes, { outputBytesMax });
  const reused = codec.decompress(bytes, { outputBytesMax, reusedOutput });
  if (now instanceof DecompressionProblem) {
    expect((reused as DecompressionProblem).code).toBe(now.code);
    expect((later as DecompressionProblem).code).toBe(now.code);
    return now.code;
  }
  expect([now.equals(later as Buffer), now.equals(reused as Buffer)]).toEqual([true, true]);
  return now;
}

/** Checks that `output` has the expected bytes. Compares the buffers directly, because vitest's `toEqual` takes a second for a large buffer. */
function expectBytes(output: Buffer | string, expected: Uint8Array): void {
  if (typeof output === "string") expect(output).toBe("bytes");
  else if (!output.equals(expected)) expect(output).toEqual(expected);
}

/** Generates random data in which some parts compress well (one byte repeated many times) and others do not (random bytes). */
const payload = fc
  .array(
    fc.oneof(
      fc.uint8Array({ maxLength: 300 }),
      fc
        .tuple(fc.integer({ min: 0, max: 255 }), fc.integer({ min: 1, max: 70_000 }))
        .map(([b, n]) => Buffer.alloc(n, b)),
      fc.tuple(fc.string({ minLength: 1 }), fc.integer({ min: 1, max: 500 })).map(([s, n]) => Buffer.from(s.repeat(n))),
    ),
    { maxLength: 8 },
  )
  .map((pieces) => Buffer.concat(pieces));

test("ids and names are Kafka's; ids 5 to 7 and other names are nothing", () => {
  expect(codecs.map((codec) => [codec.id, codec.name])).toEqual([
    [0, "none"],
    [1, "gzip"],
    [2, "snappy"],
    [3, "lz4"],
    [4, "zstd"],
  ]);
  expect([5, 6, 7].map(codecById)).toEqual([null, null, null]);
  expect(codecByName("producer")).toBeNull();
  expect([isCodecName("zstd"), isCodecName("uncompressed")]).toEqual([true, false]);
});

describe.each(packing)("%s", (_name, codec) => {
  test("gives back what it packed, at once and later, at exactly the bound and not below", async () => {
    await fc.assert(
      fc.asyncProperty(payload, async (bytes) => {
        const compressed = codec.compress(bytes);
        expectBytes(await both(codec, compressed, bytes.length), bytes);
        expectBytes(await both(codec, await codec.compressAsync(bytes), bytes.length), bytes);
        if (bytes.length > 0) expect(await both(codec, compressed, bytes.length - 1)).toBe("too-large");
      }),
      { numRuns: 40 },
    );
  });

  test("packs at every end of its levels", () => {
    const bytes = Buffer.from("level ".repeat(1000));
    for (const level of codec.levels === null
      ? []
      : [codec.levels.minimum, codec.levels.maximum, codec.levels.default]) {
      expect(codec.decompress(codec.compress(bytes, level), { outputBytesMax: bytes.length })).toEqual(bytes);
    }
  });

  test("a cut input is corrupt wherever it is cut", async () => {
    const bytes = Buffer.from("cut somewhere ".repeat(20));
    const compressed = codec.compress(bytes);
    for (let length = 0; length < compressed.length; length++) {
      const output = await both(codec, compressed.subarray(0, length), bytes.length);
      // The first 16 bytes of a snappy stream are its header. A stream that is cut off right after its header is valid and has no data.
      if (codec.id === 2 && length === 16) expectBytes(output, Buffer.alloc(0));
      else expect([length, output]).toEqual([length, "corrupt"]);
    }
  });

  test("a damaged input gives a problem or bytes within the bound, the same in every way", async () => {
    const compressed = codec.compress(Buffer.from("damage ".repeat(300)));
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.tuple(fc.nat(compressed.length - 1), fc.nat(255)), { minLength: 1, maxLength: 5 }),
        async (flips) => {
          const damaged = Buffer.from(compressed);
          for (const [at, byte] of flips) damaged[at] = byte;
          const output = codec.decompress(damaged, { outputBytesMax: 5000 });
          const later = await codec.decompressAsync(damaged, { outputBytesMax: 5000 });
          // An input can be both corrupt and too large.
          if (output instanceof DecompressionProblem) expect(later).toBeInstanceOf(DecompressionProblem);
          else expect([output.length <= 5000, output.equals(later as Buffer)]).toEqual([true, true]);
        },
      ),
      { numRuns: 300 },
    );
  });

  test("noise is a problem", () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 200 }), (noise) => {
        const output = codec.decompress(noise, { outputBytesMax: 4400 });
        // A raw snappy block has neither a magic number nor a checksum, so random bytes may be a valid one.
        if (codec.id !== 2) expect(output).toBeInstanceOf(DecompressionProblem);
      }),
    );
  });

  test("joined outputs are read as one", async () => {
    const one = Buffer.from("one and ".repeat(50));
    const other = Buffer.from("the other");
    const joined = Buffer.concat([codec.compress(one), codec.compress(other)]);
    const whole = Buffer.concat([one, other]);
    expectBytes(await both(codec, joined, whole.length), whole);
    expect(await both(codec, joined, whole.length - 1)).toBe("too-large");
  });
});

/** The stream decoders that this machine has. Every version of libzstd reads valid frames. */
const streams = [
  { codec: gzip, decoder: gzipStream() },
  { codec: lz4, decoder: lz4Stream() },
  { codec: codecByName("zstd")!, decoder: zstdStream() ?? zstdMachineStream(0)() },
].filter(({ codec, decoder }) => decoder !== null || (codec === gzip && process.platform === "linux"));

describe.each(streams)("the stream decoder of $codec.name", ({ codec, decoder }) => {
  const decode = (bytes: Buffer, outputBytesMax: number, reusedOutput?: Buffer) =>
    decodeStream(decoder, bytes, reusedOutput === undefined ? { outputBytesMax } : { outputBytesMax, reusedOutput });

  test("reads valid input without the plain path, also after an input that it did not finish", () => {
    fc.assert(
      fc.property(payload, fc.integer({ min: 500, max: 100_000 }), (bytes, bufferBytes) => {
        const compressed = codec.compress(bytes);
        expect(decode(compressed.subarray(0, -1), bytes.length)).toBeNull();
        expectBytes(decode(compressed, bytes.length, Buffer.alloc(bufferBytes, "old"))!, bytes);
        if (bytes.length > 0) expect(decode(compressed, bytes.length - 1)).toBe("too-large");
        expectBytes(decode(compressed, bytes.length)!, bytes);
      }),
      { numRuns: 20 },
    );
  });

  test("returns a view only of the caller's buffer, which no other call changes", () => {
    const buffer = Buffer.alloc(100);
    const [lent, owned] = [buffer, undefined, undefined].map(
      (output, index) => decode(codec.compress(Buffer.from(`batch ${index}`)), 100, output) as Buffer,
    );
    expect([lent!.buffer === buffer.buffer, String(lent), String(owned)]).toEqual([true, "batch 0", "batch 1"]);
  });
});

describe("snappy", () => {
  test("one raw block is read, as clients without Java's framing send it", async () => {
    // A raw snappy block: the decompressed length (11), then one literal of 11 bytes.
    const raw = Buffer.concat([Buffer.from([11, 10 << 2]), Buffer.from("hello world")]);
    expectBytes(await both(snappy, raw, 11), Buffer.from("hello world"));
    expect(await both(snappy, raw, 10)).toBe("too-large");
  });

  test("is written as Java's stream: its header, then chunks of at most 32 KiB", () => {
    const compressed = snappy.compress(Buffer.alloc(70_000));
    expect(compressed.subarray(0, 16).toString("hex")).toBe("82534e41505059000000000100000001");
    let chunks = 0;
    for (let at = 16; at < compressed.length; at += 4 + compressed.readInt32BE(at)) chunks++;
    expect(chunks).toBe(3);
  });

  test.each(["7fffffff", "ffffffff", "80000000"])(
    "a chunk length of 0x%s is corrupt (CVE-2023-34455)",
    async (length) => {
      const bytes = Buffer.from(`82534e41505059000000000100000001${length}`, "hex");
      expect(await both(snappy, bytes, 100 * mebibyte)).toBe("corrupt");
    },
  );

  test("a block that declares more than it can hold is corrupt, before anything is allocated", async () => {
    expect(await both(snappy, Buffer.from("ffffffff0f00", "hex"), 2 ** 33)).toBe("corrupt");
    expect(await both(snappy, Buffer.from("ffffffffff0f00", "hex"), 2 ** 33)).toBe("corrupt");
  });
});

/** Builds an LZ4 frame from its parts. `body` holds the blocks, each with its four-byte size before it. */
function lz4Frame(options: {
  flags: number;
  contentBytes?: number;
  checksumOverMagic?: boolean;
  body: Buffer;
}): Buffer {
  const size = Buffer.alloc(options.contentBytes === undefined ? 0 : 8);
  if (options.contentBytes !== undefined) size.writeBigUInt64LE(BigInt(options.contentBytes));
  const magic = Buffer.from("04224d18", "hex");
  const descriptor = Buffer.concat([Buffer.from([options.flags, 0x40]), size]);
  const hashed = options.checksumOverMagic === true ? Buffer.concat([magic, descriptor]) : descriptor;
  return Buffer.concat([
    magic,
    descriptor,
    Buffer.from([(xxhash32(hashed) >>> 8) & 0xff]),
    options.body,
    Buffer.alloc(4),
  ]);
}

function storedBlock(text: string): Buffer {
  const word = Buffer.alloc(4);
  word.writeUInt32LE(0x8000_0000 + text.length);
  return Buffer.concat([word, Buffer.from(text)]);
}

describe("lz4", () => {
  test("xxHash32 gives the published answers", () => {
    expect(xxhash32(Buffer.from(""))).toBe(0x02cc5d05);
    expect(xxhash32(Buffer.from("a"))).toBe(0x550d7456);
    expect(xxhash32(Buffer.from("Nobody inspects the spammish repetition"))).toBe(0xe2293b2f);
  });

  test("a frame with its right header checksum, a content size, a wrong content size", async () => {
    const body = storedBlock("stored");
    expectBytes(await both(lz4, lz4Frame({ flags: 0x60, body }), 100), Buffer.from("stored"));
    expectBytes(await both(lz4, lz4Frame({ flags: 0x68, contentBytes: 6, body }), 100), Buffer.from("stored"));
    expect(await both(lz4, lz4Frame({ flags: 0x68, contentBytes: 7, body }), 100)).toBe("corrupt");
    expect(await both(lz4, lz4Frame({ flags: 0x68, contentBytes: 2 ** 50, body }), 100)).toBe("corrupt");
  });

  test("a header checksum over the magic too, as very old clients wrote it, is read; any other is not", async () => {
    const old = lz4Frame({ flags: 0x60, checksumOverMagic: true, body: storedBlock("old") });
    expect(old[6]).not.toBe(lz4Frame({ flags: 0x60, body: storedBlock("old") })[6]);
    const before = Buffer.from(old);
    expectBytes(await both(lz4, old, 100), Buffer.from("old"));
    expect(old).toEqual(before);
    old[6] = (old[6]! + 1) & 0xff;
    expect(await both(lz4, old, 100)).toBe("corrupt");
  });

  test("block and content checksums are checked", async () => {
    const text = "checked ".repeat(40);
    const library = (await import("lz4-napi")) as unknown as {
      compressFrameSync(b: Buffer, o: { contentChecksum: boolean; blockChecksums: boolean }): Buffer;
    };
    for (const options of [
      { contentChecksum: true, blockChecksums: false },
      { contentChecksum: false, blockChecksums: true },
    ]) {
      const compressed = library.compressFrameSync(Buffer.from(text), options);
      expectBytes(await both(lz4, compressed, 1000), Buffer.from(text));
      const at = options.contentChecksum ? compressed.length - 1 : compressed.length - 5;
      compressed[at]! ^= 0xff;
      expect(await both(lz4, compressed, 1000)).toBe("corrupt");
    }
  });

  test("frames whose blocks build on the ones before are read", async () => {
    // In the header of an LZ4 frame, the flags 0x40 mean version 1 with linked blocks: the second block copies six bytes from the first.
    const copy = Buffer.from([0x02, 6, 0, 0x50, ...Buffer.from("after")]);
    const word = Buffer.alloc(4);
    word.writeUInt32LE(copy.length);
    const body = Buffer.concat([storedBlock("before"), word, copy]);
    expectBytes(await both(lz4, lz4Frame({ flags: 0x40, body }), 100), Buffer.from("beforebeforeafter"));
  });

  test.each([4, 19, 200].flatMap((match) => [12, 200].map((tail) => [match, tail])))(
    "a match of %i bytes before %i literals cannot have the offset 0, or reach the previous output",
    async (match, tail) => {
      const frameWith = (offset: number): Buffer => {
        const first = match < 19 ? [0x10 + match - 4, 0x61, offset, 0] : [0x1f, 0x61, offset, 0, match - 19];
        const last = tail < 15 ? [tail << 4] : [0xf0, tail - 15];
        const block = Buffer.concat([Buffer.from([...first, ...last]), Buffer.alloc(tail, "z")]);
        return lz4Frame({ flags: 0x40, body: Buffer.concat([Buffer.from([block.length, 0, 0, 0]), block]) });
      };
      for (const offset of [0, 2, 100]) {
        expectBytes(await both(lz4, frameWith(1), 1000), Buffer.from("a".repeat(1 + match) + "z".repeat(tail)));
        expect(await both(lz4, frameWith(offset), 1000)).toBe("corrupt");
      }
    },
  );

  test("bytes after the frame are corrupt", async () => {
    const bytes = Buffer.concat([lz4.compress(Buffer.from("x")), Buffer.from("garbage!")]);
    expect(await both(lz4, bytes, 100)).toBe("corrupt");
  });
});

function zstdBlock(type: number, size: number, isLast: boolean, body: Buffer): Buffer {
  const word = Buffer.alloc(3);
  word.writeUIntLE((size << 3) | (type << 1) | (isLast ? 1 : 0), 0, 3);
  return Buffer.concat([word, body]);
}

/**
 * A zstd frame that decompresses to the letter x, repeated `blocks` × `runBytes` times. Each block has four bytes: a header with the number of repetitions, and
 * the letter.
 */
function zstdRuns(header: string, blocks: number, runBytes = 128 * 1024): Buffer {
  const pieces: Uint8Array[] = [Buffer.from(`28b52ffd${header}`, "hex")];
  for (let block = 0; block < blocks; block++) {
    pieces.push(zstdBlock(1, runBytes, block === blocks - 1, Buffer.from("x")));
  }
  return Buffer.concat(pieces);
}

describe.each(zstds)("%s", (_name, zstd) => {
  test("a frame without a content size is read", async () => {
    // The header "0038" declares no content size and a window of 128 KiB, like the beginning of a stream from Java.
    expectBytes(await both(zstd, zstdRuns("0038", 3), 3 * 128 * 1024), Buffer.alloc(3 * 128 * 1024, "x"));
  });

  test("a window above 128 MiB is corrupt, 2 GiB and more too", async () => {
    expectBytes(await both(zstd, zstdRuns("0088", 1), mebibyte), Buffer.alloc(128 * 1024, "x"));
    expect(await both(zstd, zstdRuns("0089", 1), mebibyte)).toBe("corrupt");
    expect(await both(zstd, zstdRuns("00a8", 1), mebibyte)).toBe("corrupt");
    expect(await both(zstd, zstdRuns("00ff", 1), mebibyte)).toBe("corrupt");
  });

  test("a declared size above the bound is too large, one that the blocks cannot give corrupt", async () => {
    const declared = Buffer.alloc(8);
    declared.writeBigUInt64LE(BigInt(128 * 1024));
    expect(await both(zstd, zstdRuns(`e0${declared.toString("hex")}`, 1), 128 * 1024 - 1)).toBe("too-large");
    expectBytes(
      await both(zstd, zstdRuns(`e0${declared.toString("hex")}`, 1), 128 * 1024),
      Buffer.alloc(128 * 1024, "x"),
    );
    declared.writeBigUInt64LE(2n ** 60n);
    expect(await both(zstd, zstdRuns(`e0${declared.toString("hex")}`, 1), mebibyte)).toBe("corrupt");
  });

  test("a declared size below what comes is corrupt or too large, and stays bounded", async () => {
    const declared = Buffer.alloc(8);
    declared.writeBigUInt64LE(128n * 1024n);
    const output = await both(zstd, zstdRuns(`e0${declared.toString("hex")}`, 400), mebibyte);
    expect(["corrupt", "too-large"]).toContain(output);
  });

  test("many small blocks that could pass the bound but do not are read", async () => {
    // Each compressed block below decompresses to only 100 bytes, but its header does not say so. Judged by the headers alone, the 500 blocks could have 128
    // KiB each and exceed the limit. They must be accepted all the same.
    const literals = Buffer.alloc(2);
    literals.writeUInt16LE((100 << 4) | 0x05);
    const block = Buffer.concat([literals, Buffer.from("y"), Buffer.from([0])]);
    const pieces: Uint8Array[] = [Buffer.from("28b52ffd0058", "hex")];
    for (let at = 0; at < 500; at++) pieces.push(zstdBlock(2, block.length, at === 499, block));
    const bytes = Buffer.concat(pieces);
    const whole = Buffer.alloc(50_000, "y");
    expectBytes(await both(zstd, bytes, 50_000), whole);
    expectBytes(await both(zstd, bytes, mebibyte), whole);
    expectBytes(await both(zstd, bytes, 64 * mebibyte), whole);
    expect(await both(zstd, bytes, 49_999)).toBe("too-large");
  });

  test("skippable frames are skipped, bytes after the frames are corrupt", async () => {
    const skippable = Buffer.from("502a4d180300000000000a", "hex");
    const frame = zstd.compress(Buffer.from("payload"));
    expectBytes(await both(zstd, Buffer.concat([skippable, frame, skippable]), 7), Buffer.from("payload"));
    expect(await both(zstd, Buffer.concat([frame, Buffer.from("garbage!")]), 7)).toBe("corrupt");
    expect(await both(zstd, skippable, 7)).toBe("corrupt");
  });

  test("more than 1024 frames are corrupt", async () => {
    const frame = zstd.compress(Buffer.from("x"));
    expectBytes(await both(zstd, Buffer.concat(Array(1024).fill(frame)), 1024), Buffer.alloc(1024, "x"));
    expect(await both(zstd, Buffer.concat(Array(1025).fill(frame)), 2000)).toBe("corrupt");
  });
});

describe("bombs take no more memory than about twice the bound", () => {
  const outputBytesMax = 4 * mebibyte;
  const slackBytes = 24 * mebibyte;
  const gzipMember = zlib.gzipSync(Buffer.alloc(8 * mebibyte), { level: 9 });
  // A block that decompresses to 4 MiB: it has one literal and one match, whose length takes 16 KiB of length bytes.
  const lz4Body = (() => {
    const lengthBytes = Math.floor((4 * mebibyte - 20 - 19) / 255);
    const block = Buffer.concat([
      Buffer.from([0x1f, 0x61, 1, 0]),
      Buffer.alloc(lengthBytes, 255),
      Buffer.from([0, 0x50]),
    ]);
    const whole = Buffer.concat([block, Buffer.from("tail!")]);
    const word = Buffer.alloc(4);
    word.writeUInt32LE(whole.length);
    return Buffer.concat([word, whole]);
  })();
  const lz4Bomb = (blocks: number) => {
    const header = Buffer.from("04224d186070", "hex");
    const checksum = Buffer.from([(xxhash32(header.subarray(4)) >>> 8) & 0xff]);
    return Buffer.concat([header, checksum, ...Array(blocks).fill(lz4Body), Buffer.alloc(4)]);
  };
  const snappyChunk = snappy.compress(Buffer.alloc(32 * 1024)).subarray(16);
  const bombs: [string, Codec, Buffer][] = [
    ["gzip", gzip, Buffer.concat(Array(64).fill(gzipMember))],
    ["snappy", snappy, Buffer.concat([snappy.compress(Buffer.alloc(0)), ...Array(16_384).fill(snappyChunk)])],
    ["lz4", lz4, lz4Bomb(128)],
    ...zstds.map(([name, codec]): [string, Codec, Buffer] => [name, codec, zstdRuns("0058", 4096)]),
    ...zstds.map(([name, codec]): [string, Codec, Buffer] => [
      `${name}, an honest start`,
      codec,
      Buffer.concat([
        Buffer.from("28b52ffd0058", "hex"),
        zstdBlock(0, 1, false, Buffer.from("x")),
        zstdRuns("0058", 4096).subarray(6),
      ]),
    ]),
  ];

  test.each(bombs)("%s, 512 MiB packed", async (_name, codec, bomb) => {
    const before = process.resourceUsage().maxRSS;
    expect(codec.decompress(bomb, { outputBytesMax })).toMatchObject({ code: "too-large" });
    expect(await codec.decompressAsync(bomb, { outputBytesMax })).toMatchObject({ code: "too-large" });
    const grownBytes = (process.resourceUsage().maxRSS - before) * 1024;
    expect(grownBytes).toBeLessThan(2 * outputBytesMax + slackBytes);
  });

  test("the lz4 bomb is a frame, so that its refusal is not for being malformed", () => {
    const output = lz4.decompress(lz4Bomb(1), { outputBytesMax });
    expect((output as Buffer).length).toBeGreaterThan(3.9 * mebibyte);
  });
});
