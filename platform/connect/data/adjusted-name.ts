// Debezium's ways to make names that Avro accepts, for its connectors and its transforms.

/** The values of `schema.name.adjustment.mode` and `field.name.adjustment.mode`. */
export type NameAdjustment = "none" | "avro" | "avro_unicode";

/** Makes a name fit for Avro, for `schema.name.adjustment.mode` and `field.name.adjustment.mode`. A schema's name may have dots, a field's may not. */
export function adjustedName(name: string, mode: NameAdjustment, isField = false): string {
  if (mode === "none") return name;
  const isUnicode = mode === "avro_unicode";
  let adjusted = "";
  for (const [index, character] of [...name].entries()) {
    const isPlain = /[A-Za-z]/.test(character) || (character === "_" && !isUnicode) || (character === "." && !isField);
    if (isPlain || (index > 0 && /\d/.test(character))) adjusted += character;
    else if (!isUnicode) adjusted += /\d/.test(character) ? `_${character}` : "_";
    else
      for (let at = 0; at < character.length; at++)
        adjusted += `_u${character.charCodeAt(at).toString(16).padStart(4, "0")}`;
  }
  return adjusted;
}
