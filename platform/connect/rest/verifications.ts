// The routes that compare a table with the copy that a sink keeps of it. Java's workers do not have them. The leader
// runs all comparisons, so that any worker can be asked for their progress.
import { answer, HttpError } from "@blumfeld/service";
import { existing } from "../herder/changes.ts";
import { runningConfigOf } from "../settings/source-default.ts";
import type { SourceEntry } from "../verify/copies.ts";
import type { CopyFacts, VerificationRequest } from "../verify/verification.ts";
import type { Verifier } from "../verify/verifier.ts";
import { checkExists } from "./reading.ts";
import { type Declare, done, isVisible, jsonBody, onLeader, type RestParts, type RestRequest } from "./route.ts";

const path = "/connectors/:connector/verifications";
const waitMsDefault = 300_000;
const waitMsMax = 86_400_000;

export function declareVerifications(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  type Handle = (request: RestRequest, verifier: Verifier, sink: string) => unknown;
  // A comparison uses the connector's login at another system, so it takes the right that a change of it takes.
  const route = (method: "GET" | "POST" | "DELETE", at: string, handle: Handle): void =>
    declare(method, at, "write", (request) =>
      onLeader(parts, request, async () => {
        checkExists(worker, request.params.connector!);
        return handle(request, await parts.verifier(), request.params.connector!);
      }),
    );
  route("GET", "/connectors/:connector/copies", async (request, verifier, sink) =>
    verifier.list(existing(worker.config, sink), await sourcesFor(parts, request)),
  );
  route("POST", path, async (request, verifier, sink) => {
    const body = await verifier.start({
      request: requestIn(jsonBody(request)),
      sink: existing(worker.config, sink),
      sources: await sourcesFor(parts, request),
      user: request.user.name,
      authorize: (facts) => requireRows(parts, request, facts),
      offsetsOf(name) {
        const entry = existing(worker.config, name);
        return worker.runtime.offsets(name, runningConfigOf(entry), entry.owner, "whole");
      },
    });
    return answer({ status: 202, body });
  });
  route("GET", `${path}/:id`, ({ params, user }, verifier, sink) => verifier.get(sink, params.id!, user.name));
  route("DELETE", `${path}/:id`, async ({ params, user }, verifier, sink) => {
    await verifier.cancel(sink, params.id!, user.name);
    return done(204);
  });
}

async function sourcesFor(parts: RestParts, { user }: RestRequest): Promise<SourceEntry[]> {
  const { plugins, worker } = parts;
  const rights = await parts.rights.of(user);
  return [...worker.config.connectors.values()]
    .filter(({ config }) => plugins.connector(config["connector.class"] ?? "")?.type === "source")
    .filter(({ name }) => isVisible(parts, rights, name))
    .map((entry) => ({ entry, topics: worker.statuses.topicsOf(entry.name) }));
}

/** The result shows rows of the database, so the user must be able to send them to the topic and read them there. */
async function requireRows(parts: RestParts, { user }: RestRequest, { sink, source, topic }: CopyFacts): Promise<void> {
  const { connectorRights, rights, worker } = parts;
  if (user.name === null) return;
  await rights.require(
    user,
    { operation: "write", type: "connector", name: source },
    { owner: worker.ownerOf(source) },
  );
  const kind = existing(worker.config, sink).config["connector.class"]!;
  const reading = { name: sink, "connector.class": kind, topics: topic };
  const refusals = await connectorRights.refusals(user, reading, (one) => one.kind === "kafka" && one.type === "topic");
  connectorRights.refuse(user, refusals);
}

function requestIn(body: unknown): VerificationRequest {
  const { copy, ignore = [], table, waitMs = waitMsDefault } = Object(body) as Readonly<Record<string, unknown>>;
  const isList = Array.isArray(ignore) && ignore.every((name) => typeof name === "string");
  if (typeof table !== "string" || typeof copy !== "string" || !isList)
    throw new HttpError(400, 'The body has to be an object such as {"table": "public.orders", "copy": "lake.orders"}');
  if (typeof waitMs !== "number" || !(waitMs >= 0 && waitMs <= waitMsMax))
    throw new HttpError(400, `waitMs is ${JSON.stringify(waitMs)}; give a number from 0 to ${waitMsMax}`);
  return { table, copy, ignore, waitMs };
}
