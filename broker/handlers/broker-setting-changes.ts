// Checks changes of broker settings against the whole configuration of the node that gets the request (KIP-226), because the controller knows only its own
// configuration.
import { commaList } from "@blumfeld/core/base";
import { type ConfigResource, configResourceType, type Refusal, refusal } from "@blumfeld/core/controller";
import { checkBrokerChange } from "@blumfeld/core/model/settings";
import { type ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import type { RequestContext } from "../base/request-context.ts";
import { AclOperation, clusterResourceName, ResourceType } from "../base/security-interfaces.ts";
import type { BrokerParts } from "../parts.ts";
import { originOf } from "./forward.ts";

export type SettingChangeParts = Pick<
  BrokerParts,
  "authorizer" | "cluster" | "config" | "controllerChannel" | "metadata"
> & {
  /** True on a controller's listener, which accepts changes for any node (KIP-919). */
  readonly isControllerListener?: boolean;
};

type AlterKey = typeof ApiKey.AlterConfigs | typeof ApiKey.IncrementalAlterConfigs;

/** The result of a change: the resource's settings after it and the names of the changed ones, or the reason why the change is refused. */
export type ChangeOutcome =
  { readonly after: ReadonlyMap<string, string>; readonly changed: ReadonlySet<string> } | Refusal;

/** Refuses the changes that this node finds invalid, and passes the others to the controller. */
export async function alterThroughController<Key extends AlterKey>(
  parts: SettingChangeParts,
  key: Key,
  request: RequestOf<Key>,
  context: RequestContext<Key>,
  outcomeOf: (resource: RequestOf<Key>["resources"][number]) => ChangeOutcome,
): Promise<ResponseInitOf<Key>["responses"]> {
  type Resource = RequestOf<Key>["resources"][number];
  const refused: ResponseInitOf<Key>["responses"][number][] = [];
  const resources: Resource[] = [];
  for (const resource of request.resources as readonly Resource[]) {
    const { resourceName, resourceType } = resource;
    const problem = changeRefusal(parts, context, { type: resourceType, name: resourceName }, () =>
      outcomeOf(resource),
    );
    if (problem === null) resources.push(resource);
    else refused.push({ ...problem, resourceName, resourceType });
  }
  if (resources.length === 0) return refused;
  const asked = { ...request, resources } as RequestOf<Key>;
  const answer = await parts.controllerChannel.request(key, asked, originOf(context as RequestContext));
  return [...answer.responses, ...refused];
}

function changeRefusal(
  { authorizer, cluster, config, isControllerListener, metadata }: SettingChangeParts,
  context: RequestContext<AlterKey>,
  { type, name }: ConfigResource,
  outcomeOf: () => ChangeOutcome,
): Refusal | null {
  // The broker that forwarded this request has already checked the change against its own configuration.
  if (type !== configResourceType.broker || context.isForwarded === true) return null;
  // If the client may not change any settings, the request goes to the controller, which refuses it with its own error.
  if (!authorizer.authorize(context, AclOperation.AlterConfigs, ResourceType.Cluster, clusterResourceName)) return null;
  if (isControllerListener === true) {
    const outcome = outcomeOf();
    if ("after" in outcome && !isCordonLifted(metadata.image.configs.of(type, name), outcome.after)) {
      const message = `Only the broker itself can cordon additional log directories, because controllers do not know them. Send the request to broker ${name}.`;
      return refusal(ErrorCode.INVALID_CONFIG, message);
    }
  }
  const isOfOneBroker = name !== "";
  if (isOfOneBroker && name !== String(config.nodeId)) {
    if (isControllerListener === true) return null;
    const message = `This is broker ${config.nodeId}, which cannot change the settings of broker ${name}; send the request to that broker.`;
    return refusal(ErrorCode.INVALID_REQUEST, message);
  }
  const outcome = outcomeOf();
  if ("errorCode" in outcome) return outcome;
  const [problem] = checkBrokerChange(cluster.settings, { ...outcome, isOfOneBroker });
  return problem === undefined ? null : refusal(ErrorCode.INVALID_REQUEST, problem.message);
}

/** Whether a change of cordoned.log.dirs (KIP-1066) adds no directory to the list. It may remove some. */
function isCordonLifted(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): boolean {
  const known = commaList(before.get("cordoned.log.dirs"));
  return commaList(after.get("cordoned.log.dirs")).every((directory) => known.includes(directory));
}
