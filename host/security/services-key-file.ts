// Finds the secrets' key file that `blum start` gives to its services, beside the broker's data.
import { chownSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { makePrivateFolder } from "../disk/index.ts";

/** Null if none of these data directories is on this machine and belongs to the cluster. The file may not exist yet. */
export function servicesKeyFile(directories: readonly { readonly path: string }[], id: string): string | null {
  const files = directories.flatMap(({ path }) => {
    const meta = join(path, "meta.properties");
    if (!existsSync(meta) || !readFileSync(meta, "utf8").includes(`cluster.id=${id}`)) return [];
    const parent = dirname(path);
    const secure = [`${path}-secure`, parent].find((folder) => existsSync(join(folder, "ca-key.pem")));
    // With --brokers, a node's data is in DATA/node-N/data.
    const data = /^node-\d+$/.test(basename(parent)) ? dirname(parent) : path.replace(/-core-\d+$/, "");
    return join(secure ?? join(`${data}-services`, encodeURIComponent(id)), "secrets.key");
  });
  return files.find((file) => existsSync(dirname(file))) ?? files[0] ?? null;
}

/** The services may never have run. They will run as the owner of the data, even if this command runs as root. */
export function createServicesFolder(folder: string): void {
  if (existsSync(folder)) return;
  const root = dirname(folder);
  const ignored = join(root, ".gitignore");
  makePrivateFolder(folder);
  writeFileSync(ignored, "*\n");
  const { gid, uid } = statSync(root.replace(/-services$/, ""));
  if (process.getuid?.() === 0) for (const path of [root, folder, ignored]) chownSync(path, uid, gid);
}
