// Takes the place of apps/cli/base/load-server.ts in the executable, where the broker's compiled code is an asset.
import { join } from "node:path";
import type { Server } from "@blumfeld/cli/base/load-server.ts";
import { compiledPath, installedFile, loadStored } from "@blumfeld/host/process";
import { requireInstalled } from "./installed.ts";

const bundle = "server.cjs";

/** An executable that was built on another kind of machine has no compiled code, and loads the ES module. */
export async function loadServer(): Promise<Server> {
  const stored = installedFile(compiledPath(bundle));
  const compiled =
    stored && loadStored(join(process.execPath, bundle), installedFile(bundle)!, stored, requireInstalled);
  return (compiled as Server | null | undefined) ?? import("blumfeld");
}
