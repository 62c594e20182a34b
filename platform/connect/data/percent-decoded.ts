// Decodes a part of a URL, as the drivers of databases do.

/** If a percent sign encodes nothing, the text stays as it is. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
