// An answer that is sent as lines of JSON, each as soon as it is known.
import { type Answer, answer } from "@blumfeld/service";

/** Lines are collected until they have this many characters, so that many small ones cost few writes. */
const chunkCharsMax = 16_384;

export const notStored = { "cache-control": "no-store" } as const;

/**
 * Sends each value as a line. `null` sends everything that was collected so far. If the source throws, the connection ends without a last line, so the source
 * has to yield its errors as values.
 */
export function linesAnswer(values: AsyncIterable<object | null>): Answer {
  return answer({
    headers: { ...notStored, "content-type": "application/x-ndjson", "x-content-type-options": "nosniff" },
    body: encodeLines(values),
  });
}

async function* encodeLines(values: AsyncIterable<object | null>): AsyncGenerator<string> {
  let chunk = "";
  for await (const value of values) {
    if (value !== null) chunk += `${JSON.stringify(value)}\n`;
    if (chunk !== "" && (value === null || chunk.length >= chunkCharsMax)) {
      yield chunk;
      chunk = "";
    }
  }
  if (chunk !== "") yield chunk;
}
