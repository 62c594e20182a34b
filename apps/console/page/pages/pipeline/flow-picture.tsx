// One flow of the pipeline: its nodes as links, and the lines between them. On a narrow screen it is a list, in which each node says where its records go.

import { useMemo, useState } from "preact/hooks";
import type { PipelineEdge, PipelineNode } from "../../../contract/index.ts";
import { listed, rate } from "../../lib/numbers.ts";
import { ago } from "../../lib/time.ts";
import { fitOf } from "../../parts/graph-fit.ts";
import { GraphIcon } from "../../parts/graph-icon.tsx";
import { edgePath, type Layout, neighboursIn } from "../../parts/graph-layout.ts";
import { Mark } from "../../parts/notice.tsx";
import { lagText, subjectHref } from "../../parts/topic-users.tsx";
import { type Flow, pathsThrough } from "./flows.ts";

export const nodeHeight = 78;
const least = { node: 132, gap: 30 };
const most = { node: 196, gap: 84 };
/** In a flow with more edges, the dots stand still, since moving them would keep a core busy. */
const movingEdgesMax = 120;

interface FlowProps {
  flow: Flow<PipelineEdge>;
  layout: Layout;
  nodes: ReadonlyMap<string, PipelineNode>;
  /** The number of columns whose width this flow's columns get, so that the flows line up. */
  columns: number;
  room: number;
}

export function FlowPicture({ columns, flow: { edges, ids }, layout, nodes, room }: FlowProps) {
  const [pointed, setPointed] = useState<string | null>(null);
  const lit = useMemo(() => (pointed === null ? null : pathsThrough([pointed], edges)), [pointed, edges]);
  const { height, places, routes } = layout;
  const fit = fitOf(columns, room, least, most);
  const width = layout.columns * (fit.node + fit.gap) - fit.gap;
  const before = neighboursIn(edges, "from");
  const after = neighboursIn(edges, "to");
  const sorted = ids.toSorted((one, other) => {
    const first = places.get(one)!;
    const second = places.get(other)!;
    return first.column - second.column || first.y - second.y;
  });
  const namesOf = (all: readonly string[]): string =>
    listed(
      all.map((id) => nodes.get(id)!.name),
      5,
    );

  const onKeyDown = (event: KeyboardEvent, id: string): void => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const { column, y } = places.get(id)!;
    const beside = (side: number) =>
      sorted.filter((other) => places.get(other)!.column === column && (places.get(other)!.y - y) * side > 0);
    const ways = { ArrowLeft: before(id), ArrowRight: after(id), ArrowUp: beside(-1), ArrowDown: beside(1) };
    const distance = (other: string): number => Math.abs(places.get(other)!.y - y);
    const [next] =
      ways[event.key as keyof typeof ways]?.toSorted((one, other) => distance(one) - distance(other)) ?? [];
    if (next === undefined) return;
    event.preventDefault();
    (event.currentTarget as HTMLElement).closest("ol")!.querySelectorAll("a")[sorted.indexOf(next)]!.focus();
  };

  return (
    <div
      class={`flow${edges.length > movingEdgesMax ? "" : " moving"}`}
      style={{ "--height": `${height * fit.zoom}px` }}
    >
      <div
        style={{ "--width": `${width}px`, "--height": `${height}px`, "--node": `${fit.node}px`, "--zoom": fit.zoom }}
      >
        <svg width={width} height={height} aria-hidden="true">
          {edges.map(({ from, isDeadLetters, isFlowing, to }, at) => {
            const path = edgePath(routes[at]!, fit, 5);
            const end = places.get(to)!;
            const isDim = lit !== null && !(lit.has(from) && lit.has(to));
            const looks = [isDeadLetters ? "letters" : isFlowing && "flowing", isDim && "dim"];
            return (
              <g key={`${from}\n${to}`} class={looks.filter(Boolean).join(" ")}>
                <path d={path} />
                {isFlowing && !isDeadLetters && (
                  <path class={`dots ${paceOf(nodes.get(to)!.rate ?? nodes.get(from)!.rate)}`} d={path} />
                )}
                <path class="head" d={`M${end.column * (fit.node + fit.gap) - 1} ${end.y}l-6 -4v8z`} />
              </g>
            );
          })}
        </svg>
        <ol aria-label={`Flow from ${nodes.get(sorted[0]!)!.name}`}>
          {sorted.map((id) => {
            const node = nodes.get(id)!;
            const { column, y } = places.get(id)!;
            return (
              <li
                key={id}
                class={lit === null || lit.has(id) ? undefined : "dim"}
                style={{ left: `${column * (fit.node + fit.gap)}px`, top: `${y - nodeHeight / 2}px` }}
              >
                <a
                  class={`station is-${node.kind} ${node.fault?.level ?? ""}`}
                  href={subjectHref(node.about!)}
                  title={node.fault?.text.replaceAll("`", "") ?? node.name}
                  onKeyDown={(event) => onKeyDown(event, id)}
                  onPointerMove={() => setPointed(id)}
                  onPointerLeave={() => setPointed(null)}
                  onFocus={() => setPointed(id)}
                  onBlur={() => setPointed(null)}
                >
                  <Station node={node} />
                  <span class="ways">
                    {before(id).length > 0 && `From ${namesOf(before(id))}. `}
                    {after(id).length > 0 && `To ${namesOf(after(id))}.`}
                  </span>
                </a>
              </li>
            );
          })}
        </ol>
      </div>
    </div>
  );
}

const paceOf = (perSecond: number | null): string =>
  (perSecond ?? 0) >= 1000 ? "fast" : (perSecond ?? 0) >= 10 ? "brisk" : "slow";

const guaranteeTexts = {
  "exactly-once": " Each record counts exactly once.",
  "at-least-once": " A crash may repeat records.",
};

function CompleteUpTo({ completeUpToMs, guarantee, heldBackBy, isCurrent }: NonNullable<PipelineNode["freshness"]>) {
  const reason = heldBackBy?.reason ?? "The output has everything up to this time.";
  return (
    <span class="complete" title={reason + (guarantee === undefined ? "" : guaranteeTexts[guarantee])}>
      <Mark level={isCurrent ? "ok" : "warn"} />{" "}
      {completeUpToMs === null ? (
        "not proven"
      ) : (
        <>
          <span class="hidden-text">complete </span>as of {ago(completeUpToMs, Date.now())}
        </>
      )}
    </span>
  );
}

function Station({ node }: { node: PipelineNode }) {
  const { fault, idle, kind, lag, name, role } = node;
  const hasLag = lag !== null && (lag.records ?? lag.bytes ?? lag.ms ?? 0) > 0;
  return (
    <>
      <span class="role">
        <GraphIcon name={kind} />
        <span class="cut">{role}</span>
      </span>
      <strong>{name}</strong>
      <span class="measures">
        {idle !== null ? (
          <span class="cut">{idle}</span>
        ) : (
          node.rate !== null && (
            <span>
              <b>{rate(node.rate)}</b>
              <span aria-hidden="true">/s</span>
              <span class="hidden-text"> records a second</span>
            </span>
          )
        )}
        {hasLag && (
          <span class="lag">
            lag <b>{lagText(lag)}</b>
          </span>
        )}
      </span>
      {node.freshness !== undefined && <CompleteUpTo {...node.freshness} />}
      {fault !== null && (
        <span class="flag">
          <Mark level={fault.level === "problem" ? "bad" : "warn"} /> {fault.label}
        </span>
      )}
    </>
  );
}
