// Reads the option `(confluent.field_meta)` of a field. It contains what Protobuf itself does not use: tags, and parameters such as the scale of a decimal.
import { type DescField, getExtension, hasExtension, type Registry } from "./base/bufbuild.ts";

interface FieldMeta {
  readonly params: Readonly<Record<string, string>>;
  readonly tags: readonly string[];
}

export function fieldMeta({ proto }: DescField, registry: Registry): FieldMeta {
  const extension = registry.getExtension("confluent.field_meta");
  if (extension === undefined || proto.options === undefined || !hasExtension(proto.options, extension))
    return { params: {}, tags: [] };
  return getExtension(proto.options, extension) as unknown as FieldMeta;
}
