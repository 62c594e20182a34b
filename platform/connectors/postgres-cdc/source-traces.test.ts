// Which publication is removed with a source.
import { expect, test, vi } from "vitest";
import { Database, type Session } from "./base/database.ts";
import { sourceTraces } from "./source-traces.ts";

test.each([
  ["blum_lake_shop", true],
  ["blum_lake_other", false],
  ["ready", false],
])("only the publication with the source's own name is removed: %s", async (publication, isRemoved) => {
  const query = async (sql: string) => (sql.startsWith("SELECT FROM pg_catalog.pg_publication") ? [{}] : []);
  using _ = vi.spyOn(Database.prototype, "connect").mockResolvedValue({ query, close() {} } as unknown as Session);
  const { traces } = await sourceTraces({ "topic.prefix": "shop", "publication.name": publication }, "list");
  expect(traces.map(({ sql }) => sql)).toEqual(isRemoved ? [`DROP PUBLICATION "${publication}";`] : []);
});
