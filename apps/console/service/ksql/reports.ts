// Lays out the result of SHOW, DESCRIBE, EXPLAIN or ASSERT by its shape, so that those of newer servers are readable
// too: plain members become a table of facts, lists become tables, and strings with several lines stay as they are.
import {
  type Entity,
  type FieldSchema,
  type ListedQuery,
  type ListedTopic,
  type OffsetSummary,
  schemaTypeText,
} from "@blumfeld/ksql/client";
import type { Report } from "../../contract/index.ts";

type Members = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Members =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const isSchema = (value: unknown): value is FieldSchema => isObject(value) && "memberSchema" in value;
const isList = (value: unknown): value is readonly Members[] => Array.isArray(value) && value.some(isObject);

/** `keyFormat` and `kafka_topics` become `Key format` and `Kafka topics`. */
function titleOf(name: string): string {
  const words = name.replace(/^is(?=[A-Z])/, "").replace(/(?<=[a-z])(?=[A-Z])|_/g, " ");
  return words.charAt(0).toUpperCase() + words.slice(1).toLowerCase();
}

function cellOf(value: unknown): string {
  if (isSchema(value)) return schemaTypeText(value);
  if (Array.isArray(value)) return value.map(cellOf).join(value.some(isObject) ? "; " : ", ");
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (!isObject(value)) return String(value ?? "");
  const members = Object.entries(value).map(([name, member]) => [name, cellOf(member)]);
  return members.flatMap(([name, cell]) => (cell === "" ? [] : `${name}: ${cell}`)).join(", ");
}

const table = (title: string, names: readonly string[], rows: readonly (readonly string[])[]): Report => ({
  kind: "table",
  title,
  columns: names.map((name) => ({ name, type: "STRING" })),
  rows,
});

/** Columns that are empty in all rows are left out. */
function listTable(title: string, rows: readonly Members[]): Report {
  const all = [...new Set(rows.flatMap(Object.keys))];
  const names = all.filter((name) => rows.some((row) => cellOf(row[name]) !== ""));
  const titles = names.map((name) => (names.includes("schema") && columnTitles[name]) || titleOf(name));
  return table(
    title,
    titles,
    rows.map((row) => names.map((name) => cellOf(row[name]))),
  );
}

/** In a list of columns, ksqlDB calls the type `schema`, and `type` says whether the column is a key or a header. */
const columnTitles: Readonly<Record<string, string>> = { schema: "Type", type: "Part" };
/** The members that hold whole descriptions. */
const wrappers = /Descriptions?$|^status$/;
const hidden = /^(@type|extended|overwrittenProperties|defaultProperties)$/;

const fieldsFirst = ([one]: [string, unknown], [other]: [string, unknown]): number =>
  Number(other === "fields") - Number(one === "fields");

/** The rows for an item of a list. Topics, queries and offsets would be hard to read as they come. */
function rowsOf(item: object): Members | Members[] {
  if ("replicaInfo" in item) {
    const { name, replicaInfo, ...rest } = item as ListedTopic;
    return { name, partitions: replicaInfo.length, replicas: [...new Set(replicaInfo)], ...rest };
  }
  if ("queryString" in item) {
    const { id, queryString, sinks, skipped, state, statusCount } = item as ListedQuery;
    const reasons = skipped?.map(({ count, reason }) => `${count} ${reason}`);
    return { id, state: state ?? statusCount, sinks, skipped: reasons, statement: queryString };
  }
  if (!("topicSummaries" in item)) return item as Members;
  const { groupId: group, topicSummaries } = item as OffsetSummary;
  return topicSummaries.flatMap(({ kafkaTopic: topic, offsets }) => offsets.map((each) => ({ group, topic, ...each })));
}

function layOut(title: string, members: Members): Report[] {
  const facts: string[][] = [];
  const reports: Report[] = [];
  for (const [name, value] of Object.entries(members).sort(fieldsFirst)) {
    const cell = cellOf(value);
    if (cell === "" || hidden.test(name)) continue;
    if (wrappers.test(name) && typeof value === "object")
      for (const each of [value].flat() as Members[])
        reports.push(...layOut(cellOf(each.name ?? each.id) || title, each));
    else if (isList(value)) reports.push(listTable(titleOf(name), value.flatMap<Members>(rowsOf)));
    else if (isObject(value)) {
      const rows = Object.entries(value).map(([key, member]) => [key, cellOf(member)]);
      reports.push(table(titleOf(name), ["Name", "Value"], rows));
    } else if (cell.includes("\n") || cell.length > 80)
      reports.push({ kind: "text", title: titleOf(name), text: cell });
    else facts.push([titleOf(name), cell]);
  }
  return facts.length === 0 ? reports : [table(title, ["Name", "Value"], facts), ...reports];
}

export function reportsOf(entity: Entity): Report[] {
  const { statementText: _, ...members } = entity;
  const reports = layOut(titleOf(entity["@type"]), members);
  return reports.length > 0 ? reports : [{ kind: "remark", title: `${entity.statementText} has found nothing.` }];
}
