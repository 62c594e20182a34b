// A value that is still JSON text, for sinks that write JSON. The text is in the normal form (`normal-json.ts`), so a sink can copy it: parsing the text and
// writing the value again would give the same bytes.
import { knownByMark } from "@blumfeld/core/base";
import { plainFromJson } from "./plain-json.ts";

export class UnparsedJson {
  static {
    knownByMark(UnparsedJson, "UnparsedJson");
  }

  /** The text of an object or an array in UTF-8. These bytes are a view of the fetched records: copy them if you keep them. */
  readonly bytes: Buffer;
  /** The length of the text as a JavaScript string, not in bytes. */
  readonly length: number;
  #value: unknown;

  constructor(bytes: Buffer, length: number) {
    this.bytes = bytes;
    this.length = length;
  }

  /** The value, as the converter would have returned it. It is parsed at the first use. */
  get value(): unknown {
    this.#value ??= plainFromJson(this.bytes.toString());
    return this.#value;
  }
}

/** Parses the value if it is an UnparsedJson. Returns any other value unchanged. */
export function parsed(value: unknown): unknown {
  return value instanceof UnparsedJson ? value.value : value;
}
