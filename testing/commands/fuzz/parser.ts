// Fuzzes the parsers in this process. For any frame, they may throw only MalformedMessage, must be fast, and must not allocate more than the frame holds. Valid
// frames must be read to their last byte and encoded to the same bytes again.

import { MalformedMessage, seededRandom } from "@blumfeld/core/base";
import { apis, decodeRequestHead, encodeRequestFrame, UnsupportedVersion } from "@blumfeld/core/protocol";
import type { SeedOutcome } from "../seeded/checks.ts";
import { randomRecords, requestShapes } from "./corpus.ts";
import { mutate } from "./mutate.ts";
import { FrameMaker, type RandomFrame } from "./random-frame.ts";

export type ParserReport = {
  readonly frames: number;
  readonly accepted: number;
  readonly refused: number;
  readonly slowestMs: number;
  readonly findings: readonly string[];
};

/**
 * Decoding a small frame takes microseconds. The limit allows for a pause of the machine. But it is exceeded if the parser trusts a huge element count in the
 * frame, and loops that many times.
 */
const frameMsMax = 1000;
const findingCountMax = 20;

/** Decodes a request frame. Returns null if the parser refuses it as malformed, or does not support its API or version. */
function decode(bytes: Buffer): { key: number; version: number; message: unknown; rest: number } | null {
  try {
    const head = decodeRequestHead(bytes.subarray(4), true);
    if ("unsupported" in head) return null;
    const message = head.api.decodeRequest(head.reader, head.version);
    return { key: head.api.key, version: head.version, message, rest: head.reader.rest };
  } catch (error) {
    if (error instanceof MalformedMessage) return null;
    throw error;
  }
}

function checkWhole(frame: RandomFrame): string | null {
  const decoded = decode(frame.bytes);
  if (decoded === null) return "refused a whole frame";
  if (decoded.rest !== 0) return `left ${decoded.rest} bytes of a whole frame`;
  const clientIdBytes = frame.bytes.readInt16BE(12);
  const clientId = clientIdBytes < 0 ? null : frame.bytes.toString("utf8", 14, 14 + clientIdBytes);
  const head = { correlationId: frame.bytes.readInt32BE(8), clientId };
  try {
    const again = Buffer.concat(
      encodeRequestFrame(decoded.key as never, decoded.version, head, decoded.message as never),
    );
    const twice = decode(again);
    if (twice === null || JSON.stringify(twice.message, exact) !== JSON.stringify(decoded.message, exact))
      return "wrote back another value";
  } catch (error) {
    // A frame can contain a tagged field whose struct has fields that do not exist in this version of the message. The encoder is right to refuse them, so this
    // is not a bug.
    if (!(error instanceof UnsupportedVersion)) throw error;
  }
  return null;
}

function exact(_: string, value: unknown): unknown {
  return typeof value === "bigint" ? value.toString() : value;
}

export function fuzzParser(options: { seed: number; frameCount: number }): ParserReport {
  const random = seededRandom(options.seed);
  const maker = new FrameMaker(random, () => randomRecords(random));
  const shapes = requestShapes("any");
  const findings: string[] = [];
  let accepted = 0;
  let refused = 0;
  let slowestMs = 0;
  for (let frames = 0; frames < options.frameCount && findings.length < findingCountMax; frames++) {
    const { apiKey, version, message } = shapes[frames % shapes.length]!;
    const whole = maker.request(apiKey, version, message, frames);
    const bytes = frames % 4 === 0 ? whole.bytes : mutate(whole, random);
    const reported = (what: string): string =>
      `${apis.get(apiKey)!.name} v${version}: ${what} (${bytes.toString("hex").slice(0, 400)})`;
    const startedMs = performance.now();
    try {
      if (bytes === whole.bytes) {
        const problem = checkWhole(whole);
        if (problem !== null) findings.push(reported(problem));
      }
      if (decode(bytes) === null) refused++;
      else accepted++;
    } catch (error) {
      findings.push(reported(`threw ${error instanceof Error ? `${error.name}: ${error.message}` : String(error)}`));
    }
    const tookMs = performance.now() - startedMs;
    if (tookMs > frameMsMax) findings.push(reported(`took ${tookMs.toFixed(0)} ms`));
    slowestMs = Math.max(slowestMs, tookMs);
  }
  return { frames: options.frameCount, accepted, refused, slowestMs, findings };
}

export function runParserSeed(seed: number): SeedOutcome {
  const { accepted, findings, refused } = fuzzParser({ seed, frameCount: 10_000 });
  return { failure: findings.length === 0 ? null : findings.join("\n"), trace: `${accepted} read, ${refused} refused` };
}
