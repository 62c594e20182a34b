import { expect, test } from "vitest";
import { type Properties, querySettingsOf } from "../../base/query-settings.ts";
import { headlessDefaults } from "../headless.ts";
import { Applications } from "./applications.ts";

const uncommitted = { "isolation.level": "read_uncommitted" };
const parts = { context: { settings: { get: () => -1 } } } as never;

const levelOf = (isNew: boolean, server: Properties, ...query: Properties[]) =>
  new Applications(parts, server).tuningOf(querySettingsOf(...query), isNew).isolationLevel;

test("only a new query reads committed records by default, and settings override that", () => {
  expect(levelOf(true, {})).toBe("read_committed");
  expect(levelOf(false, {})).toBe("read_uncommitted");
  expect(levelOf(true, uncommitted)).toBe("read_uncommitted");
  expect(levelOf(true, {}, uncommitted)).toBe("read_uncommitted");
  expect(levelOf(false, {}, { "processing.guarantee": "exactly_once_v2" })).toBe("read_committed");
});

test("a new headless service has the same default", () => {
  const defaultsOf = (streams: Properties) => headlessDefaults({ streams, defaults: {}, warnings: [] });
  expect(levelOf(false, {}, defaultsOf({}))).toBe("read_committed");
  expect(levelOf(false, {}, defaultsOf({}), uncommitted)).toBe("read_uncommitted");
  expect(levelOf(false, uncommitted, defaultsOf(uncommitted))).toBe("read_uncommitted");
});
