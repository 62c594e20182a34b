// Routes that change connectors. The leader writes the changes; other workers send it the requests that they get.

import { commaList } from "@blumfeld/core/base";
import { answer, HttpError } from "@blumfeld/service";
import * as changes from "../herder/changes.ts";
import { partsToRestart } from "../herder/plan.ts";
import { connectorItem, taskItem } from "../herder/work.ts";
import { OffsetsRefused } from "../runtime/runtime.ts";
import { isUsedInDryRun } from "../validation/places-of.ts";
import { checkName, configIn, named, newConnectorIn, offsetsIn, settingsIn } from "./bodies.ts";
import { checkConfig, configure } from "./configuring.ts";
import { exactJson } from "./exact-json.ts";
import { mayLeaveOffsets } from "./left-offsets.ts";
import { checkExists, infoOf, statusOf, taskNumber } from "./reading.ts";
import {
  type Declare,
  done,
  isTrue,
  jsonBody,
  onLeader,
  type RestParts,
  type RestRequest,
  viewerFor,
} from "./route.ts";
import { refuseHidden } from "./shown-secrets.ts";

export function declareChanging(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  const info = async (request: RestRequest, name: string) =>
    infoOf(parts, changes.existing(worker.config, name), await viewerFor(parts, request.user, name));
  const created = async (request: RestRequest, name: string) =>
    answer({
      status: 201,
      headers: { location: `${request.origin}/connectors/${encodeURIComponent(name)}` },
      body: await info(request, name),
    });
  declare("POST", "/connectors", "configuring", (request) =>
    onLeader(parts, request, async () => {
      const { config: given, name, target } = newConnectorIn(jsonBody(request));
      const sent = named(given, name);
      checkName(name);
      await configure(parts, request, { name, sent, configOf: () => sent, creation: { target } });
      return created(request, name);
    }),
  );
  declare("PUT", "/connectors/:connector/config", "configuring", (request) =>
    onLeader(parts, request, async () => {
      const name = request.params.connector!;
      const sent = named(configIn(jsonBody(request)), name);
      checkName(name);
      const isNew = await configure(parts, request, { name, sent, configOf: () => sent });
      return isNew ? created(request, name) : info(request, name);
    }),
  );
  declare("PATCH", "/connectors/:connector/config", "write", (request) =>
    onLeader(parts, request, async () => {
      const name = request.params.connector!;
      const sent = settingsIn(jsonBody(request));
      await configure(parts, request, { name, sent, configOf: (state) => changes.patched(state, name, sent) });
      return info(request, name);
    }),
  );
  declare("DELETE", "/connectors/:connector", "delete", (request) =>
    onLeader(parts, request, async () => {
      const name = request.params.connector!;
      const leavesOffsets = await mayLeaveOffsets(parts, changes.existing(worker.config, name));
      await worker.change((state) => changes.deleteConnector(state, name, leavesOffsets));
      return done(204);
    }),
  );
  const targets = { pause: ["PAUSED", 202], resume: ["STARTED", 202], stop: ["STOPPED", 204] } as const;
  for (const [verb, [target, status]] of Object.entries(targets))
    declare("PUT", `/connectors/:connector/${verb}`, "alter", (request) =>
      onLeader(parts, request, async () => {
        await worker.setTarget(request.params.connector!, target);
        return done(status);
      }),
    );
  // This route is an addition to Kafka Connect's REST API. Java's workers do not have it.
  declare("PUT", "/connector-plugins/:plugin/config/dry-run", "reading", async (request) => {
    const config = configIn(jsonBody(request));
    const { connectorRights, owners, plugins } = parts;
    const { user } = request;
    if (user.name !== null) refuseHidden(plugins, config);
    const rights = await parts.rights.of(user);
    parts.budgets.transforms.check(rights, commaList(config.transforms).length, 0);
    return parts.budgets.dryRuns.during(rights, async () => {
      connectorRights.refuse(user, await connectorRights.refusals(user, config, isUsedInDryRun));
      const owner = await owners.of(user);
      await checkConfig(parts, config, await connectorRights.secretValues(owner && user, config));
      return parts.dryRun(config, owner);
    });
  });
  declareRestarts(declare, parts);
  declareOffsets(declare, parts);
  // This route is an addition too. Without `subject`, it dismisses all stored notices.
  declare("DELETE", "/connectors/:connector/notices", "alter", async ({ announcePart, params, query }) => {
    checkExists(worker, params.connector!);
    const dismissed = await (await worker.currentNotices()).dismiss(params.connector!, query.get("subject"));
    const subjects = dismissed.map(({ subject }) => subject);
    announcePart(`notices ${subjects.join(", ") || "unchanged"}`);
    return { dismissed: subjects };
  });
  declare("PUT", "/connectors/:connector/topics/reset", "alter", ({ params }) => {
    const { isOn, mayReset } = parts.topicTracking;
    if (!isOn || !mayReset)
      throw new HttpError(403, "The worker's topic.tracking.enable or topic.tracking.allow.reset is false");
    worker.forgetTopics(params.connector!);
    return done(202);
  });
}

function declareRestarts(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  declare("POST", "/connectors/:connector/restart", "alter", async (request) => {
    const name = request.params.connector!;
    const wish = { includeTasks: isTrue(request, "includeTasks"), onlyFailed: isTrue(request, "onlyFailed") };
    if (!wish.includeTasks && !wish.onlyFailed) return restartPart(parts, request, connectorItem(name));
    return onLeader(parts, request, async () => {
      checkExists(worker, name);
      const { connector, tasks, ...rest } = statusOf(parts, name, await viewerFor(parts, request.user, name));
      const isFailed = (item: string): boolean => worker.statuses.of(item)?.state === "FAILED";
      const concerned = partsToRestart(changes.existing(worker.config, name), wish, isFailed);
      await worker.change((state) => changes.restartConnector(state, name, wish));
      const shown = <Part extends object>(part: Part, item: string) =>
        concerned.includes(item) ? { ...part, state: "RESTARTING" } : part;
      const body = {
        ...rest,
        connector: shown(connector, connectorItem(name)),
        tasks: tasks.map((task) => shown(task, taskItem({ connector: name, task: task.id }))),
      };
      return answer({ status: 202, body });
    });
  });
  declare("POST", "/connectors/:connector/tasks/:task/restart", "alter", (request) => {
    const id = { connector: request.params.connector!, task: taskNumber(request.params.task!) };
    return restartPart(parts, request, taskItem(id));
  });
}

/** Restarts a connector or a task on the worker that has it. */
async function restartPart(parts: RestParts, request: RestRequest, item: string): Promise<unknown> {
  const { forwarding, worker } = parts;
  const { connector, task } = request.params;
  if (forwarding !== null) await worker.readToEnd();
  checkExists(worker, connector!);
  if (task !== undefined && changes.existing(worker.config, connector!).taskConfigs.length <= Number(task))
    throw new HttpError(404, `Unknown task: ${connector}-${task}`);
  const place = worker.placeOf(item);
  if (place === "here") {
    worker.restartHere(item);
    return done(204);
  }
  if (forwarding === null || (worker.isLeader && place === null))
    throw new HttpError(409, "The workers are rebalancing. Send the request again.");
  return place === null
    ? forwarding.onLeader(request, () => restartPart(parts, request, item))
    : forwarding.forward(place, request);
}

function declareOffsets(declare: Declare, parts: RestParts): void {
  const { worker } = parts;
  const change = (request: RestRequest, verb: string, work: (name: string) => Promise<void>) =>
    onLeader(parts, request, async () => {
      const name = request.params.connector!;
      const { target, taskConfigs } = changes.existing(worker.config, name);
      if (target !== "STOPPED" || taskConfigs.length > 0)
        throw new HttpError(
          400,
          `Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the specified connector by issuing a 'PUT' request to the '/connectors/${name}/stop' endpoint`,
        );
      try {
        await work(name);
      } catch (error) {
        if (!(error instanceof OffsetsRefused)) throw error;
        throw new HttpError(error.isRequestWrong ? 400 : 500, error.message);
      }
      return { message: `The offsets for this connector have been ${verb} successfully` };
    });
  declare("PATCH", "/connectors/:connector/offsets", "write", (request) =>
    change(request, "altered", async (name) => {
      jsonBody(request);
      await worker.changeOffsets(name, offsetsIn(exactJson(request.body!)));
    }),
  );
  declare("DELETE", "/connectors/:connector/offsets", "write", (request) =>
    change(request, "reset", (name) => worker.changeOffsets(name, null)),
  );
}
