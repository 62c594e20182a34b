import type { ConnectClient } from "@blumfeld/connect/client";
import { pluginClasses } from "@blumfeld/operations/plugin-classes";
import { expect, test } from "vitest";
import { connectorDraft } from "./connector-changes.ts";

const responses: Record<string, unknown> = {
  config: { "connector.class": "PostgresCdc" },
  status: { connector: { state: "RUNNING" }, tasks: [] },
};
const worker = {
  call: async (_: string, path: string) => responses[path.split("/").at(-1)!] ?? { configs: [] },
} as unknown as ConnectClient;

test.each([
  ["outbox", pluginClasses.PostgresCdc, []],
  ["table", "PostgresCdc", []],
  ["outbox", pluginClasses.MysqlCdc, ["connector.class"]],
  ["connector", pluginClasses.PostgresCdc, ["connector.class"]],
])("a stored short class name, compared for the kind %s with %s, changes %j", async (kind, wanted, expected) => {
  const connector = { name: "shop", config: { "connector.class": wanted } };
  const changes = await (await connectorDraft(worker, kind, connector)).plan(0);
  expect(changes.flatMap(({ details }) => details)).toEqual(expected);
});
