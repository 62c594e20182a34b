// Lists or removes what a source has made in its database, with the rights and the secrets that its tasks have.
import { errorMessage, type Timers } from "@blumfeld/core/base";
import { HttpError } from "@blumfeld/service";
import type { SourceTraces, TraceAction } from "../api/traces.ts";
import type { ConnectorEntry } from "../herder/cluster-config.ts";
import { actingAs, checkPlaces } from "../runtime/base/worker-parts.ts";
import type { CopiesParts } from "./copies.ts";

/** A status must not wait long for a database that is away. */
const listMsMax = 8000;

export async function sourceTraces(
  parts: CopiesParts & { readonly timers: Timers },
  { config, owner }: ConnectorEntry,
  action: TraceAction,
): Promise<SourceTraces> {
  const plugin = parts.plugins.get("connector", config["connector.class"] ?? "");
  if (plugin.kind !== "source" || plugin.traces === undefined) return { traces: [], keptLog: null };
  const acting = await actingAs(parts, owner, config, plugin.settings).catch((error: unknown) => {
    throw new HttpError(400, errorMessage(error));
  });
  let timer: { cancel(): void } | undefined;
  try {
    await checkPlaces(plugin.settings, acting, parts.worker);
    const late = new Promise<never>((_, reject) => {
      const giveUp = (): void => reject(new Error(`the database has not responded within ${listMsMax} ms`));
      if (action === "list") timer = parts.timers.after(listMsMax, giveUp);
    });
    return await Promise.race([plugin.traces(acting.config, action), late]);
  } catch (error) {
    throw new HttpError(400, acting.secrets.hide(errorMessage(error)));
  } finally {
    timer?.cancel();
  }
}
