// The format string of `blum consume -f`, like kcat's: %t topic, %p partition, %o offset, %k key, %s value, %T timestamp, %h headers, %K and %S the lengths of
// key and value (-1 for null), %R the value's length as 4 bytes, %% a percent sign; \n, \t, \xNN. It is parsed once for all messages.
import type { Message } from "@blumfeld/client";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { readEscapes } from "@blumfeld/terminal/records/delimited";
import type { OutputSink } from "@blumfeld/terminal/records/streams";
import type { DecodedParts } from "./schema-output.ts";

type Piece = string | ((message: Message, nullText: string, decoded?: DecodedParts) => string | Uint8Array);

function binaryLength(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeInt32BE(length);
  return bytes;
}

function headersText(message: Message): string {
  return message.headers
    .map(({ key, value }) => `${key}=${value === null ? "NULL" : value.toString("utf8")}`)
    .join(",");
}

const directives: Readonly<Record<string, Exclude<Piece, string>>> = {
  t: ({ topic }) => topic,
  p: ({ partition }) => String(partition),
  o: ({ offset }) => String(offset),
  T: ({ timestamp }) => String(timestamp),
  k: ({ key }, nullText, decoded) => decoded?.key ?? key ?? nullText,
  s: ({ value }, nullText, decoded) => decoded?.value ?? value ?? nullText,
  h: headersText,
  K: ({ keyLength }) => String(keyLength),
  S: ({ valueLength }) => String(valueLength),
  R: ({ valueLength }, _, decoded) =>
    binaryLength(decoded?.value === undefined ? valueLength : Buffer.byteLength(decoded.value)),
};

export class MessageFormat {
  readonly #pieces: Piece[] = [];
  readonly #nullText: string;
  readonly #isTerminal: boolean;

  /** Parses the format string. `nullText` is printed for a null key or value. Throws a usage failure if the format string is wrong. */
  constructor(format: string, nullText: string, isTerminal = false) {
    this.#nullText = nullText;
    this.#isTerminal = isTerminal;
    for (const [, percent, plain] of format.matchAll(/%(.?)|((?:[^%\\]|\\.|\\$)+)/gs)) {
      if (plain !== undefined) this.#pieces.push(readEscapes(plain));
      else if (percent === "%") this.#pieces.push("%");
      else {
        const directive = directives[percent!];
        if (directive === undefined) {
          const known = Object.keys(directives).map((name) => `%${name}`);
          throw new CliFailure(`--format: %${percent} does not exist`, `use ${known.join(" ")} or %%`, exitCode.usage);
        }
        this.#pieces.push(directive);
      }
    }
  }

  /** Whether the format contains the directive with this letter. */
  has(letter: string): boolean {
    return this.#pieces.includes(directives[letter]!);
  }

  write(sink: OutputSink, message: Message, decoded?: DecodedParts): void {
    for (const piece of this.#pieces) {
      const part = typeof piece === "string" ? piece : piece(message, this.#nullText, decoded);
      const isTheirs = this.#isTerminal && typeof piece !== "string";
      sink.write(isTheirs ? plainText(Buffer.from(part as Uint8Array).toString(), { lines: true }) : part);
    }
  }
}
