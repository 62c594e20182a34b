// Writes the legal files that go with a bundle. The licences of the bundled npm packages are read from the packages
// that esbuild's metafiles name, so the list cannot differ from what the bundle contains.
import { copyFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const thirdPartyFile = "THIRD-PARTY-LICENSES.txt";

/**
 * The files of which at least one byte is in an output, by their paths from the project's root.
 * @param {readonly import("esbuild").Metafile[]} metafiles
 */
export function bundledFiles(metafiles) {
  const inputs = metafiles.flatMap(({ outputs }) =>
    Object.values(outputs).flatMap((one) => Object.entries(one.inputs)),
  );
  return [...new Set(inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path))];
}

/**
 * Writes LICENSE, NOTICE and the third-party licences of the bundles into `folder`.
 * @param {string} root
 * @param {readonly import("esbuild").Metafile[]} metafiles
 * @param {string} folder
 */
export function writeLegalFiles(root, metafiles, folder) {
  for (const name of ["LICENSE", "NOTICE"]) copyFileSync(join(root, name), join(folder, name));
  writeFileSync(join(folder, thirdPartyFile), thirdPartyLicenses(root, metafiles));
}

/**
 * The licence and notice files of every npm package in the bundles. Throws if a package states no licence.
 * @param {string} root
 * @param {readonly import("esbuild").Metafile[]} metafiles
 */
export function thirdPartyLicenses(root, metafiles) {
  /** @type {Map<string, string[]>} */
  const filesByPackage = new Map();
  for (const path of bundledFiles(metafiles).sort()) {
    const [folder] = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [];
    if (folder !== undefined) filesByPackage.set(folder, [...(filesByPackage.get(folder) ?? []), join(root, path)]);
  }
  // Dozens of packages have exactly the same text, which is printed once below all their names.
  /** @type {Map<string, Set<string>>} */
  const headingsByText = new Map();
  for (const [folder, files] of filesByPackage) {
    const { heading, text } = packageLicense(join(root, folder), files);
    headingsByText.set(text, (headingsByText.get(text) ?? new Set()).add(heading));
  }
  const sections = Array.from(headingsByText, ([text, headings]) => section([...headings].join("\n"), text)).sort();
  if (sections.length === 0) return "These files bundle no third-party packages.\n";
  return `These files bundle the following third-party packages, each under its own licence.\n${sections.join("")}`;
}

/**
 * One entry of the file: a heading between two rules, and the text.
 * @param {string} heading
 * @param {string} text
 */
export function section(heading, text) {
  const rule = "=".repeat(80);
  return `\n${rule}\n${heading}\n${rule}\n\n${text.replaceAll("\r\n", "\n").trim()}\n`;
}

/**
 * @param {string} folder
 * @param {readonly string[]} files the package's files that are in the bundles
 */
function packageLicense(folder, files) {
  const { author, license, name, version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  if (typeof license !== "string")
    throw new Error(`${name} ${version} states no licence in its package.json, so it cannot be bundled`);
  const texts = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|copying|notice|copyrightnotice)\b/i.test(entry.name))
    .map((entry) => entry.name)
    .sort()
    .map((file) => readFileSync(join(folder, file), "utf8"));
  const text =
    texts.join("\n") || licenseInReadme(folder) || licenseByName(name, license, author?.name ?? author, files);
  return { heading: `${name} ${version} (${license})`, text };
}

/**
 * Some packages have the text of their licence at the end of their README.
 * @param {string} folder
 */
function licenseInReadme(folder) {
  const path = join(folder, "README.md");
  const text = existsSync(path) ? readFileSync(path, "utf8") : "";
  return /^#+ Licen[cs]e\s+([\s\S]*Permission is hereby granted[\s\S]*)/im.exec(text)?.[1];
}

/**
 * The text for a package that has no licence file: its author, the copyright headers of its bundled files, and the
 * standard text of the licence that it names.
 * @param {string} name
 * @param {string} license
 * @param {string | undefined} author
 * @param {readonly string[]} files
 */
function licenseByName(name, license, author, files) {
  const headers = files.flatMap((file) => /^\/\/ Copyright .*(?:\r?\n\/\/.*)*/m.exec(readFileSync(file, "utf8")) ?? []);
  const parts = [
    `The package has no licence file. Its package.json names the licence ${license}.`,
    ...(author ? [`Its author is ${author}.`] : []),
    ...new Set(headers.map((header) => header.replace(/^\/\/ ?/gm, ""))),
  ];
  for (const id of license.replace(/[()]/g, "").split(/ (?:AND|OR) /)) {
    if (id === "Apache-2.0") parts.push("The text of the Apache License 2.0 is in LICENSE.");
    else if (id === "MIT") parts.push(readFileSync(new URL("mit-license.txt", import.meta.url), "utf8"));
    else if (!id.startsWith("BSD-") || !headers.some((header) => header.includes("Redistribution and use")))
      throw new Error(`${name} has no licence file: add the text of ${id} to tools/build/third-party.mjs`);
  }
  return parts.join("\n\n");
}
