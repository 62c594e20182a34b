// Parses JSON of records so that integers keep all their digits: those beyond 2^53 become bigints.

const longNumber = /\d{16}/;
const numberForm = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** Throws a SyntaxError if the text is not JSON. */
export function parseExact(text: string): unknown {
  const value: unknown = JSON.parse(text);
  // JSON.parse has already checked the text, so `ExactReader` can be simple.
  return longNumber.test(text) ? new ExactReader(text).value() : value;
}

class ExactReader {
  readonly #text: string;
  #at = 0;

  /** `text` must be valid JSON. */
  constructor(text: string) {
    this.#text = text;
  }

  value(): unknown {
    this.#skipSpace();
    switch (this.#text[this.#at]) {
      case "{":
        return this.#object();
      case "[":
        return this.#array();
      case '"':
        return this.#string();
      case "t":
        return this.#word(4, true);
      case "f":
        return this.#word(5, false);
      case "n":
        return this.#word(4, null);
      default:
        return this.#number();
    }
  }

  #object(): object {
    const object: Record<string, unknown> = {};
    this.#at++;
    while (!this.#takes("}")) {
      this.#skipSpace();
      const name = this.#string();
      this.#takes(":");
      const value = this.value();
      // An assignment to `__proto__` would change the object's prototype instead of adding a member of this name.
      if (name === "__proto__") Object.defineProperty(object, name, { value, enumerable: true, configurable: true });
      else object[name] = value;
      this.#takes(",");
    }
    return object;
  }

  #array(): unknown[] {
    const array: unknown[] = [];
    this.#at++;
    while (!this.#takes("]")) {
      array.push(this.value());
      this.#takes(",");
    }
    return array;
  }

  #string(): string {
    const start = this.#at;
    let end = start + 1;
    while (this.#text[end] !== '"') end += this.#text[end] === "\\" ? 2 : 1;
    this.#at = end + 1;
    return JSON.parse(this.#text.slice(start, end + 1)) as string;
  }

  #number(): number | bigint {
    numberForm.lastIndex = this.#at;
    const [digits] = numberForm.exec(this.#text)!;
    this.#at += digits.length;
    const number = Number(digits);
    return Number.isSafeInteger(number) || !/^-?\d+$/.test(digits) ? number : BigInt(digits);
  }

  #word<Value>(length: number, value: Value): Value {
    this.#at += length;
    return value;
  }

  #takes(mark: string): boolean {
    this.#skipSpace();
    if (this.#text[this.#at] !== mark) return false;
    this.#at++;
    return true;
  }

  #skipSpace(): void {
    while (/[ \t\r\n]/.test(this.#text[this.#at] ?? "x")) this.#at++;
  }
}
