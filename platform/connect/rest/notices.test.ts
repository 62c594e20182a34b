// Tests which command repairs a gap in a sink's input.
import { expect, test } from "vitest";
import { withRepair } from "./notices.ts";

const source = (name: string, more: Record<string, string> = {}) => ({
  name,
  config: { "connector.class": "PostgresCdc", "topic.prefix": "shop", ...more },
});
const repairOf = (subject: string, ...sources: ReturnType<typeof source>[]) =>
  withRepair({ subject, kind: "missing", text: "", sinceMs: 0 }, sources, () => ["shop.public.a-b"]).repair;

test("a gap in a topic of change data capture is repaired by reading its table again", () => {
  expect(repairOf("gap:shop.public.a-b-12", source("my shop"))).toBe("blum resync 'my shop' public.a-b");
  expect(repairOf("gap:shop.public.other-0", source("a"))).toBeUndefined();
  expect(repairOf("shop.public.a-b-0", source("a"))).toBeUndefined();
  expect(repairOf("recreated:shop.public.a-b-0", source("a", { "connector.class": "JdbcSource" }))).toBeUndefined();
});

test("a sink's own notice gets the name of the source that writes its topic, also if that topic was renamed", () => {
  const given = { subject: "s", kind: "missing", text: "", sinceMs: 0, table: "copy", repair: "a guess" } as const;
  const shown = (topic: string, topics: readonly string[], ...sources: ReturnType<typeof source>[]) =>
    withRepair({ ...given, resync: { topic, table: "public.my orders" } }, sources, () => topics);
  const repaired = { ...given, repair: "blum resync a 'public.my orders'" };
  expect(shown("orders", ["orders"], source("a"))).toEqual(repaired);
  expect(shown("shop.public.my_orders", [], source("a"))).toEqual(repaired);
  expect(shown("shop.public.my_orders", [], source("a"), source("b"))).toEqual(given);
  expect(shown("orders", ["others"], source("a"))).toEqual(given);
});
