// Installs programs from Debian's packages.
import { inTurn, requireTool } from "./cache.ts";
import { mustRun, run } from "./process.ts";

/** Installs these Debian packages as root, unless they are installed. */
export function installFromDebian(names: readonly string[]): Promise<void> {
  // Installations take turns, because apt-get fails while another apt-get is running.
  return inTurn("debian", () => install(names));
}

async function install(names: readonly string[]): Promise<void> {
  const known = await run("dpkg", ["-s", ...names], { deadlineMs: 10_000 });
  if (known.output.match(/^Status: install ok installed$/gm)?.length === names.length) return;
  await requireTool("apt-get", ["--version"], `the run needs what Debian has in ${names.join(", ")}`);
  if (process.getuid?.() !== 0)
    throw new Error(`install these packages first: sudo apt-get install ${names.join(" ")}`);
  const options = { env: { DEBIAN_FRONTEND: "noninteractive" } };
  const command = ["install", "-y", "-q", "--no-install-recommends", ...names];
  if ((await run("apt-get", command, options)).code === 0) return;
  await mustRun("apt-get", ["update", "-q"]);
  await mustRun("apt-get", command, options);
}

/** Makes sure that a program is installed, from any source. Installs the Debian package only if `command` cannot be run with `args`. */
export async function requireProgram(command: string, args: readonly string[], packageName: string): Promise<void> {
  if ((await run(command, args, { deadlineMs: 10_000 })).code !== 0) await installFromDebian([packageName]);
}
