import { expect, test } from "vitest";
import { ignoresRepeats } from "./repeats.ts";

const byKey = { "document.id.strategy": "com.example.FullKeyStrategy" };

test.each([
  [{}, false],
  [byKey, true],
  [{ ...byKey, "writemodel.strategy": "InsertOneDefaultStrategy" }, false],
  [{ ...byKey, "topic.override.a.b.document.id.strategy": "com.example.UuidStrategy" }, false],
  [{ "writemodel.strategy": "ReplaceOneBusinessKeyStrategy" }, true],
  [{ "change.data.capture.handler": "ChangeStreamHandler" }, true],
])("with %j, a repeated record changes nothing: %s", (config, wanted) => {
  expect(ignoresRepeats(config)).toBe(wanted);
});
