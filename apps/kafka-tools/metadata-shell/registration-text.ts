// Formats metadata records like `toString` of Apache Kafka's Java classes.
import {
  type AclEntry,
  type BrokerRegistration,
  type ControllerRegistration,
  type DelegationToken,
  type PartitionImage,
  type RegisteredEndpoint,
  type ScramCredential,
  type SupportedRange,
  securityProtocolCode,
} from "@blumfeld/core/controller";
import { AclOperation, AclPattern, AclPermission, ResourceType } from "@blumfeld/core/security";

export function brokerText(broker: BrokerRegistration): string {
  const { cordonedDirectories, directories, endpoints, epoch, fenced, id, inControlledShutdown, rack } = broker;
  return [
    `BrokerRegistration(id=${id}, epoch=${epoch}, incarnationId=${broker.incarnationId}`,
    `listeners=${endpointsText(endpoints)}, supportedFeatures=${rangesText(broker.supportedFeatures)}`,
    `rack=Optional${rack === null ? ".empty" : `[${rack}]`}, fenced=${fenced}`,
    `inControlledShutdown=${inControlledShutdown}, isMigratingZkBroker=${broker.isMigratingZkBroker}`,
    `directories=${list(directories)}, cordonedDirectories=${list(cordonedDirectories ?? [])})`,
  ].join(", ");
}

export function controllerText(controller: ControllerRegistration): string {
  const { endpoints, id, incarnationId, supportedFeatures, zkMigrationReady } = controller;
  return [
    `ControllerRegistration(id=${id}, incarnationId=${incarnationId}, zkMigrationReady=${zkMigrationReady}`,
    `listeners=${endpointsText(endpoints)}, supportedFeatures=${rangesText(supportedFeatures)})`,
  ].join(", ");
}

function list(items: readonly unknown[]): string {
  return `[${items.join(", ")}]`;
}

function byName<Value>(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([one], [other]) => (one < other ? -1 : 1));
}

function endpointsText(endpoints: ReadonlyMap<string, RegisteredEndpoint>): string {
  return list(
    byName(endpoints).map(([name, { host, port, securityProtocol }]) => {
      const protocol = nameOf(securityProtocolCode, securityProtocol);
      return `Endpoint(listenerName='${name}', securityProtocol=${protocol}, host='${host}', port=${port})`;
    }),
  );
}

function rangesText(ranges: ReadonlyMap<string, SupportedRange>): string {
  const texts = byName(ranges).map(([name, { maxVersion, minVersion }]) => `${name}: ${minVersion}-${maxVersion}`);
  return `{${texts.join(", ")}}`;
}

export function partitionText(partition: PartitionImage): string {
  const {
    addingReplicas,
    directories,
    elr,
    isr,
    lastKnownElr,
    leader,
    leaderRecoveryState,
    removingReplicas,
    replicas,
  } = partition;
  return [
    `PartitionRegistration(replicas=${list(replicas)}, directories=${list(directories)}, isr=${list(isr)}`,
    `removingReplicas=${list(removingReplicas)}, addingReplicas=${list(addingReplicas)}, elr=${list(elr)}`,
    `lastKnownElr=${list(lastKnownElr)}, leader=${leader}`,
    `leaderRecoveryState=${leaderRecoveryState === 0 ? "RECOVERED" : "RECOVERING"}`,
    `leaderEpoch=${partition.leaderEpoch}, partitionEpoch=${partition.partitionEpoch})`,
  ].join(", ");
}

export function aclText(entry: AclEntry): string {
  return [
    `StandardAcl[resourceType=${javaName(ResourceType, entry.resourceType)}, resourceName=${entry.resourceName}`,
    `patternType=${javaName(AclPattern, entry.patternType)}, principal=${entry.principal}, host=${entry.host}`,
    `operation=${javaName(AclOperation, entry.operation)}, permissionType=${javaName(AclPermission, entry.permissionType)}]`,
  ].join(", ");
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string {
  return Object.entries(codes).find(([, known]) => known === code)?.[0] ?? "UNKNOWN";
}

/** Converts a name such as `TransactionalId` to the form of Java's constants, `TRANSACTIONAL_ID`. */
function javaName(codes: Readonly<Record<string, number>>, code: number): string {
  return nameOf(codes, code)
    .replace(/(?<=[a-z])(?=[A-Z])/g, "_")
    .toUpperCase();
}

export function scramText({ iterations, salt, serverKey, storedKey }: ScramCredential): string {
  const [saltText, storedText, serverText] = [salt, storedKey, serverKey].map((bytes) => bytes.toString("hex"));
  return `ScramCredentialData(salt=${saltText}, storedKey=${storedText}, serverKey=${serverText}, iterations=${iterations})`;
}

/** Formats a delegation token as Kafka's metadata shell does. Kafka's text lacks the closing brackets, so this one lacks them too. */
export function tokenText(token: DelegationToken): string {
  return [
    `DelegationTokenDatatokenId=${token.tokenId}(owner=${token.owner}(tokenRequester=${token.requester}(renewers=${token.renewers.join(" ")}`,
    `issueTimestamp=${token.issueTimestampMs}, maxTimestamp=${token.maxTimestampMs})`,
    `expiryTimestamp=${token.expirationTimestampMs}`,
  ].join(", ");
}
