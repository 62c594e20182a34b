// Declares the requests that run `blum topic hot` and `blum group why` as the user.
import { diagnoseGroups } from "@blumfeld/operations/diagnosis/group-diagnosis";
import { type SampleOptions, sampleMsDefault } from "@blumfeld/operations/diagnosis/sampling";
import { diagnoseTopic } from "@blumfeld/operations/diagnosis/topic-diagnosis";
import { ConsoleError } from "../base/console-error.ts";
import { needed, type Router } from "../requests/router.ts";
import type { ClusterView } from "../watch/cluster-view.ts";

const optionsOf = (view: ClusterView, query: URLSearchParams, signal: AbortSignal): SampleOptions => ({
  sampleMs: query.has("stored") ? 0 : sampleMsDefault,
  isMasked: (topic) => view.isMasked(topic),
  signal,
});

export function declareDiagnosis(router: Router): void {
  router.get("/api/topic-hot", ({ query, signal, view }) =>
    diagnoseTopic(view.admin, needed(query, "name"), optionsOf(view, query, signal)),
  );
  router.get("/api/group-why", async ({ query, signal, view }) => {
    const name = needed(query, "name");
    const listed = await view.groups.find(name);
    if (listed === undefined)
      throw new ConsoleError(
        "NOT_FOUND",
        `there is no group ${name}`,
        "it may have been deleted, or you may not see it",
      );
    return (await diagnoseGroups(view.admin, [listed], optionsOf(view, query, signal)))[0]!;
  });
}
