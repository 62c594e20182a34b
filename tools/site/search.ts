// Runs common searches on the built site's index, as a browser does, and reports those that miss their guide.
import { readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** The page that must be the first result of each search. */
const guides: Readonly<Record<string, string>> = {
  "consumer lag": "/run/is-all-well.html",
  "replace a disk": "/run/growing.html",
  "repair a copy": "/data/verify.html",
  "secure a cluster": "/run/security.html",
};

/** The options of VitePress's search box. */
const indexOptions = {
  fields: ["title", "titles", "text"],
  storeFields: ["title", "titles"],
  searchOptions: { fuzzy: 0.2, prefix: true, boost: { title: 4, text: 2, titles: 1 } },
};

interface SearchLibrary {
  loadJSON(json: string, options: typeof indexOptions): { search(query: string): { id: string }[] };
}

export async function searchProblems(site: string): Promise<string[]> {
  const chunks = join(site, "assets", "chunks");
  const file = readdirSync(chunks).find((name) => name.startsWith("@localSearchIndex"));
  if (file === undefined) return [`${chunks} has no search index`];
  const { default: json } = (await import(pathToFileURL(join(chunks, file)).href)) as { default: string };
  // The library comes with VitePress, so it is missing until the site's own packages are installed.
  const library = createRequire(import.meta.url)("minisearch") as SearchLibrary;
  const index = library.loadJSON(json, indexOptions);
  return Object.entries(guides).flatMap(([query, guide]) => {
    const first = index.search(query)[0]?.id ?? "nothing";
    return first.split("#")[0] === guide ? [] : [`a search for "${query}" finds ${first} first, and not ${guide}`];
  });
}
