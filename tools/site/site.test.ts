import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { deadLinks } from "./dead-links.ts";
import { redirectPages } from "./moved-pages.ts";
import { collectPages } from "./pages.ts";
import { sidebarOf } from "./sidebar.ts";

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-site-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

test("a missing page, anchor or image is a dead link; another site is not followed", () => {
  const links = ["./sql/#jobs", "#top", "https://example.org/x", "./gone.html", "/sql/#gone", "#jobs"];
  const site = folderWith({
    "index.html": `<h1 id="top"></h1>${links.map((link) => `<a href="${link}">`).join("")}<img src="/gone.svg">`,
    "sql/index.html": '<h2 id="jobs"></h2>',
  });
  expect(deadLinks(site)).toEqual([
    "/index.html links to /gone.html, which does not exist",
    "/index.html links to #gone, which is not a heading of /sql/index.html",
    "/index.html links to #jobs, which is not a heading of /index.html",
    "/index.html links to /gone.svg, which does not exist",
  ]);
});

test("links follow their targets into the site, and code stays as it is", () => {
  const code = "`a[0](b)`\n\n```js\nc[1](d)\n```\n";
  const root = folderWith({
    "docs/README.md": `[SQL](sql/README.md#jobs) [\`one\`](../examples/one.ts) [gone](gone.md) ${code}`,
    "docs/sql/README.md": "<!-- bench:tables -->[back](../README.md)<!-- /bench -->",
    "examples/one.ts": "e[2](f);\n",
  });
  const { pages, problems } = collectPages(root, new Map());
  expect(Object.fromEntries(pages)).toEqual({
    "index.md": `[SQL](./sql/index.md#jobs) [\`one\`](./source/examples/one-ts.md) [gone](gone.md) ${code}`,
    "sql/index.md": "[back](./../index.md)",
    "source/examples/one-ts.md": "# examples/one.ts\n\n````ts\ne[2](f);\n````\n",
  });
  expect(problems).toEqual(["docs/README.md links to gone.md, which does not exist"]);
});

test("the sidebar has every page, also one to which nothing links", () => {
  const root = folderWith({
    "docs/README.md": "# Manual\n\n## Platform\n\n[Flink's SQL](sql/README.md)\n",
    "docs/sql/README.md": "# SQL\n\n[jobs](jobs.md)\n",
    "docs/sql/files.md": "# Files\n",
    "docs/sql/jobs.md": "# Jobs\n",
    "docs/new.md": "# New\n",
  });
  const items = [
    { text: "Jobs", link: "/sql/jobs" },
    { text: "Files", link: "/sql/files" },
  ];
  expect(sidebarOf(collectPages(root, new Map()).pages)).toEqual([
    { text: "Platform", items: [{ text: "SQL", link: "/sql/", collapsed: true, items }] },
    { text: "Other pages", items: [{ text: "New", link: "/new" }] },
  ]);
});

test("the sidebar has no page for contributors, even if the front page links to it", () => {
  const root = folderWith({
    "docs/README.md": "# Manual\n\n## Inside\n\n[Architecture](internals/architecture.md) [Design](internals/design)\n",
    "docs/internals/architecture.md": "# Architecture\n",
    "docs/internals/design/log.md": "# The log\n",
    "docs/decisions/0001-bundles.md": "# Bundles\n",
  });
  expect(sidebarOf(collectPages(root, new Map()).pages)).toEqual([]);
});

test("a former path leads to the present page, and is a dead link without it", () => {
  const redirects = redirectPages({ "client/README.md": "apps/client/README.md", "secrets.md": "run/secrets.md" });
  const site = folderWith({ ...Object.fromEntries(redirects), "apps/client/index.html": "" });
  expect([...redirects.keys()]).toEqual(["client/index.html", "secrets.html"]);
  expect(deadLinks(site)).toEqual(["/secrets.html links to /run/secrets.html, which does not exist"]);
});
