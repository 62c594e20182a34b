// Converts values to JSON text in UTF-8 and back, and checks them by their schema. What is checked is the text as readers will see it: without undefined
// properties, and with dates as text.
import { type CodecOptions, type SchemaCodec, ValueError } from "../schema.ts";
import { type Check, Run } from "./check-run.ts";
import { PatternWorkProblem } from "./pattern.ts";
import type { Resources } from "./resources.ts";
import { compileSchema } from "./validator.ts";
import { parseValue, writeValue } from "./values.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Creates the codec of a schema. Throws a `SchemaError` if the schema cannot be used for checks, for example because a reference leads nowhere. */
export function jsonCodec(
  resources: Resources,
  { areFormatsChecked, isDecodedValueChecked = false, writer }: CodecOptions,
): SchemaCodec {
  const check = compileSchema(resources, areFormatsChecked);
  return {
    encode(value) {
      const text = writeValue(value);
      checkValue(check, parseValue(text), text.length, false);
      return Buffer.from(text);
    },
    decode(bytes) {
      const text = decodeUtf8(bytes);
      const value = parseValue(text);
      if (writer !== undefined || isDecodedValueChecked) checkValue(check, value, text.length, writer !== undefined);
      return value;
    },
  };
}

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new ValueError("the bytes are not valid UTF-8");
  }
}

/** Checks a value by its schema. Throws a `ValueError` if it does not fit. `fillsDefaults` adds absent properties to the value. */
export function checkValue(check: Check, value: unknown, textLength: number, fillsDefaults: boolean): void {
  try {
    const failure = check(value, new Run(textLength, fillsDefaults), null);
    if (failure !== null) throw failure.toError();
  } catch (error) {
    throw error instanceof PatternWorkProblem ? new ValueError(error.message) : error;
  }
}
