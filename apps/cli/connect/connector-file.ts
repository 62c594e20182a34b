// Reads a connector's configuration from a file that the user names in a `blum connector` command. Errors name the file.
import { readFileSync } from "node:fs";
import { type ConnectorFile, connectorIn } from "@blumfeld/connect/client";
import { parseProperties } from "@blumfeld/core/model/settings";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";

export function readConnectorFile(path: string): ConnectorFile {
  const text = readFileSync(path, "utf8");
  try {
    const connector = connectorIn(text, parseProperties);
    if (connector.name !== "") return connector;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new CliFailure(
      `${path}: ${error.message}`,
      "write properties, or JSON as for POST /connectors",
      exitCode.usage,
    );
  }
  throw new CliFailure(`${path} names no connector`, "add a line such as name=orders", exitCode.usage);
}
