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
