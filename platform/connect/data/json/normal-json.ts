// Recognizes JSON in the normal form, which is the text that `plainToJson` writes for the same value. Most programs write their JSON like this: without white
// space between the values, and with escapes only where JSON needs them. A sink that writes JSON can copy such text, and nobody has to parse it.
//
// This check may say no for text that is in the normal form, such as for an object with very many fields. The text is then parsed and written again, with the
// same result.
import { isUtf8 } from "node:buffer";

/** Text whose objects and arrays are nested more deeply than this is not recognized as JSON in the normal form. */
const levelsMax = 100;
/** The most fields that an object and all objects around it may have together. */
const fieldsMax = 1024;
/** Integers with more digits may not fit into 64 bits. */
const wholeDigitsMax = 18;
/** Numbers with a fraction and no more digits than this are read and written without any change. */
const fractionDigitsMax = 15;
/**
 * From 10^7 on, numbers with a fraction are written with an exponent, as in Java. So a number with a fraction may have at most this many digits before the
 * decimal point.
 */
const plainDigitsMax = 7;

const quote = 0x22;
const comma = 0x2c;
const minus = 0x2d;
const point = 0x2e;
const zero = 0x30;
const nine = 0x39;
const colon = 0x3a;
const openArray = 0x5b;
const backslash = 0x5c;
const closeArray = 0x5d;
const openObject = 0x7b;
const closeObject = 0x7d;
/**
 * The characters that may follow a backslash in JSON that is copied without being parsed. Escapes that begin with `\u` are rare, so JSON that contains them is
 * parsed and written again, with the same result.
 */
const escaped = new Set(Buffer.from('"\\btnfr'));

/**
 * The kinds of bytes in a string: ASCII characters (plain), the first and the later bytes of other characters (lead, continued), and bytes that the normal form
 * escapes or that end the string (special).
 */
const byteKinds = { plain: 0, special: 1, continued: 2, lead: 3 };
const kindOf = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (byte < 0x20 || byte === quote || byte === backslash) return byteKinds.special;
  if (byte < 0x80) return byteKinds.plain;
  if (byte < 0xc0) return byteKinds.continued;
  // Characters beyond U+FFFF have four bytes in UTF-8. The normal form of JSON contains them only as escapes.
  return byte < 0xf0 ? byteKinds.lead : byteKinds.special;
});

export class NormalJson {
  #bytes: Uint8Array = Buffer.alloc(0);
  #at = 0;
  /** How many of the bytes read so far are not the first byte of a character. The number of characters is smaller than the number of bytes by this value. */
  #continued = 0;
  #isAscii = true;
  /**
   * A hash of each field's name, to find objects in which a name occurs twice. Has the fields of the object that is being read, and of the objects around it.
   */
  readonly #names = new Int32Array(fieldsMax);
  #nameCount = 0;

  /** If the bytes are an object or an array in the normal form, returns the length of their text as a JavaScript string. Otherwise returns -1. */
  lengthOf(bytes: Buffer): number {
    const first = bytes[0];
    if (first !== openObject && first !== openArray) return -1;
    this.#bytes = bytes;
    this.#at = 0;
    this.#continued = 0;
    this.#isAscii = true;
    this.#nameCount = 0;
    const isNormal = this.#value(0) && this.#at === bytes.length && (this.#isAscii || isUtf8(bytes));
    return isNormal ? bytes.length - this.#continued : -1;
  }

  #value(level: number): boolean {
    switch (this.#bytes[this.#at]) {
      case quote:
        this.#at++;
        return this.#string() !== null;
      case openObject:
        return level < levelsMax && this.#object(level);
      case openArray:
        return level < levelsMax && this.#array(level);
      case 0x74:
        return this.#word("true");
      case 0x66:
        return this.#word("false");
      case 0x6e:
        return this.#word("null");
      default:
        return this.#number();
    }
  }

  #object(level: number): boolean {
    const bytes = this.#bytes;
    const names = this.#names;
    const firstName = this.#nameCount;
    this.#at++;
    if (this.#isPast(closeObject)) return true;
    do {
      if (!this.#isPast(quote)) return false;
      // JavaScript puts fields whose names are numbers before all others, so the fields could be in another order when the object is written again.
      const first = bytes[this.#at]!;
      if (first >= zero && first <= nine) return false;
      const name = this.#string();
      if (name === null || !this.#isPast(colon)) return false;
      // If two fields have the same name, parsing keeps only one of them, so the text would be different when the object is written again.
      for (let index = firstName; index < this.#nameCount; index++) if (names[index] === name) return false;
      if (this.#nameCount === fieldsMax) return false;
      names[this.#nameCount++] = name;
      if (!this.#value(level + 1)) return false;
    } while (this.#isPast(comma));
    this.#nameCount = firstName;
    return this.#isPast(closeObject);
  }

  #array(level: number): boolean {
    this.#at++;
    if (this.#isPast(closeArray)) return true;
    do if (!this.#value(level + 1)) return false;
    while (this.#isPast(comma));
    return this.#isPast(closeArray);
  }

  #isPast(byte: number): boolean {
    if (this.#bytes[this.#at] !== byte) return false;
    this.#at++;
    return true;
  }

  /** Reads a string, beginning after its opening quote. Returns a hash of the string. Returns null if `plainToJson` would write this string in another way. */
  #string(): number | null {
    const bytes = this.#bytes;
    const end = bytes.length;
    let hash = 0;
    for (let at = this.#at; at < end; at++) {
      const byte = bytes[at]!;
      hash = (Math.imul(hash, 31) + byte) | 0;
      const kind = kindOf[byte]!;
      if (kind === byteKinds.plain) continue;
      if (kind !== byteKinds.special) {
        this.#isAscii = false;
        if (kind === byteKinds.continued) this.#continued++;
      } else if (byte === quote) {
        this.#at = at + 1;
        return hash;
      } else if (byte !== backslash || !escaped.has(bytes[++at]!)) return null;
    }
    return null;
  }

  #word(word: string): boolean {
    for (let index = 0; index < word.length; index++)
      if (this.#bytes[this.#at++] !== word.charCodeAt(index)) return false;
    return true;
  }

  #number(): boolean {
    const isNegative = this.#isPast(minus);
    const isZero = this.#bytes[this.#at] === zero;
    const wholeDigits = this.#digits();
    if (wholeDigits === 0 || (isZero && wholeDigits > 1)) return false;
    if (!this.#isPast(point)) return wholeDigits <= wholeDigitsMax && !(isZero && isNegative);
    const start = this.#at;
    const digits = this.#digits();
    if (digits === 0 || wholeDigits > plainDigitsMax || wholeDigits + digits > fractionDigitsMax) return false;
    // In the normal form, the digits after the decimal point do not end with a zero, unless this zero is the only one of them, as in 3.0.
    if (this.#bytes[this.#at - 1] === zero) return digits === 1 && !(isZero && isNegative);
    // Numbers below 0.001 are written with an exponent.
    return !isZero || digits <= 3 || [start, start + 1, start + 2].some((at) => this.#bytes[at] !== zero);
  }

  /** Reads all digits that come next, and returns how many there were. */
  #digits(): number {
    const start = this.#at;
    for (let byte = this.#bytes[start]!; byte >= zero && byte <= nine;) byte = this.#bytes[++this.#at]!;
    return this.#at - start;
  }
}
