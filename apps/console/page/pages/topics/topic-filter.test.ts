import { expect, test } from "vitest";
import type { TopicRow } from "../../../contract/index.ts";
import { filterTopics } from "./topic-filter.ts";

const row = (name: string, more: Partial<TopicRow> = {}): TopicRow => ({
  name,
  id: name,
  isInternal: name.startsWith("__"),
  partitions: 1,
  replicas: 1,
  rate: 0,
  rates: null,
  bytes: null,
  offsets: 0,
  keptMs: null,
  isCompacted: false,
  lastWrittenMs: null,
  readers: [],
  readerCount: 0,
  users: [],
  userCount: 0,
  owner: null,
  notes: [],
  ...more,
});
const rows = [
  row("orders", { bytes: 96e9, readers: ["billing", "mailer"] }),
  row("Orders-old", { bytes: 12e9, notes: [{ kind: "unused" }] }),
  row("users", { isCompacted: true, bytes: 1e6 }),
  row("__consumer_offsets"),
];
const names = (text: string): string[] => filterTopics(rows, text).rows.map((one) => one.name);

test("names, sizes, words and groups narrow the list", () => {
  expect(names("")).toEqual(["orders", "Orders-old", "users"]);
  expect(filterTopics(rows, "").internalHidden).toBe(1);
  expect(names("orders")).toEqual(["orders", "Orders-old"]);
  expect(names("orders unused")).toEqual(["Orders-old"]);
  expect(names("size>10GB")).toEqual(["orders", "Orders-old"]);
  expect(names("size<2mb")).toEqual(["users"]);
  expect(names("group:bill")).toEqual(["orders"]);
  expect(names("internal")).toEqual(["__consumer_offsets"]);
  expect(names("__con")).toEqual(["__consumer_offsets"]);
});

test("a service's topic is folded away until it is asked for", () => {
  const all = [row("connections"), row("connect-configs", { owner: "Kafka Connect" })];
  expect(filterTopics(all, "connect")).toEqual({ rows: [all[0]], internalHidden: 1 });
  for (const text of ["internal", "connect-configs"]) expect(filterTopics(all, text).rows).toEqual([all[1]]);
});
