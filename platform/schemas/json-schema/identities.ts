// Gives each JSON value a number that is the same for equal values, so that even large values can be compared quickly. 1 equals 1.0, and the order of keys does
// not count. The time to compute these numbers grows with the length of the JSON text.
import { isJsonArray, isJsonObject, type Json, JsonNumber } from "@blumfeld/core/json";
import { decimalOf } from "./decimal.ts";

export class Identities {
  readonly #numbers = new Map<string, number>();
  readonly #known = new WeakMap<object, number>();

  of(json: Json | undefined): number {
    if (json === undefined) return -1;
    if (typeof json !== "object" || json === null) return this.#numberOf(`${typeof json}${json}`);
    const known = this.#known.get(json);
    if (known !== undefined) return known;
    const number = this.#numberOf(this.#contentOf(json));
    this.#known.set(json, number);
    return number;
  }

  #contentOf(json: object): string {
    if (json instanceof JsonNumber) {
      const { digits, exponent } = decimalOf(json.text);
      return `number${digits}e${exponent}`;
    }
    if (isJsonArray(json)) return `[${json.map((item) => this.of(item)).join()}`;
    if (!isJsonObject(json)) throw new TypeError("no JSON value");
    const members = [...json].map(([key, member]) => `${this.#numberOf(`string${key}`)}:${this.of(member)}`);
    return `{${members.sort().join()}`;
  }

  #numberOf(content: string): number {
    let number = this.#numbers.get(content);
    if (number === undefined) {
      number = this.#numbers.size;
      this.#numbers.set(content, number);
    }
    return number;
  }
}
