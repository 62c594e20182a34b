// Reads the settings that decide which types the values have in records.
import type { Config } from "@blumfeld/connect";
import type { BinaryMode, DecimalMode, TimePrecisionMode } from "../../cdc/index.ts";
import type { ValueModes } from "./column-format.ts";

export function valueModes(config: Config, isMariadb: boolean): ValueModes {
  const lower = (name: string, fallback: string): string => config[name]?.trim().toLowerCase() || fallback;
  return {
    isMariadb,
    decimals: lower("decimal.handling.mode", "precise") as DecimalMode,
    hasPreciseBigints: lower("bigint.unsigned.handling.mode", "long") === "precise",
    times: lower("time.precision.mode", "adaptive_time_microseconds") as TimePrecisionMode,
    binary: lower("binary.handling.mode", "bytes") as BinaryMode,
  };
}
