// The icons of the pipeline and of its nodes, drawn like the page's other icons.
import type { PipelineNode } from "../../contract/index.ts";
import { Icon, type IconName } from "./icons.tsx";

export type GraphIconName = IconName | PipelineNode["kind"] | "pipeline";

const shapes: Partial<Record<GraphIconName, string>> = {
  pipeline: "M1.5 6h4v4h-4zM10.5 2h4v4h-4zM10.5 10h4v4h-4zM5.5 8H8M10.5 4H8v8h2.5",
  topic: "M1.5 4.5h13v7h-13zM5.8 4.5v7M10.2 4.5v7",
  producer: "M14 2 2 6.5 7 9l2.5 5L14 2ZM7 9l3-3",
  streams: "M2 5c2-2.5 4 2.5 6 0s4 2.5 6 0M2 11c2-2.5 4 2.5 6 0s4 2.5 6 0",
  database: "M3 4c0-2.5 10-2.5 10 0S3 6.5 3 4v8c0 2.5 10 2.5 10 0V4M3 8c0 2.5 10 2.5 10 0",
  file: "M3.5 2H9l3.5 3.5V14h-9zM9 2v3.5h3.5",
  table: "M2 3h12v10H2zM2 6.5h12M2 9.8h12M6 6.5V13",
  system: "M8 1.8 13.5 5v6L8 14.2 2.5 11V5zM2.5 5 8 8l5.5-3M8 8v6",
};
const borrowed: Partial<Record<GraphIconName, IconName>> = {
  group: "groups",
  connector: "connectors",
  job: "sql",
  query: "sql",
  search: "find",
};

export function GraphIcon({ name }: { name: GraphIconName }) {
  const shape = shapes[name];
  if (shape === undefined) return <Icon name={borrowed[name] ?? (name as IconName)} />;
  return (
    <svg width="16" height="16" viewBox="0 0 16 16" fill="none" aria-hidden="true">
      <path d={shape} stroke="currentColor" stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round" />
    </svg>
  );
}
