// Collects the site's pages: all of docs/, and each file of the repository to which a page links. Links are written
// for the repository, so each is changed to the place that its target has in the site.
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { dirname, extname, join as joinPosix, relative } from "node:path/posix";

export interface Pages {
  /** Markdown by its path in the site. */
  readonly pages: ReadonlyMap<string, string>;
  /** The path in the repository of each image, by its path in the site. */
  readonly images: ReadonlyMap<string, string>;
  readonly problems: readonly string[];
}

/** Matches code, which stays as it is, or the target of a link. */
const codeOrLink = /^ *(`{3,}).*?^ *\1$|(`+)[^`\n][^\n]*?\2|\]\(([^)\s#]+)(#[^)\s]*)?\)/gms;
const isImage = (path: string): boolean => /\.(svg|png|webp)$/.test(path);
const languages: Readonly<Record<string, string>> = { ".ts": "ts", ".json": "json", ".yml": "yaml", ".yaml": "yaml" };

/** `generated`: further pages, by the path in the repository from which their links start. */
export function collectPages(root: string, generated: ReadonlyMap<string, string>): Pages {
  const pages = new Map<string, string>();
  const images = new Map<string, string>();
  const problems: string[] = [];
  const isFolder = (path: string): boolean => !generated.has(path) && statSync(join(root, path)).isDirectory();

  function pathInSite(path: string): string {
    const inside = path.startsWith("docs/") ? path.slice("docs/".length) : `source/${path.replace(/(^|\/)\./g, "$1")}`;
    if (isImage(path)) return inside;
    if (isFolder(path)) return `${inside}/index.md`;
    return path.endsWith(".md") ? inside.replace(/README\.md$/, "index.md") : `${inside.replaceAll(".", "-")}.md`;
  }

  function markdownOf(path: string): string {
    if (isFolder(path)) return folderPage(root, path);
    const text = generated.get(path) ?? readFileSync(join(root, path), "utf8");
    // The site shows HTML as text, so the comments that mark the benchmarks' figures are removed.
    if (path.endsWith(".md")) return text.replace(/<!-- (bench:\w+|\/bench) -->/g, "");
    return `# ${path}\n\n\`\`\`\`${languages[extname(path)] ?? "text"}\n${text.trimEnd()}\n\`\`\`\`\n`;
  }

  const manual = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".md"))
    .map((file) => `docs/${file.replaceAll("\\", "/")}`);
  const sources = new Set([...manual.sort(), ...generated.keys()]);
  for (const source of sources) {
    const page = pathInSite(source);
    const folder = isFolder(source) ? source : dirname(source);
    const text = markdownOf(source).replace(codeOrLink, (whole, _fence, _ticks, link?: string, anchor = "") => {
      if (link === undefined || /^[a-z]+:/.test(link)) return whole;
      let target = joinPosix(folder, link).replace(/\/$/, "");
      if (target.startsWith("..") || !(generated.has(target) || existsSync(join(root, target)))) {
        problems.push(`${source} links to ${link}, which does not exist`);
        return whole;
      }
      if (existsSync(join(root, target, "README.md"))) target += "/README.md";
      if (isImage(target)) images.set(pathInSite(target), target);
      else sources.add(target);
      return `](./${relative(dirname(page), pathInSite(target))}${anchor})`;
    });
    pages.set(page, text);
  }
  return { pages, images, problems };
}

/** The page for a folder that has no README: links to its pages, or else the names of its files. */
function folderPage(root: string, path: string): string {
  const names = readdirSync(join(root, path)).sort();
  const documents = names.filter((name) => name.endsWith(".md"));
  const lines =
    documents.length > 0
      ? documents.map((name) => `- [${titleOf(readFileSync(join(root, path, name), "utf8"))}](${name})`)
      : names.map((name) => `- \`${name}\``);
  return `# ${path}\n\n${lines.join("\n")}\n`;
}

/** Whether a page of the site is for users. The others are reached by links, but not by the sidebar or the search. */
export const isForUsers = (page: string): boolean => !/^(source|internals|decisions)\//.test(page);

export const titleOf = (markdown: string): string => /^# (.*)/m.exec(markdown)?.[1]?.replaceAll("`", "") ?? "";
