// The routes that list and dismiss the notices of persistent queries. ksqlDB has none. A headless server has them too.
import { HttpError } from "@blumfeld/service";
import type { ServerParts } from "./queries/parts.ts";
import type { PersistentQueries } from "./queries/persistent-queries.ts";
import { peerPath } from "./reads/peers.ts";
import { topicsOf } from "./users/permissions.ts";

export function declareNoticeRoutes(
  { context, notices, permissions }: ServerParts,
  { runners }: PersistentQueries,
): void {
  context.http.route("GET", `${peerPath}/notices`, async ({ user }) => {
    const visible = await permissions.filter(user, "describe", runners.values(), ({ query }) => topicsOf(query));
    return {
      queries: visible.map(({ folder, query, state }) => ({ id: query.id, state, notices: notices.of(folder) })),
    };
  });
  context.http.route("DELETE", `${peerPath}/notices/:query`, async (request) => {
    const { params, query, user } = request;
    const runner = runners.get(params.query);
    if (runner === undefined)
      throw new HttpError(404, `There is no query ${params.query}. SHOW QUERIES lists them.`, { code: 40400 });
    const change = { operation: "delete-notices", type: "query", name: runner.query.id };
    request.announceChange(change);
    await permissions.requireControl(user, runner.query);
    const dismissed = await (await notices.current()).dismiss(runner.folder, query.get("subject"));
    const subjects = dismissed.map(({ subject }) => subject);
    request.announceChange(change, { what: `notices ${subjects.join(", ") || "unchanged"}` });
    return { dismissed: subjects };
  });
}
