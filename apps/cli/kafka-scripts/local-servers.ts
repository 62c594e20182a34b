// Uses `ps` to find the nodes that run on this machine, whoever started them.
import { readFileSync, readlinkSync } from "node:fs";
import { resolve } from "node:path";
import { parseProperties } from "@blumfeld/core/model/settings";
import { listProcesses } from "@blumfeld/host/process";
import { CliFailure } from "@blumfeld/terminal/failure";

export interface LocalServer {
  readonly pid: number;
  /** The path of the server.properties as it was given on the command line, or null if the node was started without a file. */
  readonly propertiesFile: string | null;
}

const processLine = /^\s*(\d+)\s+(\d+)\s+(.*)$/;
/**
 * Matches the command line of a node, which runs with Node.js or as a single executable. Does not match the command line of the shell that started the node.
 */
const serverCommand =
  /^(?:\S*(?:node|bun)\s+(?:--?\S+\s+)*)?\S*blum(?:\.mjs|-(?:linux|macos)-\w+)?\s+(start|kafka-server-start(?:\.sh)?)(?:\s+(.*))?$/;

/**
 * Finds the nodes in the output of `ps`. `processes`: lines with pid, parent's pid and arguments. Omits nodes that a supervisor has started, because the
 * supervisor stops them.
 */
export function serversIn(processes: string): LocalServer[] {
  const servers = new Map<number, LocalServer & { readonly parent: number }>();
  for (const line of processes.split("\n")) {
    const [, pid, parent, args] = processLine.exec(line) ?? [];
    const [, name, rest = ""] = serverCommand.exec(args ?? "") ?? [];
    if (name === undefined || /(?:^|\s)-daemon(?:\s|$)/.test(rest)) continue;
    const file = name === "start" ? /(?:^|\s)(?:--config|-c)[\s=](\S+)/.exec(rest)?.[1] : rest.split(/\s+/)[0];
    servers.set(Number(pid), { pid: Number(pid), propertiesFile: file || null, parent: Number(parent) });
  }
  return [...servers.values()]
    .filter(({ parent }) => !servers.has(parent))
    .map(({ pid, propertiesFile }) => ({ pid, propertiesFile }));
}

export function localServers(): LocalServer[] {
  try {
    return serversIn(listProcesses());
  } catch (error) {
    throw new CliFailure(
      `the processes cannot be listed: ${(error as Error).message}`,
      "install ps, or stop the node with SIGTERM",
    );
  }
}

/** Reads the node's properties. Returns none if the file is missing or cannot be read. */
export function propertiesOf({ pid, propertiesFile }: LocalServer): Readonly<Record<string, string>> {
  if (propertiesFile === null) return {};
  try {
    const pairs = parseProperties(readFileSync(resolve(folderOf(pid), propertiesFile)));
    return Object.fromEntries(pairs.map(({ name, value }) => [name, value]));
  } catch {
    return {};
  }
}

/** Returns the working directory of a process, or that of this process if the system does not reveal it. */
function folderOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/cwd`);
  } catch {
    return process.cwd();
  }
}
