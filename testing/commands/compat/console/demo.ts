// Runs `blum start --demo` as a user does, on free ports.
import { spawnBlum } from "../../../support/started-process.ts";

const linkPattern = /^The demo runs: (\S+)$/;

/** `link`: the address that the command prints for the demo. */
export async function startDemo(...more: string[]): Promise<{ readonly link: string } & AsyncDisposable> {
  const started = spawnBlum(["start", "--demo", "--listen", "0", ...more]);
  const line = await started.line((text) => linkPattern.test(text));
  return Object.assign(started, { link: linkPattern.exec(line)![1]! });
}
