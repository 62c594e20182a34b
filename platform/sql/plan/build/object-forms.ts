// How values that JavaScript has as objects are stored in snapshots: VARIANT, bitmaps and MAP, and the Dates and Sets that programs keep in the state of data
// streams.
import { LazyList, type ObjectForms } from "../../operators/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import { Bitmap, parseVariant, Variant } from "../../values/index.ts";
import type { MapValue } from "../../values/value.ts";

/** These numbers are in stored snapshots, so none of them may get another meaning. */
const forms = { variant: 1, bitmap: 2, map: 3, date: 4, set: 5 } as const;

export const valueForms: ObjectForms = {
  save(value) {
    if (value instanceof Variant) return { form: forms.variant, content: value.opaque };
    if (value instanceof Bitmap) return { form: forms.bitmap, content: value.toBytes() };
    if (value instanceof Date) return { form: forms.date, content: value.getTime() };
    if (value instanceof Set) return { form: forms.set, content: [...value] };
    if (value instanceof CountedValues) {
      const content = [value.eachKey(), value.eachCount()].map((items) => new LazyList(value.size, items));
      return { form: forms.map, content };
    }
    // A MAP has only the properties `keys` and `values`. Any other object comes from the user's program. For such an object, return null: it is then stored
    // with all its properties.
    if (!("keys" in value && "values" in value) || Object.keys(value).length > 2) return null;
    const { keys, values } = value as MapValue;
    return { form: forms.map, content: [keys, values] };
  },
  load(form, content) {
    if (form === forms.variant) return parseVariant(content as string);
    if (form === forms.bitmap) return Bitmap.fromBytes(Buffer.from(content as Uint8Array));
    if (form === forms.date) return new Date(content as number);
    if (form === forms.set) return new Set(content as readonly unknown[]);
    const [keys, values] = content as [MapValue["keys"], MapValue["values"]];
    return { keys, values };
  },
};
