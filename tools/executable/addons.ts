// Finds the native addons for an executable. package-lock.json names those of every machine, with their hashes.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadedByName } from "../build/bundle-options.mjs";
import { fetchPackage, type PinnedPackage } from "./pinned-package.ts";
import type { Machine } from "./targets.ts";

/** The packages that the code loads with `requireInstalled`. */
export const packagesInside: readonly string[] = [...loadedByName, "koffi"];

export interface AddonMachine extends Machine {
  /** Whether it is a Linux with musl instead of glibc. */
  readonly isMusl?: boolean;
}

interface LockedPackage extends PinnedPackage {
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), "utf8"));

/** The packages that have the binaries of `packagesInside`, for all machines. */
export function allAddons(root: string): LockedPackage[] {
  const { packages } = readJson(root, "package-lock.json");
  const locked = (name: string): LockedPackage => ({ ...packages[`node_modules/${name}`], name });
  return packagesInside.flatMap((name) => Object.keys(locked(name).optionalDependencies ?? {})).map(locked);
}

export function addonsFor(root: string, { arch, isMusl = false, platform }: AddonMachine): PinnedPackage[] {
  const otherLibc = isMusl ? "-gnu" : "-musl";
  return allAddons(root).filter(
    ({ cpu, name, os }) => os?.includes(platform) && cpu?.includes(arch) && !name.includes(otherLibc),
  );
}

/** The path of an addon's binary. The package is fetched unless it is installed. */
export function addonBinary(root: string, addon: PinnedPackage, { arch, isMusl, platform }: AddonMachine): string {
  const installed = join(root, "node_modules", addon.name);
  const isInstalled = existsSync(installed) && readJson(installed, "package.json").version === addon.version;
  const folder = isInstalled ? installed : fetchPackage(addon);
  if (addon.name.startsWith("@koromix/")) return join(folder, `${isMusl ? "musl" : platform}_${arch}`, "koffi.node");
  return join(folder, readJson(folder, "package.json").main);
}
