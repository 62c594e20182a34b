// Checks the HTML of a built site: each link and image inside it must lead to a file, and each anchor to an id there.
// Links to other sites are not followed.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const origin = "http://site.invalid";

export function deadLinks(site: string): string[] {
  const pages = new Map(
    readdirSync(site, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".html"))
      .map((file) => [`/${file.replaceAll("\\", "/")}`, readFileSync(join(site, file), "utf8")]),
  );
  const dead = new Set<string>();
  for (const [page, html] of pages)
    for (const [, link] of html.matchAll(/<(?:a|img|link)\s[^>]*?\b(?:href|src)="([^"]*)"/g)) {
      const url = new URL(link!, origin + page);
      if (url.origin !== origin) continue;
      const file = decodeURIComponent(url.pathname).replace(/\/$/, "/index.html");
      const id = decodeURIComponent(url.hash.slice(1));
      if (!pages.has(file) && !existsSync(join(site, file))) dead.add(`${page} links to ${file}, which does not exist`);
      else if (id !== "" && pages.get(file)?.includes(` id="${id}"`) !== true)
        dead.add(`${page} links to #${id}, which is not a heading of ${file}`);
    }
  return [...dead];
}
