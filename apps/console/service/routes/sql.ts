// Declares the requests about SQL. Their code is loaded when it is first needed, since many consoles never need it.
import type { Clock, Random, Timers } from "@blumfeld/core/base";
import type { Router } from "../requests/router.ts";
import type { Queries } from "../sql/queries.ts";

/** Declares the requests about SQL, and returns a function that ends all queries. */
export function declareSql(
  router: Router,
  ports: { readonly clock: Clock; readonly random: Random; readonly timers: Timers },
): () => Promise<void> {
  let queries: Promise<Queries> | null = null;
  router.post("/api/query", async (asked) => {
    asked.decoder.rules.refuseIfMasking("a SQL query");
    queries ??= import("../sql/queries.ts").then((code) => new code.Queries(ports));
    return await (await queries).answer(asked);
  });
  router.get("/api/jobs", async (asked) => (await import("../sql/job-pages.ts")).jobList(asked));
  router.get("/api/job", async (asked) => (await import("../sql/job-pages.ts")).jobPage(asked));
  router.get("/api/sql-names", async (asked) =>
    asked.query.get("dialect") === "ksql"
      ? (await import("../ksql/pages.ts")).ksqlNames(asked)
      : (await import("../sql/flink-results.ts")).flinkNames(asked),
  );
  router.get("/api/ksql-queries", async (asked) => (await import("../ksql/pages.ts")).queryList(asked));
  router.get("/api/ksql-query", async (asked) => (await import("../ksql/pages.ts")).queryPage(asked));
  return async () => (await queries)?.close();
}
