// Writes a new version into every file that states it.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

interface Manifest {
  version?: string;
  workspaces?: string[];
  [field: string]: unknown;
}

const manifestAt = (path: string): Manifest => JSON.parse(readFileSync(path, "utf8"));
export const versionIn = (root: string): string => manifestAt(join(root, "package.json")).version!;

/** Throws unless `next` is MAJOR.MINOR.PATCH and above `current`, or is `current` and that is not released yet. */
export function checkVersion(next: string, current: string, isCurrentReleased: boolean): void {
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(next)) throw new Error(`${next} is not a version; write it as 1.2.3`);
  if (next === current && !isCurrentReleased) return;
  if (next.localeCompare(current, "en", { numeric: true }) <= 0)
    throw new Error(`${next} is not above the current version, ${current}`);
}

export function setVersion(root: string, next: string): void {
  const current = versionIn(root);
  const folders = ["", ...manifestAt(join(root, "package.json")).workspaces!];
  const own = folders.map((folder) => manifestAt(join(root, folder, "package.json")).name as string);
  const raise = (manifest: Manifest): void => {
    if (manifest.version === current) manifest.version = next;
    for (const [field, ranges] of Object.entries(manifest as Record<string, Record<string, string>>))
      if (/dependencies$/i.test(field)) for (const name of own) if (ranges[name] === current) ranges[name] = next;
  };
  const edit = (path: string, change: (text: string) => string): void =>
    writeFileSync(join(root, path), change(readFileSync(join(root, path), "utf8")));
  const editJson = (path: string, parts: (all: Manifest) => Manifest[]): void =>
    edit(path, (text) => {
      const all = JSON.parse(text);
      for (const part of parts(all)) raise(part);
      return `${JSON.stringify(all, null, 2)}\n`;
    });
  for (const folder of folders) editJson(join(folder, "package.json"), (all) => [all]);
  editJson("package-lock.json", (all) => [
    all,
    ...folders.map((at) => (all.packages as Record<string, Manifest>)[at]!),
  ]);
  edit("core/base/version.ts", (text) => text.replace(`"${current}"`, `"${next}"`));
  edit("deploy/helm/blumfeld/Chart.yaml", (text) => text.replaceAll(/^(version|appVersion): .*/gm, `$1: ${next}`));
  edit("deploy/kubernetes/blumfeld.yaml", (text) => text.replaceAll(`blumfeld:${current}`, `blumfeld:${next}`));
  edit("docs/apps/fixtures.md", (text) => text.replaceAll(current, next));
  const tarball = new RegExp(`(?<=packages/blumfeld-[a-z-]*)${current.replaceAll(".", "\\.")}(?=\\.tgz)`, "g");
  const pages = execFileSync("git", ["grep", "-lF", `${current}.tgz`, "--", "*.md"], { cwd: root, encoding: "utf8" });
  for (const page of pages.trim().split("\n")) edit(page, (text) => text.replace(tarball, next));
}
