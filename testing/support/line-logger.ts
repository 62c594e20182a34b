// A logger that keeps its messages for a test, each as "LEVEL: message".
import type { Logger } from "@blumfeld/core/base";

export function lineLogger(): Logger & { readonly lines: string[] } {
  const lines: string[] = [];
  const at = (level: string) => (_fields: object, message: string) => void lines.push(`${level}: ${message}`);
  const logger = {
    lines,
    debug() {},
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    child: (): Logger => logger,
  };
  return logger;
}
