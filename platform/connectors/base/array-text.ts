// Parses PostgreSQL's text form of arrays.

/** The elements of an array: texts, null for NULL, and inner arrays if the array has several dimensions. */
export type TextArray = (string | null | TextArray)[];

/** Reads the text of an array, such as `{1,NULL,"a b"}`. `delimiter` is a comma, except for arrays of the type box. */
export function arrayFrom(text: string, delimiter = ","): TextArray {
  let at = text.indexOf("{");
  if (at < 0) throw new TypeError(`${JSON.stringify(text.slice(0, 80))} is not a valid array`);
  const read = (): TextArray => {
    const elements: TextArray = [];
    at++;
    while (text[at] !== "}") {
      if (at >= text.length) throw new TypeError("an array has no end");
      if (text[at] === "{") elements.push(read());
      else if (text[at] === '"') elements.push(quoted());
      else {
        const start = at;
        while (text[at] !== delimiter && text[at] !== "}" && at < text.length) at++;
        const element = text.slice(start, at);
        elements.push(element === "NULL" ? null : element);
      }
      if (text[at] === delimiter) at++;
    }
    at++;
    return elements;
  };
  const quoted = (): string => {
    let value = "";
    for (at++; text[at] !== '"' && at < text.length; at++) {
      if (text[at] === "\\") at++;
      value += text[at];
    }
    at++;
    return value;
  };
  return read();
}
