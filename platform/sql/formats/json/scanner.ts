// Reads JSON text step by step, without making JavaScript objects of it. The readers of columns take the values that they need, and the rest is skipped.

/** Thrown where the text is no JSON. */
export class BadJson extends Error {
  override readonly name = "BadJson";
}

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const colon = 0x3a;
const depthMax = 500;

/**
 * A backslash or a control character. If a record has none of these, each string simply ends at the next quote, and its characters need not be checked one by
 * one.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON does not allow them in a string
const special = /[\\\0-\x1f]/;
const numberForm = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** Whether the character can be a part of a number: a digit, `+`, `-`, `.`, `e` or `E`. */
const isInNumber = (code: number): boolean =>
  (code >= 0x30 && code <= 0x39) || code === 0x2b || code === 0x2d || code === 0x2e || (code | 0x20) === 0x65;

export class JsonScanner {
  text = "";
  at = 0;
  #isPlain = true;

  load(text: string): void {
    this.text = text;
    this.at = 0;
    this.#isPlain = !special.test(text);
  }

  /** Skips white space, and returns the code of the character after it, without moving past that. NaN: the text has ended. */
  peek(): number {
    let code = this.text.charCodeAt(this.at);
    while (code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09) code = this.text.charCodeAt(++this.at);
    return code;
  }

  /** Moves past the next character and returns true if it has this code. Otherwise returns false and stays. */
  takes(code: number): boolean {
    if (this.peek() !== code) return false;
    this.at++;
    return true;
  }

  fail(expected: string): never {
    const found = this.at < this.text.length ? `'${this.text.slice(this.at, this.at + 10)}'` : "the end";
    throw new BadJson(`invalid JSON: ${expected} is expected at character ${this.at + 1}, not ${found}`);
  }

  isNull(): boolean {
    if (this.peek() !== 0x6e) return false;
    this.#word("null");
    return true;
  }

  #word(word: string): void {
    if (!this.text.startsWith(word, this.at)) this.fail("a value");
    this.at += word.length;
  }

  string(): string {
    const start = this.at;
    const end = this.#stringEnd();
    const inner = this.text.slice(start + 1, end - 1);
    if (this.#isPlain || !inner.includes("\\")) return inner;
    try {
      return JSON.parse(this.text.slice(start, end)) as string;
    } catch {
      this.at = start;
      return this.fail("a string with valid escapes");
    }
  }

  /** Moves past the string that begins here, and returns the position after its closing quote. */
  #stringEnd(): number {
    const { text } = this;
    if (this.peek() !== quote) this.fail("a string");
    let end = this.at + 1;
    if (this.#isPlain) end = text.indexOf('"', end);
    else
      for (let code = text.charCodeAt(end); code !== quote; code = text.charCodeAt(++end)) {
        if (code === backslash) end++;
        else if (!(code >= 0x20)) return this.fail("a string without control characters, and with an end");
      }
    if (end < 0) this.fail("a string with an end");
    this.at = end + 1;
    return this.at;
  }

  /** Reads a value that is not a string, as its text: `12.5`, `true`. */
  plain(): string {
    const start = this.at;
    this.skip();
    return this.text.slice(start, this.at);
  }

  /** Reads an integer of up to 15 digits. NaN: the next value is something else, and the scanner has not moved past it. */
  smallInteger(): number {
    const { text } = this;
    let code = this.peek();
    let { at } = this;
    const isNegative = code === 0x2d;
    if (isNegative) code = text.charCodeAt(++at);
    const first = at;
    let number = 0;
    while (code >= 0x30 && code <= 0x39) {
      number = number * 10 + code - 0x30;
      code = text.charCodeAt(++at);
    }
    const length = at - first;
    if (length === 0 || length > 15 || code === 0x2e || code === 0x65 || code === 0x45) return Number.NaN;
    if (length > 1 && text.charCodeAt(first) === 0x30) return Number.NaN;
    this.at = at;
    return isNegative ? 0 - number : number;
  }

  /** Moves past the next value, of whatever kind. */
  skip(depth = 0): void {
    switch (this.peek()) {
      case quote:
        this.#stringEnd();
        return;
      case 0x7b:
        if (depth > depthMax) this.fail(`less than ${depthMax} levels`);
        return this.eachField(() => this.skip(depth + 1));
      case 0x5b:
        if (depth > depthMax) this.fail(`less than ${depthMax} levels`);
        return this.eachElement(() => this.skip(depth + 1));
      case 0x74:
        return this.#word("true");
      case 0x66:
        return this.#word("false");
      case 0x6e:
        return this.#word("null");
      default:
        this.#skipNumber();
    }
  }

  #skipNumber(): void {
    numberForm.lastIndex = this.at;
    if (!numberForm.test(this.text)) this.fail("a value");
    if (isInNumber(this.text.charCodeAt(numberForm.lastIndex))) this.fail("a number");
    this.at = numberForm.lastIndex;
  }

  /** Goes through the object that begins here, and calls `read` with the name of each field. `read` must move past the field's value. */
  eachField(read: (name: string) => void): void {
    if (!this.takes(0x7b)) this.fail("an object");
    if (this.takes(0x7d)) return;
    do {
      if (this.peek() !== quote) this.fail("a field's name in double quotes");
      const name = this.string();
      if (!this.takes(colon)) this.fail("':'");
      read(name);
    } while (this.takes(comma));
    if (!this.takes(0x7d)) this.fail("',' or '}'");
  }

  eachElement(read: () => void): void {
    if (!this.takes(0x5b)) this.fail("an array");
    if (this.takes(0x5d)) return;
    do read();
    while (this.takes(comma));
    if (!this.takes(0x5d)) this.fail("',' or ']'");
  }

  /**
   * Moves past the field's name and colon and returns true if the next field is the expected one. `quoted` is the expected name in its quotes. The scanner must
   * be at a quote.
   */
  isField(quoted: string): boolean {
    const { at: start, text } = this;
    // In V8, `startsWith` with a position is several times slower than this loop.
    for (let at = 1; at < quoted.length; at++) if (text.charCodeAt(start + at) !== quoted.charCodeAt(at)) return false;
    this.at += quoted.length;
    if (this.takes(colon)) return true;
    this.at = start;
    return false;
  }
}
