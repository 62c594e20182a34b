// Whoever adds a kind of stored state has to say in rows.ts what a backup does with it.
import { readFileSync } from "node:fs";
import { metadataRecordTypes } from "@blumfeld/core/protocol";
import { serviceResources } from "@blumfeld/core/security";
import { expect, test } from "vitest";
import { allTopics, isSelected } from "../base/index.ts";
import { inventory, itemKinds, notInInventory } from "./index.ts";

test("each type of metadata record is in exactly one row", () => {
  const records = metadataRecordTypes.map(({ name }) => name);
  expect(notInInventory({ records })).toEqual([]);
  expect(inventory.flatMap((row) => row.records ?? []).sort()).toEqual(records.sort());
});

test("the services' topics have rows, and a topic is copied exactly if its row says so", () => {
  const named = serviceResources.filter((one) => one.resourceType === "topic" && one.patternType === "literal");
  expect(notInInventory({ topics: named.map(({ resourceName }) => resourceName) })).toEqual([]);
  for (const { how, topics = [] } of inventory)
    for (const topic of topics) expect(isSelected(allTopics, topic), topic).toBe(how.startsWith("like any topic"));
});

test("what has no row is named", () => {
  const known = [
    "DATA/a-0/0.log",
    "DATA-core-12/meta.properties",
    "DATA/node-12/data/meta.properties",
    "DATA-secure/ca.pem",
  ];
  const files = [...known, "DATA/new", "DATA-services/ID/new", "DATA-secure/new"];
  expect(notInInventory({ topics: ["_secrets", "_new"], files, records: ["NewRecord"] })).toEqual([
    "topics: _new",
    "files: DATA/new",
    "files: DATA-services/ID/new",
    "files: DATA-secure/new",
    "records: NewRecord",
  ]);
});

test("the manual has each row under its heading", () => {
  const page = readFileSync(new URL("../../../docs/reference/stored-state.md", import.meta.url), "utf8");
  const [, copied, rebuilt, local] = page.split("\n## ");
  for (const { data, fate, format, how, where } of inventory)
    expect({ copied, rebuilt, local }[fate]).toContain(`| ${data} | ${where} | ${format} | ${how} |`);
});

test("the kinds keep the ids under which they are stored", () => {
  expect(itemKinds.map(({ id }) => id).join(" ")).toBe(
    "acls users quotas group-settings client-metrics cluster-settings tiering offsets balancer",
  );
});
