// Encodes and decodes the values of one schema. Generated functions do the work. If they refuse a value, it is processed again step by step, which accepts more
// forms of a value and finds the field that is wrong.
import { fitsOutline, type Outline } from "../outline/index.ts";
import { type CodecOptions, type SchemaCodec, ValueError } from "../schema.ts";
import { BadBytes, BytesIn, TooLarge } from "./bytes-in.ts";
import { encodeInto, misfit, type Write } from "./bytes-out.ts";
import { compileDecoder, type Decoder } from "./compiled-decoder.ts";
import { compileEncoder } from "./compiled-encoder.ts";
import { decodeWith } from "./decode.ts";
import { encodeWith } from "./encode.ts";
import { isStackOverflow } from "./limits.ts";
import { avroOutline } from "./outline.ts";
import { planOf, type Step } from "./plan.ts";
import type { AvroType } from "./types.ts";

export interface AvroCodecOptions extends CodecOptions {
  /**
   * Whether programs get values of their own for logical types, such as a text for a date. False: they get what Avro stores, such as the number of days.
   * Default: true.
   */
  readonly logicalTypes?: boolean;
  /**
   * Whether to generate code that reads and writes the values, which is faster. If `--disallow-code-generation-from-strings` forbids that, none is generated.
   * Default: true.
   */
  readonly isCompiled?: boolean;
}

export class AvroCodec implements SchemaCodec {
  readonly #type: AvroType;
  readonly #isStored: boolean;
  readonly #isCompiled: boolean;
  readonly #plan: Step;
  /**
   * The compiled functions of this codec. Each is created when it is first needed, because many codecs only read or only write. Undefined: not created yet.
   * Null: code cannot be generated.
   */
  #encoder: Write | null | undefined;
  #decoder: Decoder | null | undefined;
  #checked: Outline | null | undefined;

  constructor(type: AvroType, writer: AvroType, { logicalTypes = true, isCompiled = true }: AvroCodecOptions) {
    this.#type = type;
    this.#isStored = !logicalTypes;
    this.#isCompiled = isCompiled;
    this.#plan = planOf(writer, type, this.#isStored);
  }

  encode(value: unknown): Buffer {
    if (this.#encoder === undefined)
      this.#encoder = this.#isCompiled ? compileEncoder(this.#type, this.#isStored) : null;
    if (this.#encoder !== null) {
      try {
        return encodeInto(this.#encoder, value);
      } catch (error) {
        if (error !== misfit && !isStackOverflow(error)) throw error;
      }
    }
    return encodeWith(this.#type, value, this.#isStored);
  }

  /** Like `encode`, for a value that a person has typed: a member that its record does not have is refused. */
  encodeStrictly(value: unknown): Buffer {
    return encodeWith(this.#type, value, this.#isStored, true);
  }

  /** Decodes a value. Bytes after the value are ignored, as in Avro's Java library. */
  decode(bytes: Uint8Array): unknown {
    return this.#read(bytes, false);
  }

  /** Throws a ValueError unless the bytes are exactly one value, with nothing after it. If a fast check accepts the bytes, the value itself is not created. */
  check(bytes: Uint8Array): void {
    const outline = this.outline();
    if (outline === null || !fitsOutline(outline, bytes)) this.#read(bytes, true);
  }

  /** `decode` and `check` both read in this way, so that a value that is decoded is never too large to be checked. `isWhole`: no bytes may follow the value. */
  #read(bytes: Uint8Array, isWhole: boolean): unknown {
    if (this.#decoder === undefined) this.#decoder = this.#isCompiled ? compileDecoder(this.#plan) : null;
    if (this.#decoder !== null) {
      try {
        const source = new BytesIn(bytes);
        const value = this.#decoder(source);
        if (isWhole ? source.position === bytes.length : source.isWhole) return value;
      } catch (error) {
        if (error instanceof TooLarge) throw new ValueError(error.message);
        if (!(error instanceof BadBytes) && !isStackOverflow(error)) throw error;
      }
    }
    return decodeWith(this.#plan, bytes, isWhole);
  }

  outline(): Outline | null {
    if (this.#checked === undefined) this.#checked = avroOutline(this.#plan);
    return this.#checked;
  }
}
