// `blum lake status`: the catalog's tables, with the connectors that write them.

import { loadBounds } from "@blumfeld/catalog/client";
import type { Admin } from "@blumfeld/client";
import { ConnectCallError, type ShownStatus } from "@blumfeld/connect/client";
import { sideBySide, sum } from "@blumfeld/core/base";
import { totalsOf, writersOf } from "@blumfeld/iceberg/format";
import { durationText } from "@blumfeld/operations/base/duration-text";
import { levelOfState } from "@blumfeld/operations/freshness/freshness-words";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import { withAdmin } from "@blumfeld/terminal/connection/connection";
import { ForeignService } from "@blumfeld/terminal/connection/same-cluster";
import { type CliIo, exitCode, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { keptLogOf, keptLogText } from "../connect/kept-log.ts";
import { clientOf } from "../connect/worker-flags.ts";
import { freshnessColumn, guaranteeColumn, heldBackLines } from "../freshness/freshness-text.ts";
import { surveyPipelines } from "../freshness/survey-pipelines.ts";
import { catalogOf, type LakeFlags } from "./lake-flags.ts";
import { recoveryProblem } from "./recovery-problem.ts";
import { sourceNoticesOf, sourcesOf } from "./source-of.ts";
import { isFirstCopy, readingsOf, type SourceReadings } from "./source-readings.ts";
import { type SourceState, sourceStateOf, stalledOf, stalledText } from "./source-state.ts";
import { refusedCell, statusNotes } from "./status-notes.ts";
import { tableFreshness } from "./table-freshness.ts";

type Connectors = Record<string, { info?: { config: Record<string, string | undefined> }; status?: ShownStatus }>;

async function sinksOf(io: CliIo, flags: LakeFlags) {
  const all = (await clientOf(io, flags)
    .then((worker) => worker.call("GET", "/connectors?expand=info&expand=status"))
    .catch((error: unknown) => {
      if (!(error instanceof ConnectCallError || error instanceof ForeignService)) throw error;
      io.error(`connectors are not shown: ${error.message}\n`);
      return {};
    })) as Connectors;
  const configs = Object.fromEntries(Object.entries(all).map(([name, { info }]) => [name, info?.config ?? {}]));
  const noticesOf = (connector: string) =>
    (all[connector]?.status?.notices ?? []).map((one) => ({ ...one, connector }));
  const sinkConfigs = Object.values(configs).filter((config) => config["connector.class"]?.includes("IcebergSink"));
  const describeSource = async (source: string): Promise<SourceState> => {
    const hasSlot = /postgres/i.test(configs[source]?.["connector.class"] ?? "");
    const keptLog = hasSlot ? await keptLogOf(await clientOf(io, flags), source) : null;
    return { ...sourceStateOf(source, all[source]?.status), ...(keptLog && { keptLog }) };
  };
  const sourceNames = new Set(sinkConfigs.flatMap((config) => sourcesOf(config, configs)));
  const sources = await Promise.all([...sourceNames].map(describeSource));
  return Object.entries(all).flatMap(([name, { info, status }]) => {
    if (!info?.config["connector.class"]?.includes("IcebergSink")) return [];
    const parts = status === undefined ? [] : [status.connector, ...status.tasks];
    const named = (info.config["iceberg.tables"] ?? "").split(",").map((table) => table.trim());
    const sourceNotices = sourceNoticesOf(info.config, configs, noticesOf);
    return {
      name,
      // A table whose rows have not come yet is shown for its notice.
      tables: [...named.filter(Boolean), ...sourceNotices.flatMap(({ copy }) => copy ?? [])],
      notices: noticesOf(name),
      sourceNotices,
      sources: sources.filter(({ connector }) => sourcesOf(info.config, configs).includes(connector)),
      deadLetters: info.config["errors.deadletterqueue.topic.name"] || null,
      state: (parts.find(({ state }) => state !== "RUNNING") ?? parts[0])?.state ?? "UNASSIGNED",
      problem: parts.find(({ trace }) => trace)?.trace?.split("\n")[0] ?? null,
    };
  });
}

/** How many records the topic has ever got. Null if it is missing or hidden. */
async function recordCount(admin: Admin, topic: string): Promise<number | null> {
  const [described] = await admin.describeTopics([topic]);
  if (described!.error !== null) return null;
  const ends = await admin.findOffsets(
    described!.partitions.map(({ partition }) => ({ topic, partition, spec: "latest" as const })),
  );
  return ends.some(({ error }) => error !== null) ? null : sum(ends, ({ offset }) => offset);
}

export async function showStatus(io: CliIo, flags: LakeFlags): Promise<void> {
  const catalog = await catalogOf(io, flags);
  const [sinks, existing] = await Promise.all([sinksOf(io, flags), catalog.tables()]);
  const tables = [...new Set([...existing, ...sinks.flatMap((sink) => sink.tables)])].sort();
  const sources = [...new Set(sinks.flatMap((sink) => sink.sources))];
  const readings: SourceReadings[] = await sideBySide(
    sources.filter(({ state }) => state === "RUNNING"),
    async ({ connector }) => readingsOf(await clientOf(io, flags), connector),
  );
  const pipelines = sinks.length === 0 ? null : await surveyPipelines(io, flags, "connect");
  const surveyedMs = Date.now();
  const describe = async (admin: Admin, table: string) => {
    // One table whose files are missing must not hide the state of the others.
    const orUnavailable = (error: Error) => (error.name === "LakeUnavailable" ? error : Promise.reject(error));
    const loaded = existing.includes(table) ? await catalog.load(table).catch(orUnavailable) : null;
    const metadata = loaded instanceof Error ? undefined : loaded?.metadata;
    const sink = sinks.find(
      (one) => one.tables.includes(table) || (metadata && writersOf(metadata).includes(one.name)),
    );
    const { deadLetters = null, name: connector = null, problem = null, state = null } = sink ?? {};
    const totals = metadata === undefined ? { rows: 0, files: 0, bytes: 0, newestRowMs: null } : totalsOf(metadata);
    const damage = loaded instanceof Error ? loaded.message : recoveryProblem(metadata, sink !== undefined);
    const row = {
      table,
      ...totals,
      refused: deadLetters === null ? null : await recordCount(admin, deadLetters),
      deadLetters,
      connector,
      state,
      problem,
      sources: sink?.sources ?? [],
      notices: [
        ...(damage === null
          ? []
          : [
              {
                subject: `files ${table}`,
                kind: "missing" as const,
                text: damage,
                table,
                connector: connector ?? "",
                sinceMs: surveyedMs,
              },
            ]),
        ...(sink?.notices.filter((one) => one.table === table || !tables.includes(one.table ?? "")) ?? []),
        ...(sink?.sourceNotices.filter(({ copy }) => (copy ?? table) === table).map(({ notice }) => notice) ?? []),
      ],
    };
    const freshness = pipelines && tableFreshness(pipelines, row, surveyedMs);
    const own = readings.filter((each) => row.sources.some((source) => source.connector === each.connector));
    return { ...row, freshness, isFirstCopy: state === "RUNNING" && isFirstCopy(own, freshness) };
  };
  const rows: Awaited<ReturnType<typeof describe>>[] = [];
  await withAdmin(io, flags, async (admin) => {
    rows.push(...(await sideBySide(tables, (table) => describe(admin, table), loadBounds)));
  });
  const stateCell = ({ isFirstCopy, notices, sources, state }: (typeof rows)[number]): string => {
    const stalled = stalledOf(sources).map((source) => `, source ${source.state}`);
    const copying = isFirstCopy ? ", first copy in progress" : "";
    return `${state ?? "-"}${copying}${stalled.join("")}${notices.length > 0 ? ", with notices" : ""}`;
  };
  // A source that fails before its first record has no table that could show it.
  const unshown = stalledOf(sources).filter((source) => !rows.some((row) => row.sources.includes(source)));
  const keptLogs = sources.flatMap(({ connector, keptLog }) => (keptLog ? keptLogText(connector, keptLog) : []));
  const notes = [...statusNotes(rows, readings), ...unshown.map(stalledText), ...keptLogs];
  const notesText = notes.map((note) => `${plainText(note)}\n`).join("");
  const hasStateFault = ({ notices, sources, state }: (typeof rows)[number]): boolean =>
    notices.length > 0 || stalledOf(sources).length > 0 || state === "FAILED";
  // The notes already explain what the states of the connectors show.
  const unexplained = rows.filter((row) => stalledOf(row.sources).length === 0 && row.state !== "FAILED");
  const heldBack = heldBackLines(
    unexplained.map(({ connector, freshness }) => ({ kind: "connector", name: connector ?? "", freshness })),
  );
  report(io, flags, rows, () =>
    rows.length === 0
      ? `no tables yet; blum lake add TOPIC makes one\n${notesText}`
      : textTable(
          [
            { title: "TABLE", cell: (row) => row.table },
            {
              title: "NEWEST ROW",
              align: "right",
              cell: (row) =>
                row.newestRowMs === null ? "-" : `${durationText(Math.max(0, Date.now() - row.newestRowMs))} ago`,
            },
            { title: "ROWS", align: "right", cell: (row) => row.rows },
            { title: "FILES", align: "right", cell: (row) => row.files },
            { title: "SIZE", align: "right", cell: (row) => bytesText(row.bytes) },
            { title: "REFUSED", align: "right", cell: (row) => refusedCell(row, rows) },
            { title: "CONNECTOR", cell: (row) => row.connector ?? "-" },
            { title: "STATE", cell: stateCell },
            freshnessColumn,
            guaranteeColumn,
          ],
          rows,
        ) +
        notesText +
        heldBack,
  );
  const hasProblem = rows.some(({ freshness }) => freshness !== null && levelOfState(freshness.state) === "problem");
  if (hasProblem || unshown.length > 0 || rows.some(hasStateFault)) process.exitCode = exitCode.failed;
}
