// The routes by which a source of change records reads one table again. Java's workers do not have them.

import { answer, HttpError } from "@blumfeld/service";
import type { ResyncRequest, TableResyncs } from "../api/resync.ts";
import { existing } from "../herder/changes.ts";
import { taskItem } from "../herder/work.ts";
import { checkExists } from "./reading.ts";
import { type Declare, jsonBody, type RestParts, type RestRequest, viewerFor } from "./route.ts";
import { shownTo } from "./shown-secrets.ts";

const path = "/connectors/:connector/resyncs";
const statuses = { unknown: 404, impossible: 400, "not now": 409 } as const;

export function declareResyncs(declare: Declare, parts: RestParts): void {
  const { plugins, worker } = parts;
  declare("GET", path, "describe", (request) =>
    atTask(parts, request, async (resyncs) => {
      const entry = existing(worker.config, request.params.connector!);
      const { text } = shownTo(await viewerFor(parts, request.user, entry.name), plugins, entry);
      return { resyncs: resyncs.list().map((each) => ({ ...each, error: each.error && text(each.error) })) };
    }),
  );
  // A resync empties the table's copies, so it takes the same right as a change of the connector's offsets.
  declare("POST", path, "write", (request) => {
    const wanted = requestIn(jsonBody(request));
    request.announcePart(`table ${wanted.table}`);
    return atTask(parts, request, async (resyncs) => {
      const name = request.params.connector!;
      if (existing(worker.config, name).target !== "STARTED")
        throw new HttpError(409, `The connector ${name} is paused. Resume it first: blum connector resume ${name}`);
      const outcome = await resyncs.request(wanted);
      if ("reason" in outcome) throw new HttpError(statuses[outcome.reason], outcome.message);
      return answer({ status: 202, body: outcome });
    });
  });
}

function requestIn(body: unknown): ResyncRequest {
  const { isRowsOnly = false, table } = Object(body) as Readonly<Record<string, unknown>>;
  if (typeof table === "string" && table !== "" && typeof isRowsOnly === "boolean") return { table, isRowsOnly };
  throw new HttpError(400, 'The body has to be an object such as {"table": "public.orders", "isRowsOnly": false}');
}

/** Handles the request on the worker that runs the connector's task. These connectors have only one. */
async function atTask(
  parts: RestParts,
  request: RestRequest,
  handle: (resyncs: TableResyncs) => Promise<unknown>,
): Promise<unknown> {
  const { forwarding, worker } = parts;
  const id = { connector: request.params.connector!, task: 0 };
  if (forwarding !== null && !worker.config.connectors.has(id.connector)) await worker.readToEnd();
  checkExists(worker, id.connector);
  const cannot = new HttpError(
    400,
    `The connector ${id.connector} cannot read tables again. Name the source that captures the database's changes.`,
  );
  if (parts.plugins.connector(existing(worker.config, id.connector).config["connector.class"] ?? "")?.type === "sink")
    throw cannot;
  const notRunning = new HttpError(
    409,
    `The task of ${id.connector} is not running. This shows why: blum connector status ${id.connector}`,
  );
  const place = worker.placeOf(taskItem(id));
  if (place !== "here") {
    if (forwarding === null || (worker.isLeader && place === null)) throw notRunning;
    return place === null
      ? forwarding.onLeader(request, () => atTask(parts, request, handle))
      : forwarding.forward(place, request);
  }
  const resyncs = worker.runtime.resyncsOf?.(id) ?? "not running";
  if (resyncs === "not running") throw notRunning;
  if (resyncs === "none") throw cannot;
  return handle(resyncs);
}
