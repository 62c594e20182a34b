// Which page an address shows.
import type { ComponentChild } from "preact";
import { formatAddress } from "../lib/address.ts";
import { AccessPage } from "../pages/access/access-page.tsx";
import { ChangesPage } from "../pages/changes/changes-page.tsx";
import { ClusterPage } from "../pages/cluster/cluster-page.tsx";
import { ConnectorPage } from "../pages/connectors/connector-page.tsx";
import { ConnectorsPage } from "../pages/connectors/connectors-page.tsx";
import { FindPage } from "../pages/find/find-page.tsx";
import { GroupPage } from "../pages/groups/group-page.tsx";
import { GroupsPage } from "../pages/groups/groups-page.tsx";
import { ChecksPage } from "../pages/overview/checks-page.tsx";
import { OverviewPage } from "../pages/overview/overview-page.tsx";
import { SchemasPage } from "../pages/schemas/schemas-page.tsx";
import { JobPage } from "../pages/sql/job-page.tsx";
import { QueryPage } from "../pages/sql/query-page.tsx";
import { SqlPage } from "../pages/sql/sql-page.tsx";
import { TopicPage } from "../pages/topic/topic-page.tsx";
import { ComparePage } from "../pages/topics/compare-page.tsx";
import { TopicsPage } from "../pages/topics/topics-page.tsx";
import { Empty } from "../parts/notice.tsx";
import { lazyPage } from "./lazy-page.tsx";

const PipelinePage = lazyPage(async () => (await import("../pages/pipeline/pipeline-page.tsx")).PipelinePage);
const TablesPage = lazyPage(async () => (await import("../pages/tables/tables-page.tsx")).TablesPage);

type Query = Readonly<Record<string, string>>;

export function pageFor(path: readonly string[], query: Query): { title: string; content: ComponentChild } {
  const [first = "", second, third] = path;
  switch (first) {
    case "":
      return { title: "Overview", content: <OverviewPage /> };
    case "checks":
      return { title: "Checks", content: <ChecksPage /> };
    case "pipeline":
      return { title: "Pipeline", content: <PipelinePage /> };
    case "topics":
      if (second === undefined) return { title: "Topics", content: <TopicsPage /> };
      return { title: second, content: <TopicPage key={second} name={second} tab={third ?? "records"} /> };
    case "compare":
      return { title: "Compare topics", content: <ComparePage /> };
    case "groups":
      return { title: "Groups", content: <GroupsPage /> };
    case "group":
      return { title: query.id || "Group", content: <GroupPage key={query.id} id={query.id ?? ""} /> };
    case "find":
      return { title: "Find", content: <FindPage /> };
    case "changes":
      return { title: "Changes", content: <ChangesPage /> };
    case "schemas":
      return { title: query.subject || "Schemas", content: <SchemasPage /> };
    case "connectors":
      return { title: "Connectors", content: <ConnectorsPage /> };
    case "connector":
      return { title: query.name || "Connector", content: <ConnectorPage key={query.name} name={query.name ?? ""} /> };
    case "sql":
      return { title: "SQL", content: <SqlPage /> };
    case "job":
      return { title: "Job", content: <JobPage key={query.id} id={query.id ?? ""} /> };
    case "query":
      return { title: query.id || "Query", content: <QueryPage key={query.id} id={query.id ?? ""} /> };
    case "tables":
      return { title: query.name || "Tables", content: <TablesPage /> };
    case "access":
      return { title: "Access", content: <AccessPage /> };
    case "cluster":
      return { title: "Cluster", content: <ClusterPage tab={second ?? "brokers"} /> };
    default:
      return {
        title: "No such page",
        content: (
          <Empty
            isPage
            title="There is no such page"
            action={
              <a class="button" href={formatAddress([])}>
                Overview
              </a>
            }
          >
            The address may come from another version of the console.
          </Empty>
        ),
      };
  }
}
