// Finds the settings that a temporary cluster would ignore. Its brokers have no log in which they could warn.
import { parsePairs } from "@blumfeld/terminal/connection/flags";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import { absentServiceWarning } from "../services/absent-service.ts";

/** Those of the brokers' settings whose names they do not know. */
export async function unusedSettings(set: readonly string[]): Promise<readonly { name: string; message: string }[]> {
  if (set.length === 0) return [];
  const { parseBrokerSettings } = await import("@blumfeld/core/model/settings");
  // The temporary cluster takes its port from this former setting of Kafka.
  const { port: _port, ...pairs } = parsePairs("--set", set);
  return parseBrokerSettings(pairs).warnings;
}

export async function refuseUnusedSettings(set: readonly string[]): Promise<void> {
  const lines = (await unusedSettings(set)).map(({ message, name }) => absentServiceWarning(name) ?? message);
  if (lines.length > 0) throw new CliFailure(lines.join("\n"), null, exitCode.usage);
}
