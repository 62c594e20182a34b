// The live picture of who writes and reads what, from the databases to the sinks. It begins with what is wrong.
import { useMemo } from "preact/hooks";
import type { Pipeline, PipelineNode } from "../../../contract/index.ts";
import { formatAddress } from "../../lib/address.ts";
import { useAnswer } from "../../lib/answer.ts";
import { address, changeQuery } from "../../lib/navigation.ts";
import { many } from "../../lib/numbers.ts";
import { useStore } from "../../lib/store.ts";
import { Command } from "../../parts/copy.tsx";
import { useRoom } from "../../parts/graph-fit.ts";
import { layOut } from "../../parts/graph-layout.ts";
import { Empty, FailureNotice, Waiting } from "../../parts/notice.tsx";
import { Gaps } from "../../parts/topic-users.tsx";
import { FindingLine } from "../overview/finding-line.tsx";
import { FlowPicture, nodeHeight } from "./flow-picture.tsx";
import { flowsOf, pathsThrough } from "./flows.ts";

const faultsShown = 3;
const rowGap = 22;
/** The space at both sides of a flow. The stylesheet has the same number. */
const margin = 20;
/** Flows with up to so many columns get the same width of columns. */
const linedUpMax = 7;

export function PipelinePage() {
  const { failure, reload, value } = useAnswer("api/pipeline", {}, 2500, ({ isFilling }) => isFilling);
  const { query } = useStore(address);
  const hasOnlyFaults = query.faults !== undefined;
  return (
    <>
      <header class="page-head pipeline-head">
        <h1>Pipeline</h1>
        <span class="facts">{value !== undefined && factsOf(value)}</span>
        <span class="actions">
          <input
            type="search"
            class="field"
            data-filter
            aria-label="Show only what leads to and from a name"
            placeholder="Follow a name"
            autocomplete="off"
            spellcheck={false}
            value={query.q ?? ""}
            onInput={(event) => changeQuery({ q: event.currentTarget.value }, true)}
          />
          <button
            type="button"
            class="button"
            aria-pressed={hasOnlyFaults}
            onClick={() => changeQuery({ faults: hasOnlyFaults ? undefined : "1" })}
          >
            Only faults
          </button>
        </span>
      </header>
      <div class="stack pipeline">
        {failure !== null && <FailureNotice failure={failure} retry={reload} />}
        {value === undefined && failure === null && <Waiting lines={8} />}
        {value !== undefined && <Shown pipeline={value} text={query.q ?? ""} hasOnlyFaults={hasOnlyFaults} />}
      </div>
    </>
  );
}

function factsOf({ nodes }: Pipeline): string {
  const counted = (noun: string, nouns: string, ...kinds: PipelineNode["kind"][]): string[] => {
    const { length } = nodes.filter(({ kind }) => kinds.includes(kind));
    return length === 0 ? [] : [many(length, noun, nouns)];
  };
  return [
    ...counted("topic", "topics", "topic"),
    ...counted("connector", "connectors", "connector"),
    ...counted("SQL job", "SQL jobs", "job"),
    ...counted("query", "queries", "query"),
    ...counted("Streams app", "Streams apps", "streams"),
    ...counted("group", "groups", "group"),
  ].join(" · ");
}

function Shown({ hasOnlyFaults, pipeline, text }: { pipeline: Pipeline; text: string; hasOnlyFaults: boolean }) {
  const { gaps, isFilling, unusedTopics } = pipeline;
  const part = text.trim().toLowerCase();
  const meant = pipeline.nodes.filter(
    ({ fault, name }) => name.toLowerCase().includes(part) && (!hasOnlyFaults || fault !== null),
  );
  const ids = pathsThrough(
    meant.map(({ id }) => id),
    pipeline.edges,
  );
  const nodes = pipeline.nodes.filter(({ id }) => ids.has(id));
  return (
    <>
      <Gaps gaps={gaps} />
      <Faults nodes={nodes} />
      {nodes.length > 0 ? (
        <Flows nodes={nodes} edges={pipeline.edges.filter(({ from, to }) => ids.has(from) && ids.has(to))} />
      ) : pipeline.nodes.length > 0 ? (
        <Empty title={part === "" ? "Nothing in the picture has a fault" : "Nothing in the picture fits the filter"} />
      ) : isFilling ? (
        <Waiting lines={8} />
      ) : (
        <Empty title={gaps.length === 0 ? "Nothing flows yet" : "Nothing is known to flow"}>
          Producers, groups, connectors and jobs appear here with their topics. The demo has one of each:
          <Command text="blum start --demo" />
        </Empty>
      )}
      {unusedTopics > 0 && part === "" && !hasOnlyFaults && (
        <p class="muted small">
          Not shown: <a href={formatAddress(["topics"])}>{many(unusedTopics, "topic")}</a> without a known writer or
          reader.
        </p>
      )}
    </>
  );
}

function Faults({ nodes }: Pick<Pipeline, "nodes">) {
  const lines = (["problem", "warning"] as const).flatMap((level) =>
    nodes.flatMap(({ about, fault, id, role }) =>
      fault?.level === level && about?.kind !== "table" ? (
        <FindingLine key={id} finding={{ ...fault, check: role, nextStep: null, about }} />
      ) : (
        []
      ),
    ),
  );
  if (lines.length === 0) return null;
  return (
    <section class="faults" aria-label="Faults">
      <ul class="findings">{lines.slice(0, faultsShown)}</ul>
      {lines.length > faultsShown && (
        <details>
          <summary>{many(lines.length - faultsShown, "more fault")}</summary>
          <ul class="findings">{lines.slice(faultsShown)}</ul>
        </details>
      )}
    </section>
  );
}

function Flows({ edges, nodes }: Pick<Pipeline, "nodes" | "edges">) {
  const [ref, room] = useRoom();
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const flows = flowsOf([...byId.keys()], edges);
  // Nodes move only if one is added or removed, or an edge is. Figures alone never move them.
  const shape = JSON.stringify(flows.map((flow) => [flow.ids, flow.edges.map(({ from, to }) => [from, to])]));
  const layouts = useMemo(() => flows.map((flow) => layOut(flow.ids, flow.edges, nodeHeight, rowGap)), [shape]);
  const linedUp = layouts.reduce((most, { columns }) => (columns > linedUpMax ? most : Math.max(most, columns)), 1);
  return (
    <div class="flows" ref={ref}>
      {room > 0 &&
        flows.map((flow, at) => (
          <FlowPicture
            key={flow.ids[0]}
            flow={flow}
            layout={layouts[at]!}
            nodes={byId}
            columns={Math.max(linedUp, layouts[at]!.columns)}
            room={room - 2 * margin}
          />
        ))}
    </div>
  );
}
