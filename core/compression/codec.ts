// The common interface of the five codecs for a batch's records, and the ways in which decompression fails.

export type CodecName = "none" | "gzip" | "snappy" | "lz4" | "zstd";
/** The codec's id in the attributes of a batch. */
export type CodecId = 0 | 1 | 2 | 3 | 4;

export type DecompressionProblemCode =
  /** The decompressed data would be larger than `outputBytesMax`. This is detected before memory of that size is allocated. */
  | "too-large"
  /** The bytes are not in the codec's format, or are incomplete. */
  | "corrupt"
  /** A codec id that does not exist, or a codec whose native part is missing on this platform. */
  | "unsupported";

export class DecompressionProblem {
  readonly code: DecompressionProblemCode;
  readonly codec: string;
  /** Describes the problem for the broker's log output. Never contains data of the batch. */
  readonly detail: string;

  constructor(code: DecompressionProblemCode, codec: string, detail: string) {
    this.code = code;
    this.codec = codec;
    this.detail = detail;
  }

  toString(): string {
    return `${this.codec}: ${this.code}: ${this.detail}`;
  }
}

export interface DecompressionOptions {
  /** The most bytes that the decompressed data may have. Decompression allocates at most about twice as much, whatever size the input declares. */
  readonly outputBytesMax: number;
  /** Memory that `decompress` may overwrite, and of which it may return a view. It must not overlap the input. */
  readonly reusedOutput?: Buffer;
}

/** Kafka's lowest, highest and default level of a codec, for the settings `compression.gzip.level`, `compression.lz4.level` and `compression.zstd.level`. */
export interface CodecLevels {
  readonly minimum: number;
  readonly maximum: number;
  readonly default: number;
}

/**
 * Compresses and decompresses the records of a batch. Inputs are never changed, and can be reused as soon as a call has returned (for the `Later` methods, as
 * soon as the promise has settled). Outputs belong to the caller, except that the codec `none` returns its input.
 */
export interface Codec {
  readonly id: CodecId;
  readonly name: CodecName;
  /** The codec's lowest, highest and default level; null if it has no levels. */
  readonly levels: CodecLevels | null;
  /** Returns the compressed bytes. Throws CodecUnavailable if the codec needs a native package that is missing on this platform. */
  compress(bytes: Uint8Array, level?: number): Buffer;
  decompress(bytes: Uint8Array, options: DecompressionOptions): Buffer | DecompressionProblem;
  /** Like `compress` and `decompress`, on the thread pool: for data that would block the event loop for too long. */
  compressAsync(bytes: Uint8Array, level?: number): Promise<Buffer>;
  decompressAsync(bytes: Uint8Array, options: DecompressionOptions): Promise<Buffer | DecompressionProblem>;
}
