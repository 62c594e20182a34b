// Says what an administrative request has changed, or has tried to change, from the request and its response. The
// authorizer's events only say that a user may alter the cluster, and not which permission they gave to whom.
import { counted, withoutSecret } from "@blumfeld/core/base";
import { ApiKey, ErrorCode, type RequestOf, type ResponseInitOf } from "@blumfeld/core/protocol";
import { AclOperation, AclPattern, AclPermission, ResourceType } from "@blumfeld/core/security";
import { type Change, nameOf } from "./audit-entry.ts";

type Describer<Key extends ApiKey> = (request: RequestOf<Key>, response: ResponseInitOf<Key>) => readonly Change[];

interface Result {
  readonly errorCode?: number | undefined;
}

interface Entry {
  readonly resourceType?: number | undefined;
  readonly resourceName?: string | null | undefined;
  readonly patternType?: number | undefined;
  readonly principal?: string | null | undefined;
  readonly host?: string | null | undefined;
  readonly operation?: number | undefined;
  readonly permissionType?: number | undefined;
}

/** The first error among these results. */
const errorIn = (...results: readonly (Result | undefined)[]): number =>
  results.find((result) => result?.errorCode)?.errorCode ?? ErrorCode.NONE;

const change = (
  operation: string,
  resourceType: string,
  resource: string,
  errorCode: number,
  what?: string,
): Change => ({
  operation,
  resourceType,
  resource,
  errorCode,
  ...(what !== undefined && { what }),
});

/** The object of such a change is the user, and `what` has the entry as `blum acl add` takes it. */
function aclChange(operation: string, entry: Entry, errorCode: number): Change {
  const word = (table: Readonly<Record<string, number>>, code = 0): string =>
    nameOf(table, code).toLowerCase().replaceAll("_", "-");
  const principal = entry.principal ?? "*";
  const name = `${entry.resourceName ?? "*"}${entry.patternType === AclPattern.Prefixed ? "*" : ""}`;
  const words = [word(AclPermission, entry.permissionType), principal, word(AclOperation, entry.operation)];
  const from = entry.host == null || entry.host === "*" ? "" : ` from ${entry.host}`;
  return change(
    operation,
    "ACL",
    principal,
    errorCode,
    `${words.join(" ")} ${word(ResourceType, entry.resourceType)}:${name}${from}`,
  );
}

const configResources: Readonly<Record<number, string>> = {
  2: "TOPIC",
  4: "BROKER",
  8: "BROKER_LOGGER",
  16: "CLIENT_METRICS",
  32: "GROUP",
};
/** The operations of IncrementalAlterConfigs by their numbers: set, delete, append and subtract. */
const configSigns = ["=", " removed", "+=", "-="];

interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}

function configText({ configOperation = 0, name, value }: ConfigChange): string {
  const sign = configSigns[configOperation] ?? "=";
  return value === null || sign === " removed" ? `${name} removed` : `${name}${sign}${withoutSecret(name, value)}`;
}

function configChanges(
  {
    resources,
  }: {
    readonly resources: readonly { resourceType: number; resourceName: string; configs: readonly ConfigChange[] }[];
  },
  { responses = [] }: ResponseInitOf<typeof ApiKey.AlterConfigs>,
): Change[] {
  const results = new Map(responses.map((result) => [`${result.resourceType} ${result.resourceName}`, result]));
  return resources.map(({ configs, resourceName, resourceType }) => {
    const errorCode = errorIn(results.get(`${resourceType} ${resourceName}`));
    const type = configResources[resourceType] ?? String(resourceType);
    return change("ALTER_CONFIGS", type, resourceName, errorCode, configs.map(configText).join(", "));
  });
}

/** Requests may name thousands of topics, so their results are not searched one by one. */
function indexed<Item, Key>(items: readonly Item[] | null | undefined, keyOf: (item: Item) => Key): Map<Key, Item> {
  return new Map((items ?? []).map((item) => [keyOf(item), item]));
}

const entityText = (entity: readonly { entityType?: string; entityName?: string | null }[] = []): string =>
  entity
    .map(({ entityName, entityType }) => `${entityType}=${entityName ?? "(default)"}`)
    .sort()
    .join(",");

const describers: { readonly [Key in ApiKey]?: Describer<Key> } = {
  [ApiKey.CreateTopics]: ({ topics }, response) => {
    const results = indexed(response.topics, ({ name }) => name);
    return topics.map(({ configs, name, numPartitions, replicationFactor }) => {
      const result = results.get(name);
      const counts = {
        partitions: [result?.numPartitions, numPartitions],
        replicas: [result?.replicationFactor, replicationFactor],
      };
      const shape = Object.entries(counts).map(
        ([key, known]) => `${key}=${known.find((count = 0) => count > 0) ?? "default"}`,
      );
      return change("CREATE", "TOPIC", name, errorIn(result), [...shape, ...configs.map(configText)].join(", "));
    });
  },
  [ApiKey.DeleteTopics]: (_, { responses = [] }) =>
    responses.map((result) => change("DELETE", "TOPIC", result.name ?? String(result.topicId), errorIn(result))),
  [ApiKey.CreatePartitions]: ({ topics }, response) => {
    const results = indexed(response.results, ({ name }) => name);
    return topics.map(({ count, name }) =>
      change("ALTER", "TOPIC", name, errorIn(results.get(name)), `partitions=${count}`),
    );
  },
  [ApiKey.DeleteRecords]: (_, { topics = [] }) =>
    topics.flatMap(({ name = "", partitions = [] }) =>
      partitions.map((result) => {
        const what = `partition ${result.partitionIndex}${result.errorCode ? "" : ` begins at ${result.lowWatermark}`}`;
        return change("DELETE_RECORDS", "TOPIC", name, errorIn(result), what);
      }),
    ),
  [ApiKey.AlterPartitionReassignments]: ({ topics }, response) => {
    const results = indexed(response.responses, ({ name }) => name);
    return topics.flatMap(({ name, partitions }) => {
      const ofTopic = indexed(results.get(name)?.partitions, ({ partitionIndex }) => partitionIndex);
      return partitions.map(({ partitionIndex, replicas }) => {
        const what = `partition ${partitionIndex} ${replicas === null ? "cancelled" : `to ${replicas.join(",")}`}`;
        return change("REASSIGN", "TOPIC", name, errorIn(response, ofTopic.get(partitionIndex)), what);
      });
    });
  },
  [ApiKey.ElectLeaders]: ({ electionType }, response) =>
    response.errorCode
      ? [change("ELECT_LEADER", "TOPIC", "*", response.errorCode)]
      : (response.replicaElectionResults ?? []).flatMap(({ partitionResult = [], topic = "" }) =>
          partitionResult
            .filter(({ errorCode }) => errorCode !== ErrorCode.ELECTION_NOT_NEEDED)
            .map((result) => {
              const what = `partition ${result.partitionId}, ${electionType === 0 ? "preferred" : "unclean"}`;
              return change("ELECT_LEADER", "TOPIC", topic, errorIn(result), what);
            }),
        ),
  [ApiKey.AlterConfigs]: configChanges,
  [ApiKey.IncrementalAlterConfigs]: configChanges,
  [ApiKey.CreateAcls]: ({ creations }, { results = [] }) =>
    creations.map((entry, at) =>
      aclChange("CREATE", { ...entry, patternType: entry.resourcePatternType }, errorIn(results[at])),
    ),
  [ApiKey.DeleteAcls]: ({ filters }, { filterResults = [] }) =>
    filters.flatMap((filter, at) => {
      const result = filterResults[at];
      if (!result?.errorCode)
        return (result?.matchingAcls ?? []).map((entry) => aclChange("DELETE", entry, errorIn(entry)));
      const asked = {
        ...filter,
        resourceType: filter.resourceTypeFilter,
        resourceName: filter.resourceNameFilter,
        patternType: filter.patternTypeFilter,
        principal: filter.principalFilter,
        host: filter.hostFilter,
      };
      return [aclChange("DELETE", asked, result.errorCode)];
    }),
  [ApiKey.AlterClientQuotas]: ({ entries }, response) => {
    const results = indexed(response.entries, ({ entity }) => entityText(entity));
    return entries.map(({ entity, ops }) => {
      const what = ops.map(({ key, remove, value }) => (remove ? `${key} removed` : `${key}=${value}`)).join(", ");
      return change("ALTER", "QUOTA", entityText(entity), errorIn(results.get(entityText(entity))), what);
    });
  },
  // This changes nothing, but whoever has the keys can read the secrets.
  [ApiKey.DescribeUserScramCredentials]: (_, { keys }) => {
    if (!keys || keys.hashes.length + keys.files.length === 0) return [];
    const what = [
      counted(keys.hashes.length, "password hash", "password hashes"),
      ...keys.files.map(({ name }) => name),
    ];
    return [change("READ", "KEYS", "*", ErrorCode.NONE, what.join(", "))];
  },
  [ApiKey.AlterUserScramCredentials]: ({ deletions, hashes, keyFiles, upsertions }, response) => {
    if (keyFiles) return keyFiles.map(({ name }) => change("ALTER", "KEYS", name, errorIn(...response.results)));
    const results = indexed(response.results, ({ user }) => user);
    const of = (operation: string, { mechanism, name }: { mechanism: number; name: string }): Change =>
      change(
        operation,
        "USER",
        `User:${name}`,
        errorIn(results.get(name)),
        `password for SCRAM-SHA-${mechanism === 1 ? 256 : 512}`,
      );
    return [
      ...deletions.map((one) => of("DELETE", one)),
      ...[...upsertions, ...(hashes ?? [])].map((one) => of("ALTER", one)),
    ];
  },
  [ApiKey.CreateDelegationToken]: (_, response) => {
    const owner = `${response.principalType ?? ""}:${response.principalName ?? ""}`;
    return [change("CREATE", "DELEGATION_TOKEN", response.tokenId ?? "", errorIn(response), `for ${owner}`)];
  },
  [ApiKey.DeleteGroups]: (_, { results = [] }) =>
    results.map((result) => change("DELETE", "GROUP", result.groupId ?? "", errorIn(result))),
  [ApiKey.OffsetDelete]: ({ groupId, topics }, response) => {
    const results = indexed(response.topics, ({ name }) => name);
    return topics.map(({ name }) =>
      change(
        "DELETE_OFFSETS",
        "GROUP",
        groupId,
        errorIn(response, ...(results.get(name)?.partitions ?? [])),
        `of the topic ${name}`,
      ),
    );
  },
  [ApiKey.UpdateFeatures]: ({ featureUpdates }, response) => {
    const results = indexed(response.results, ({ feature }) => feature);
    return featureUpdates.map(({ feature, maxVersionLevel }) =>
      change("ALTER", "FEATURE", feature, errorIn(response, results.get(feature)), `level=${maxVersionLevel}`),
    );
  },
  [ApiKey.AlterReplicaLogDirs]: ({ givenUp }, { healingOutcome = ErrorCode.UNKNOWN_SERVER_ERROR }) => {
    if (givenUp === null) return [];
    const what = `damaged offsets ${givenUp.startOffset} to ${givenUp.endOffset - 1n} of partition ${givenUp.partition}`;
    return [change("DELETE_RECORDS", "TOPIC", givenUp.topic, healingOutcome, what)];
  },
  [ApiKey.UnregisterBroker]: ({ brokerId }, response) => [
    change("DELETE", "BROKER", String(brokerId), errorIn(response)),
  ],
  [ApiKey.AddRaftVoter]: ({ voterId }, response) => [change("CREATE", "VOTER", String(voterId), errorIn(response))],
  [ApiKey.RemoveRaftVoter]: ({ voterId }, response) => [change("DELETE", "VOTER", String(voterId), errorIn(response))],
};

/** Returns the function that finds the changes in the response. Null if the request changes nothing that is recorded. */
export function changesOf(
  key: ApiKey,
  request: RequestOf<ApiKey>,
): ((response: ResponseInitOf<ApiKey>) => readonly Change[]) | null {
  const describe = describers[key] as Describer<ApiKey> | undefined;
  if (describe === undefined || ("validateOnly" in request && request.validateOnly)) return null;
  return (response) => describe(request, response);
}
