// Compares the table in acted-on.ts with the code: the shipped code must read every setting that the table lists, and the table must list every setting that
// the code reads.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { slashed } from "@blumfeld/testing/support/slashed.ts";
import { expect, test } from "vitest";
import { ancestorsSetting } from "../log-ancestors.ts";
import { namesActedOn } from "./acted-on.ts";
import { brokerDefinitions, groupDefinitions, topicDefinitions } from "./definitions.ts";
import { demotionSetting } from "./demotion.ts";
import { topicSynonyms } from "./synonyms.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
/** Files that only list or validate settings. A setting that is read only in these files has no effect. */
const tables =
  /settings\/((.*-)?definitions|acted-on|update-modes|synonyms|node-(limit-)?rules|topic-rules|dynamic-changes|described-setting)\.ts$|apps\/(cli(?!\/(cores|freshness))|operations|kafka-tools|terminal)\//;

function shippedSource(): string {
  let text = "";
  for (const layer of ["core", "host", "broker", "apps"]) {
    for (const { name, parentPath } of readdirSync(join(root, layer), { recursive: true, withFileTypes: true })) {
      const path = slashed(join(parentPath, name));
      if (!name.endsWith(".ts") || /\.(test|golden)\./.test(name) || path.includes("node_modules") || tables.test(path))
        continue;
      text += readFileSync(path, "utf8");
    }
  }
  // node-rules.ts is not in `text` yet, because most of it only validates settings. But its function `layOutNode` acts on the settings that it reads, so add
  // this function.
  return (
    text +
    readFileSync(join(root, "core/model/settings/node-rules.ts"), "utf8")
      .split("function layOutNode")[1]!
      .split("return problems")[0]!
  );
}

test("what counts as acted on is read, and what is read counts", () => {
  const source = shippedSource();
  const all: Record<string, { internal: boolean }> = { ...brokerDefinitions, ...topicDefinitions, ...groupDefinitions };
  const acted = namesActedOn();
  const brokerForms = new Set(
    Object.entries(topicSynonyms).flatMap(([topic, synonyms]) =>
      acted.has(topic) ? synonyms.map(({ name }) => name) : [],
    ),
  );
  const shape = new Set([
    "node.id",
    "broker.id",
    "process.roles",
    "inter.broker.listener.name",
    "security.inter.broker.protocol",
    "listener.security.protocol.map",
  ]);
  // A setting counts as read if its name is an argument in the code, as in `get("log.dirs")`, but not if it is only a key of an object.
  const argumentsThere = new Set(Array.from(source.matchAll(/"([^"\s]+)"(?=\s*[,)])/g), ([, text]) => text));
  const isArgument = (name: string): boolean => argumentsThere.has(name);
  if (source.includes("get(demotionSetting)")) argumentsThere.add(demotionSetting);
  if (source.includes("get(ancestorsSetting)")) argumentsThere.add(ancestorsSetting);
  if (source.includes("keys: [servicesSetting]")) argumentsThere.add("blumfeld.services");
  if (source.includes("tableSettings.includes(")) argumentsThere.add("blumfeld.table").add("blumfeld.table.read.as");
  if (source.includes("hiddenSettings.includes(")) argumentsThere.add("blumfeld.growth").add("blumfeld.project");
  const isRead = (name: string): boolean => isArgument(name) || brokerForms.has(name) || shape.has(name);
  expect([...acted].filter((name) => !isRead(name))).toEqual([]);
  const unlisted = Object.keys(all).filter((name) => !all[name]!.internal && isArgument(name) && !acted.has(name));
  expect(unlisted, "list them in acted-on.ts").toEqual([]);
});
