// Asks the server what the characters of its East Asian character sets are in Unicode. The Web's decoders differ from it
// in thousands of them, such as all Korean syllables beyond KS X 1001, and a snapshot has the server's.
import type { TextDecoding } from "./character-sets.ts";

export type Query = (sql: string) => Promise<(string | null)[][]>;

/** The character sets, and whether they have characters of three bytes, which begin with 0x8F. */
const hasThreeBytes = new Map([
  ...["big5", "cp932", "euckr", "gb2312", "sjis"].map((name) => [name, false] as const),
  ...["eucjpms", "ujis"].map((name) => [name, true] as const),
]);

export class ServerCharacterSets {
  readonly #query: Query;
  readonly #known = new Map<string, TextDecoding>();

  constructor(query: Query) {
    this.#query = query;
  }

  /** Undefined if the character set was not learned, or need not be. */
  get(charset: string | null): TextDecoding | undefined {
    return this.#known.get(charset ?? "");
  }

  /** Returns a promise if one of these character sets has to be learned first. */
  learn(charsets: readonly (string | null)[]): Promise<void> | null {
    const name = charsets.find((each) => each !== null && hasThreeBytes.has(each) && !this.#known.has(each));
    if (name === undefined || name === null) return null;
    return this.#query(charactersQuery(name)).then(async (rows) => {
      const known = rows.filter(([, character]) => character !== null && character !== "?");
      const characters = new Map(known.map(([code, character]) => [Number(code), character!]));
      this.#known.set(name, decodingOf(characters, hasThreeBytes.get(name)!));
      await this.learn(charsets);
    });
  }
}

function charactersQuery(charset: string): string {
  const numbers = (values: readonly number[]): string =>
    `(${values.map((value) => `SELECT ${value} AS n`).join(" UNION ALL ")})`;
  const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, index) => from + index);
  const starts = [0, ...range(0x81, 126), ...(hasThreeBytes.get(charset) === true ? range(0x8fa1, 94) : [])];
  const codes = `SELECT s.n * 256 + h.n * 16 + l.n AS code FROM ${numbers(starts)} s, ${numbers(range(0, 16))} h, ${numbers(range(0, 16))} l`;
  const character = `CHAR(code USING ${charset})`;
  const isOne = `CHAR_LENGTH(${character}) = 1 AND HEX(${character}) = HEX(CHAR(code))`;
  return `SELECT code, CONVERT(${character} USING utf8mb4) FROM (${codes}) codes WHERE ${isOne}`;
}

/** A code without a character becomes a question mark, as in the server. */
function decodingOf(characters: ReadonlyMap<number, string>, canHaveThree: boolean): TextDecoding {
  return (bytes) => {
    let text = "";
    for (let at = 0; at < bytes.length;) {
      const first = bytes[at]!;
      const length = first < 0x80 || characters.has(first) ? 1 : canHaveThree && first === 0x8f ? 3 : 2;
      text += (at + length > bytes.length ? undefined : characters.get(bytes.readUIntBE(at, length))) ?? "?";
      at += length;
    }
    return text;
  };
}
