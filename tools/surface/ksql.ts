// Lists ksqlDB's functions with each of their signatures, its formats, and the options of WITH.
import { sinkOptions, sourceOptions } from "@blumfeld/ksql/engine/options.ts";
import { formatNames } from "@blumfeld/ksql/formats/index.ts";
import { builtInFunctions } from "@blumfeld/ksql/functions/index.ts";

export function ksqlLines(): string[] {
  return [
    ...builtInFunctions.list().flatMap(({ name, type, variants }) =>
      variants.map((variant) => {
        const types = variant.arguments.map((one) => `${one.type}${one.isVariadic ? "..." : ""}`);
        return `ksql function ${name}(${types.join(", ")}) | ${type.toLowerCase()} | ${variant.returnType}`;
      }),
    ),
    ...formatNames.map((name) => `ksql format ${name}`),
    ...sourceOptions.map((name) => `ksql source option ${name}`),
    ...sinkOptions.map((name) => `ksql sink option ${name}`),
  ];
}
