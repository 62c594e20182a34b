// The routes that show and remove what a source has made in its database, such as a replication slot. They work
// while the connector is stopped or has failed, which is when a slot keeps most log. Java's workers do not have them.
import { HttpError } from "@blumfeld/service";
import { existing } from "../herder/changes.ts";
import { rehearsalReason } from "../runtime/rehearsal-runtime.ts";
import { checkExists } from "./reading.ts";
import { type Declare, onLeader, type RestParts } from "./route.ts";

export function declareTraces(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  // Both use the connector's login at another system, so they take the right that a change of it takes.
  for (const method of ["GET", "DELETE"] as const)
    declare(method, "/connectors/:connector/traces", "write", (request) =>
      onLeader(parts, request, async () => {
        const name = request.params.connector!;
        checkExists(worker, name);
        if (method === "DELETE" && parts.isRehearsal) throw new HttpError(409, rehearsalReason);
        const entry = existing(worker.config, name);
        if (method === "DELETE" && entry.target !== "STOPPED")
          throw new HttpError(
            400,
            `The connector ${name} still needs what it has made in its database. Stop it first.`,
          );
        return (await parts.verifier()).traces(entry, method === "GET" ? "list" : "remove");
      }),
    );
}
