// The site's sidebar. It follows the front page: a group for each heading there, with the pages that it links to. A
// folder's pages stand below its first page, in the order in which that page links to them.
import { dirname, join } from "node:path/posix";
import { isForUsers, titleOf } from "./pages.ts";

export interface Item {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly Item[];
}

/** Every page for users is in it once. */
export function sidebarOf(pages: ReadonlyMap<string, string>): Item[] {
  const left = new Set([...pages.keys()].filter((page) => page !== "index.md" && isForUsers(page)));

  function itemOf(page: string): Item[] {
    if (!left.delete(page)) return [];
    const text = titleOf(pages.get(page)!);
    const link = `/${page.replace(/(index)?\.md$/, "")}`;
    // The first page of a folder lies in it, or beside it with the folder's name.
    const folder = page.endsWith("/index.md") ? dirname(page) : page.replace(/\.md$/, "");
    const linked = linksOf(pages.get(page)!).map((target) => join(dirname(page), target));
    const below = [...linked, ...left].filter((each) => each.startsWith(`${folder}/`));
    const items = below.filter((each) => left.has(each)).flatMap((each) => itemOf(each));
    return [items.length === 0 ? { text, link } : { text, link, collapsed: true, items }];
  }

  const groups = pages.get("index.md")!.split(/^## /m).slice(1);
  const sidebar = groups.map((group) => ({
    text: group.slice(0, group.indexOf("\n")),
    items: linksOf(group).flatMap(itemOf),
  }));
  sidebar.push({ text: "Other pages", items: [...left].flatMap((page) => itemOf(page)) });
  return sidebar.filter(({ items }) => items.length > 0);
}

function linksOf(markdown: string): string[] {
  return Array.from(markdown.matchAll(/\]\(\.\/([^)#]+)\)/g), ([, target]) => target!);
}
