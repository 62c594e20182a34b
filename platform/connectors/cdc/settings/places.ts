// The hosts and files that a connector for change data capture uses, for the check of its owner's rights.
import { type Config, hostPlace, type Place } from "@blumfeld/connect";

export function capturePlaces(config: Config, portDefault: number): Place[] {
  const host = config["database.hostname"]?.trim() ?? "";
  const port = Number(config["database.port"]?.trim() || portDefault);
  const path = config["signal.file"] ?? "file-signals.txt";
  // The signal file is emptied after it was read.
  const operations = /\bfile\b/.test(config["signal.enabled.channels"] ?? "") ? (["read", "write"] as const) : [];
  return [
    ...(host === "" ? [] : [hostPlace("database.hostname", host, port)]),
    ...operations.map((operation): Place => ({ setting: "signal.file", kind: "file", path, operation })),
  ];
}
