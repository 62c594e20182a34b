// The channel to the controller in this process: each request is a function call. Refuses APIs that have no handler in `controllerHandlers`.
import { ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import type { ControllerChannel, ControllerOrigin } from "../../base/interfaces.ts";
import { RequestError } from "../../base/request-context.ts";
import { onCreateAcls, onDeleteAcls } from "./acls.ts";
import {
  onAlterPartition,
  onAssignReplicasToDirs,
  onBrokerHeartbeat,
  onBrokerRegistration,
  onControllerRegistration,
} from "./brokers.ts";
import {
  onAllocateProducerIds,
  onAlterClientQuotas,
  onAlterPartitionReassignments,
  onAlterUserScramCredentials,
  onCreateDelegationToken,
  onElectLeaders,
  onExpireDelegationToken,
  onRenewDelegationToken,
  onUnregisterBroker,
  onUnregisterController,
  onUpdateFeatures,
} from "./cluster.ts";
import { onAlterConfigs, onIncrementalAlterConfigs } from "./configs.ts";
import { asRequestError, type ControllerHandler, type ControllerRequestParts } from "./controller-requests.ts";
import { onCreatePartitions, onCreateTopics, onDeleteTopics } from "./topics.ts";

type ControllerHandlers = { readonly [Key in ApiKey]?: ControllerHandler<Key> };

const controllerHandlers: ControllerHandlers = {
  [ApiKey.CreateTopics]: onCreateTopics,
  [ApiKey.DeleteTopics]: onDeleteTopics,
  [ApiKey.CreateAcls]: onCreateAcls,
  [ApiKey.DeleteAcls]: onDeleteAcls,
  [ApiKey.AlterConfigs]: onAlterConfigs,
  [ApiKey.CreatePartitions]: onCreatePartitions,
  [ApiKey.ElectLeaders]: onElectLeaders,
  [ApiKey.IncrementalAlterConfigs]: onIncrementalAlterConfigs,
  [ApiKey.AlterPartitionReassignments]: onAlterPartitionReassignments,
  [ApiKey.AlterClientQuotas]: onAlterClientQuotas,
  [ApiKey.AlterUserScramCredentials]: onAlterUserScramCredentials,
  [ApiKey.CreateDelegationToken]: onCreateDelegationToken,
  [ApiKey.RenewDelegationToken]: onRenewDelegationToken,
  [ApiKey.ExpireDelegationToken]: onExpireDelegationToken,
  [ApiKey.UpdateFeatures]: onUpdateFeatures,
  [ApiKey.UnregisterBroker]: onUnregisterBroker,
  [ApiKey.UnregisterController]: onUnregisterController,
  [ApiKey.AllocateProducerIds]: onAllocateProducerIds,
  [ApiKey.AlterPartition]: onAlterPartition,
  [ApiKey.BrokerRegistration]: onBrokerRegistration,
  [ApiKey.BrokerHeartbeat]: onBrokerHeartbeat,
  [ApiKey.ControllerRegistration]: onControllerRegistration,
  [ApiKey.AssignReplicasToDirs]: onAssignReplicasToDirs,
};

export class LocalControllerChannel implements ControllerChannel {
  private readonly parts: ControllerRequestParts;

  constructor(parts: ControllerRequestParts) {
    this.parts = parts;
  }

  async request<Key extends ApiKey>(
    key: Key,
    request: RequestOf<Key>,
    origin: ControllerOrigin,
  ): Promise<ResponseInitOf<Key>> {
    const handler = controllerHandlers[key] as ControllerHandler<Key> | undefined;
    if (handler === undefined)
      throw new RequestError(ErrorCode.UNSUPPORTED_VERSION, `the controller has no API ${key}`);
    try {
      return await handler(request, origin, this.parts);
    } catch (error) {
      throw asRequestError(error);
    }
  }
}
