// The origin of a document, by which the end of a resync tells its own documents from older ones.
import { expect, test } from "vitest";
import type { TableChange } from "../base/copy-watch.ts";
import { deleteTruncated, Origins } from "./origin.ts";
import type { SearchClient } from "./search-client.ts";

const change = (more = {}) =>
  ({ topic: "shop", partition: 0, table: "orders", position: null, resyncId: "a", ...more }) as TableChange;
const position = { log: "shop", place: [7n] };

test("an origin names its resync and its position only if it has them", () => {
  const origins = new Origins();
  const fieldsOf = (origin: string) => Object.keys(JSON.parse(origin)).join();
  expect(fieldsOf(origins.of(change(), null))).toBe("partition");
  expect(fieldsOf(origins.of(change(), "a"))).toBe("partition,reading");
  expect(fieldsOf(origins.of(change({ position }), "a"))).toBe("partition,reading,log,place0");
});

test.each([{ topic: "other" }, { table: "other" }, { partition: 1 }])("%j gives another origin", (more) => {
  const origins = new Origins();
  expect(origins.of(change(), null)).not.toBe(origins.of(change(more), null));
});

test.each([true, false])("only a deferred truncate spares the documents of its resync (%s)", async (isDeferred) => {
  let sent = "";
  const request = async (_method: string, _path: string, body = "") => {
    sent = body;
    return { status: 200, text: '{"_shards":{"failed":0},"timed_out":false,"failures":[],"total":0}' };
  };
  await deleteTruncated({ request } as unknown as SearchClient, "orders", change(), 1, isDeferred);
  const { reading } = JSON.parse(new Origins().of(change(), "a"));
  const spared = isDeferred ? { term: { "__blumfeld_origin.reading": String(reading) } } : undefined;
  const bool = { should: expect.any(Array), minimum_should_match: 1, must_not: spared };
  expect(JSON.parse(sent)).toEqual({ query: { bool }, max_docs: 1000 });
});
