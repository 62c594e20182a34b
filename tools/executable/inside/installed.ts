// Takes the place of core/base/installed.ts in the executable: the packages that are loaded by name come from its assets,
// and never from a node_modules folder that happens to be near it.
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { getAsset, getRawAsset } from "node:sea";
import { compileFunction } from "node:vm";
import { loadAddon } from "./load-addon.ts";

/** The asset packages.json. */
export interface PackageList {
  /** The packages whose bundle is the asset packages/NAME.cjs. */
  readonly bundles: readonly string[];
  /** The packages whose binary is the asset packages/NAME.node. */
  readonly addons: readonly { readonly name: string; readonly version: string }[];
}

const exportsByName = new Map<string, unknown>();

export const ownFile = (): string => process.execPath;

export function requireInstalled(name: string): unknown {
  if (isBuiltin(name)) return process.getBuiltinModule(name);
  if (!exportsByName.has(name)) exportsByName.set(name, loadPackage(name));
  return exportsByName.get(name);
}

function loadPackage(name: string): unknown {
  const { addons, bundles }: PackageList = JSON.parse(getAsset("packages.json", "utf8"));
  if (bundles.includes(name)) return runBundle(`packages/${name}.cjs`);
  for (const [index, addon] of addons.entries()) {
    // A package compares the version of its binary with its own.
    if (name === `${addon.name}/package.json`) return addon;
    if (name === addon.name)
      return loadAddon({ index, bytes: Buffer.from(getRawAsset(`packages/${name}.node`) as ArrayBuffer) });
  }
  throw Object.assign(new Error(`${name} is not part of this program`), { code: "MODULE_NOT_FOUND" });
}

/** Some packages make a `require` of their own, which would look for their binary on the disk. */
function requireInPackage(name: string): unknown {
  return /^(node:)?module$/.test(name) ? { createRequire: () => requireInPackage } : requireInstalled(name);
}

function runBundle(asset: string): unknown {
  const filename = join(process.execPath, asset);
  const parameters = ["require", "module", "exports", "__filename", "__dirname"];
  const run = compileFunction(getAsset(asset, "utf8"), parameters, { filename });
  const loaded = { exports: {} };
  run(requireInPackage, loaded, loaded.exports, filename, process.execPath);
  return loaded.exports;
}
