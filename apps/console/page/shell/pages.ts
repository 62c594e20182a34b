// The pages in the order in which the navigation shows them. Each has a letter that opens the page when it is typed after `g`.
import type { Session } from "../../contract/index.ts";
import { formatAddress } from "../lib/address.ts";
import type { GraphIconName } from "../parts/graph-icon.tsx";

export interface PageLink {
  readonly name: string;
  readonly path: readonly string[];
  readonly key: string;
  readonly icon: GraphIconName;
  /** An address belongs to this page if its path begins with one of these words. */
  readonly covers: readonly string[];
  /** Whether the cluster has what the page shows. Without this function, the page is always listed. */
  readonly isThere?: (session: Session | null) => boolean;
}

export const pageLinks: readonly PageLink[] = [
  { name: "Overview", path: [], key: "o", icon: "overview", covers: ["", "checks"] },
  { name: "Pipeline", path: ["pipeline"], key: "p", icon: "pipeline", covers: ["pipeline"] },
  { name: "Topics", path: ["topics"], key: "t", icon: "topics", covers: ["topics", "compare"] },
  { name: "Groups", path: ["groups"], key: "g", icon: "groups", covers: ["groups", "group"] },
  { name: "Find", path: ["find"], key: "f", icon: "find", covers: ["find"] },
  { name: "Changes", path: ["changes"], key: "h", icon: "changes", covers: ["changes"] },
  {
    name: "Schemas",
    path: ["schemas"],
    key: "s",
    icon: "schemas",
    covers: ["schemas"],
    isThere: (session) => session?.services.registry !== null,
  },
  {
    name: "Connectors",
    path: ["connectors"],
    key: "c",
    icon: "connectors",
    covers: ["connectors", "connector"],
    isThere: (session) => session?.services.connect !== null,
  },
  {
    name: "SQL",
    path: ["sql"],
    key: "q",
    icon: "sql",
    covers: ["sql", "job", "query"],
    isThere: (session) => session?.services.sql !== null || session.services.ksql !== null,
  },
  {
    name: "Tables",
    path: ["tables"],
    key: "b",
    icon: "table",
    covers: ["tables"],
    isThere: (session) => session?.services.catalog !== null,
  },
  { name: "Access", path: ["access"], key: "a", icon: "access", covers: ["access"] },
  { name: "Cluster", path: ["cluster"], key: "l", icon: "cluster", covers: ["cluster"] },
];

export const hrefOfPage = (page: PageLink): string => formatAddress(page.path);

export function linksFor(session: Session | null): readonly PageLink[] {
  return pageLinks.filter((page) => page.isThere?.(session) !== false);
}
