// The messages of released programs name pages of the manual by paths that have changed since. The site has a page at
// each of these paths, which leads to the present one.
import { dirname, relative } from "node:path/posix";

/** The present path below docs/, by the former one. */
export const movedPages: Readonly<Record<string, string>> = {
  "client/README.md": "apps/client/README.md",
  "compatibility.md": "reference/compatibility.md",
  "configuration.md": "reference/configuration.md",
  "connect/README.md": "data/connect/README.md",
  "connect/plugins.md": "data/connect/plugins.md",
  "console.md": "start/console.md",
  "deployment/docker.md": "run/deployment/docker.md",
  "deployment/kubernetes.md": "run/deployment/kubernetes.md",
  "deployment/monitoring.md": "run/deployment/monitoring.md",
  "deployment/systemd.md": "run/deployment/systemd.md",
  "design/ksql.md": "internals/design/ksql.md",
  "design/tiering.md": "internals/design/tiering.md",
  "freshness.md": "reference/freshness.md",
  "ksql/server.md": "sql/ksql/server.md",
  "ksql/user-functions.md": "sql/ksql/user-functions.md",
  "operations.md": "run/is-all-well.md",
  "projects.md": "apps/projects.md",
  "secrets.md": "run/secrets.md",
  "security.md": "run/security.md",
  "services.md": "reference/services.md",
  "sql/functions.md": "reference/sql-functions.md",
  "tiered-storage.md": "run/tiered-storage.md",
  "upgrading.md": "run/upgrading.md",
};

const htmlPathOf = (page: string): string => page.replace(/README\.md$/, "index.md").replace(/\.md$/, ".html");

/** The HTML of each page that redirects, by its path in the built site. */
export function redirectPages(moved = movedPages): Map<string, string> {
  const pages = Object.entries(moved).map(([former, present]): [string, string] => {
    const target = relative(dirname(htmlPathOf(former)), htmlPathOf(present));
    // The script keeps the anchor, and the link serves a browser without scripts.
    const html = `<!doctype html><meta charset="utf-8"><title>This page has moved</title>
<script>location.replace("${target}" + location.hash)</script>
<p>This page is now <a href="${target}">docs/${present}</a>.</p>\n`;
    return [htmlPathOf(former), html];
  });
  return new Map(pages);
}
