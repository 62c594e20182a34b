// Handles requests to the active controller about elections, reassignments, quotas, SCRAM credentials, delegation tokens, features, broker removal and producer
// ids.
import {
  allocateProducerIds,
  alterClientQuotas,
  alterPartitionReassignments,
  alterUserScramCredentials,
  createDelegationToken,
  electLeaders,
  expireDelegationToken,
  featuresRefused,
  kraftVersionFeature,
  quorumUpgrade,
  renewDelegationToken,
  unregisterBroker,
  unregisterController,
  updateFeatures,
} from "@blumfeld/core/controller";
import { type ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { AclOperation } from "../../base/security-interfaces.ts";
import { type ControllerHandler, requireOnCluster } from "./controller-requests.ts";

export const onElectLeaders: ControllerHandler<typeof ApiKey.ElectLeaders> = async (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  const replicaElectionResults = await parts.controller.execute((context) =>
    electLeaders(context, request.electionType, request.topicPartitions),
  );
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, replicaElectionResults };
};

export const onAlterPartitionReassignments: ControllerHandler<typeof ApiKey.AlterPartitionReassignments> = (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  return parts.controller.execute((context) => alterPartitionReassignments(context, request));
};

export const onAlterClientQuotas: ControllerHandler<typeof ApiKey.AlterClientQuotas> = (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.AlterConfigs);
  return parts.controller.execute((context) => alterClientQuotas(context, request));
};

export const onAlterUserScramCredentials: ControllerHandler<typeof ApiKey.AlterUserScramCredentials> = (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  return parts.controller.execute((context) => alterUserScramCredentials(context, request));
};

export const onCreateDelegationToken: ControllerHandler<typeof ApiKey.CreateDelegationToken> = (
  request,
  origin,
  parts,
) => parts.controller.execute((context) => createDelegationToken(context, request, origin.principal));

export const onRenewDelegationToken: ControllerHandler<typeof ApiKey.RenewDelegationToken> = (request, origin, parts) =>
  parts.controller.execute((context) => renewDelegationToken(context, request, origin.principal));

export const onExpireDelegationToken: ControllerHandler<typeof ApiKey.ExpireDelegationToken> = (
  request,
  origin,
  parts,
) => parts.controller.execute((context) => expireDelegationToken(context, request, origin.principal));

export const onUpdateFeatures: ControllerHandler<typeof ApiKey.UpdateFeatures> = async (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  const { controller } = parts;
  const kraftVersion = quorumUpgrade(controller.context(), request);
  if (kraftVersion !== null) {
    // A new level of kraft.version upgrades the quorum itself. That is done first, and only if the controller would accept all other changes of the request
    // too.
    const checked = await controller.execute((context) => updateFeatures(context, { ...request, validateOnly: true }));
    if (checked.errorCode !== ErrorCode.NONE) return checked;
    const { errorCode, message } = await controller.upgradeQuorum(kraftVersion, request.validateOnly);
    if (errorCode !== ErrorCode.NONE)
      return { ...featuresRefused(kraftVersionFeature, kraftVersion, `${message}.`), errorCode };
  }
  return controller.execute((context) => updateFeatures(context, request));
};

export const onUnregisterBroker: ControllerHandler<typeof ApiKey.UnregisterBroker> = async (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  const outcome = await parts.controller.execute((context) => unregisterBroker(context, request.brokerId));
  return { throttleTimeMs: 0, ...outcome };
};

export const onUnregisterController: ControllerHandler<typeof ApiKey.UnregisterController> = async (
  request,
  origin,
  parts,
) => {
  requireOnCluster(parts, origin, AclOperation.Alter);
  const outcome = await parts.controller.execute((context) => unregisterController(context, request.controllerId));
  return { throttleTimeMs: 0, ...outcome };
};

export const onAllocateProducerIds: ControllerHandler<typeof ApiKey.AllocateProducerIds> = (request, origin, parts) => {
  requireOnCluster(parts, origin, AclOperation.ClusterAction);
  return parts.controller.execute((context) =>
    allocateProducerIds(context, request.brokerId, Number(request.brokerEpoch)),
  );
};
