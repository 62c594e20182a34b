// All handlers of a controller's listener, by API number. For APIs that a broker's listener has too, the broker's handlers are used. Here they pass requests to
// the controller in this node. The other handlers are in this folder, or pass the request to the controller unchanged.
import { ApiKey } from "@blumfeld/core/protocol";
import { BrokerLoggers } from "@blumfeld/host/logging";
import { createSaslHandshakeHandler } from "../../handlers/17-sasl-handshake.ts";
import { createApiVersionsHandler } from "../../handlers/18-api-versions.ts";
import { createDescribeAclsHandler } from "../../handlers/29-describe-acls.ts";
import { createCreateAclsHandler } from "../../handlers/30-create-acls.ts";
import { createDeleteAclsHandler } from "../../handlers/31-delete-acls.ts";
import { createDescribeConfigsHandler } from "../../handlers/32-describe-configs.ts";
import { createAlterConfigsHandler } from "../../handlers/33-alter-configs.ts";
import { createSaslAuthenticateHandler } from "../../handlers/36-sasl-authenticate.ts";
import { createCreateDelegationTokenHandler } from "../../handlers/38-create-delegation-token.ts";
import { createRenewDelegationTokenHandler } from "../../handlers/39-renew-delegation-token.ts";
import { createExpireDelegationTokenHandler } from "../../handlers/40-expire-delegation-token.ts";
import { createDescribeDelegationTokenHandler } from "../../handlers/41-describe-delegation-token.ts";
import { createIncrementalAlterConfigsHandler } from "../../handlers/44-incremental-alter-configs.ts";
import { createListPartitionReassignmentsHandler } from "../../handlers/46-list-partition-reassignments.ts";
import { createDescribeUserScramCredentialsHandler } from "../../handlers/50-describe-user-scram-credentials.ts";
import { createDescribeQuorumHandler } from "../../handlers/55-describe-quorum.ts";
import { createAllocateProducerIdsHandler } from "../../handlers/67-allocate-producer-ids.ts";
import { createAddRaftVoterHandler } from "../../handlers/80-add-raft-voter.ts";
import { createRemoveRaftVoterHandler } from "../../handlers/81-remove-raft-voter.ts";
import { createForwardHandler } from "../../handlers/forward.ts";
import type { HandlerTable } from "../../handlers/handler-table.ts";
import type { ControllerParts } from "../listener/controller-parts.ts";
import { createControllerFetchHandler } from "./01-fetch.ts";
import { createVoteHandler } from "./52-vote.ts";
import { createBeginQuorumEpochHandler } from "./53-begin-quorum-epoch.ts";
import { createEndQuorumEpochHandler } from "./54-end-quorum-epoch.ts";
import { createAlterPartitionHandler } from "./56-alter-partition.ts";
import { createEnvelopeHandler } from "./58-envelope.ts";
import { createFetchSnapshotHandler } from "./59-fetch-snapshot.ts";
import { createDescribeControllersHandler } from "./60-describe-cluster.ts";
import { createBrokerRegistrationHandler } from "./62-broker-registration.ts";
import { createBrokerHeartbeatHandler } from "./63-broker-heartbeat.ts";
import { createControllerRegistrationHandler } from "./70-controller-registration.ts";
import { createAssignReplicasToDirsHandler } from "./73-assign-replicas-to-dirs.ts";
import { createUpdateRaftVoterHandler } from "./82-update-raft-voter.ts";

/** Requests to administer the cluster. A broker forwards them to the controller, which makes the changes. */
const administrationKeys = [
  ...[ApiKey.CreateTopics, ApiKey.DeleteTopics, ApiKey.CreatePartitions, ApiKey.ElectLeaders],
  ...[ApiKey.AlterPartitionReassignments, ApiKey.AlterClientQuotas, ApiKey.AlterUserScramCredentials],
  ...[ApiKey.UpdateFeatures, ApiKey.UnregisterBroker, ApiKey.UnregisterController],
] as const;

export function registerControllerListenerHandlers(table: HandlerTable, parts: ControllerParts): void {
  for (const key of administrationKeys) table.add(key, createForwardHandler(parts, key));
  table.add(ApiKey.ApiVersions, createApiVersionsHandler(parts, table, "controller"));
  registerShared(table, parts);
  table.add(ApiKey.Fetch, createControllerFetchHandler(parts));
  table.add(ApiKey.Vote, createVoteHandler(parts));
  table.add(ApiKey.BeginQuorumEpoch, createBeginQuorumEpochHandler(parts));
  table.add(ApiKey.EndQuorumEpoch, createEndQuorumEpochHandler(parts));
  table.add(ApiKey.AlterPartition, createAlterPartitionHandler(parts));
  table.add(ApiKey.Envelope, createEnvelopeHandler(parts, table));
  table.add(ApiKey.FetchSnapshot, createFetchSnapshotHandler(parts));
  table.add(ApiKey.DescribeCluster, createDescribeControllersHandler(parts));
  table.add(ApiKey.BrokerRegistration, createBrokerRegistrationHandler(parts));
  table.add(ApiKey.BrokerHeartbeat, createBrokerHeartbeatHandler(parts));
  table.add(ApiKey.AllocateProducerIds, createAllocateProducerIdsHandler(parts));
  table.add(ApiKey.ControllerRegistration, createControllerRegistrationHandler(parts));
  table.add(ApiKey.AssignReplicasToDirs, createAssignReplicasToDirsHandler(parts));
  table.add(ApiKey.UpdateRaftVoter, createUpdateRaftVoterHandler(parts));
}

/** Registers the handlers of those APIs that exist both on a controller's and on a broker's listener. */
function registerShared(table: HandlerTable, parts: ControllerParts): void {
  const loggers = parts.loggers ?? new BrokerLoggers();
  table.add(ApiKey.SaslHandshake, createSaslHandshakeHandler());
  table.add(ApiKey.SaslAuthenticate, createSaslAuthenticateHandler(parts));
  table.add(ApiKey.DescribeAcls, createDescribeAclsHandler(parts));
  table.add(ApiKey.CreateAcls, createCreateAclsHandler(parts));
  table.add(ApiKey.DeleteAcls, createDeleteAclsHandler(parts));
  table.add(ApiKey.CreateDelegationToken, createCreateDelegationTokenHandler(parts));
  table.add(ApiKey.RenewDelegationToken, createRenewDelegationTokenHandler(parts));
  table.add(ApiKey.ExpireDelegationToken, createExpireDelegationTokenHandler(parts));
  table.add(ApiKey.DescribeDelegationToken, createDescribeDelegationTokenHandler(parts));
  table.add(ApiKey.DescribeConfigs, createDescribeConfigsHandler(parts, loggers));
  const changeParts = { ...parts, isControllerListener: true };
  table.add(ApiKey.AlterConfigs, createAlterConfigsHandler(changeParts));
  table.add(ApiKey.IncrementalAlterConfigs, createIncrementalAlterConfigsHandler(changeParts, loggers));
  table.add(ApiKey.ListPartitionReassignments, createListPartitionReassignmentsHandler(parts));
  table.add(ApiKey.DescribeUserScramCredentials, createDescribeUserScramCredentialsHandler(parts));
  table.add(ApiKey.DescribeQuorum, createDescribeQuorumHandler(parts));
  table.add(ApiKey.AddRaftVoter, createAddRaftVoterHandler(parts));
  table.add(ApiKey.RemoveRaftVoter, createRemoveRaftVoterHandler(parts));
}
