// Converts requests and answers for older brokers. The rest of the client uses the fields of the newest version only. What an older version cannot express is
// refused before anything is sent.
import { uuidZero } from "@blumfeld/core/base";
import { ApiKey, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { clientError } from "../base/errors.ts";

interface OlderForm<Key extends ApiKey> {
  /** The last version of the API whose requests or answers are converted. Those of later versions are sent and read as they are. */
  readonly versionMax: number;
  /**
   * The name of a field that the newest version of the request has and the older versions lack. If the caller's request has this field, the request is
   * converted to the older version. If not, the caller has already written the request for the older version, and it is sent unchanged.
   */
  readonly newField?: keyof RequestInitOf<Key>;
  readonly request?: (body: RequestInitOf<Key>, version: number) => RequestInitOf<Key>;
  /** Converts the answer to the fields of the newest version. `asked`: the request as the caller wrote it. */
  readonly answer?: (answer: ResponseOf<Key>, asked: RequestInitOf<Key>) => ResponseOf<Key>;
}

const olderForms: { readonly [Key in ApiKey]?: OlderForm<Key> } = {
  // While replicas are reassigned, brokers before Kafka 2.4 return outdated leader epochs. Fetches with such an epoch are refused until the reassignment ends
  // (KAFKA-9212). So these epochs are replaced by -1, which means unknown.
  [ApiKey.Metadata]: {
    versionMax: 8,
    answer: (answer) => ({
      ...answer,
      topics: answer.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) => ({ ...partition, leaderEpoch: -1 })),
      })),
    }),
  },
  [ApiKey.OffsetFetch]: {
    versionMax: 7,
    newField: "groups",
    request: ({ groups, requireStable }, version) => {
      const { groupId, topics } = theOnly(
        groups,
        "OffsetFetch",
        "2.8 and before return the offsets of only one group per request",
      );
      return {
        groupId,
        topics: topics?.map(({ name, partitionIndexes }) => ({ name, partitionIndexes })) ?? null,
        // `requireStable` asks the broker to report no offset that an open transaction is about to replace. Brokers before Kafka 2.5 do not have this field. So
        // it is left out for them, and the client uses the offsets committed before the transaction, as Kafka's consumer does (KIP-447).
        requireStable: version >= 7 && requireStable,
      };
    },
    answer: (answer, { groups }) => ({
      ...answer,
      groups: [
        {
          groupId: groups?.[0]?.groupId ?? "",
          topics: answer.topics.map((topic) => ({ ...topic, topicId: uuidZero })),
          errorCode: answer.errorCode,
        },
      ],
    }),
  },
  [ApiKey.FindCoordinator]: {
    versionMax: 3,
    newField: "coordinatorKeys",
    request: ({ coordinatorKeys, keyType }) => ({
      key: theOnly(coordinatorKeys, "FindCoordinator", "2.8 and before find only one coordinator per request"),
      keyType,
    }),
    answer: (answer, { coordinatorKeys }) => {
      const { errorCode, errorMessage, host, nodeId, port } = answer;
      const key = coordinatorKeys?.[0] ?? "";
      return { ...answer, coordinators: [{ key, errorCode, errorMessage, host, nodeId, port }] };
    },
  },
  [ApiKey.LeaveGroup]: {
    versionMax: 2,
    newField: "members",
    request: ({ groupId, members }) => {
      const member = theOnly(members, "LeaveGroup", "2.3 and before remove only one member of a group per request");
      if (member.groupInstanceId != null)
        throw tooOld("LeaveGroup", "2.3 and before cannot remove a member by its group.instance.id");
      return { groupId, memberId: member.memberId };
    },
    answer: (answer, { members }) => ({
      ...answer,
      members: [{ memberId: members?.[0]?.memberId ?? "", groupInstanceId: null, errorCode: answer.errorCode }],
    }),
  },
  // Brokers before Kafka 3.8 list only classic groups. A filter that includes classic groups can therefore be left out.
  [ApiKey.ListGroups]: {
    versionMax: 4,
    request: (body) => (body.typesFilter?.includes("classic") ? { ...body, typesFilter: [] } : body),
  },
  [ApiKey.CreateTopics]: {
    versionMax: 3,
    request: (body) => {
      const open = body.topics?.find(
        ({ assignments = [], numPartitions, replicationFactor }) =>
          assignments.length === 0 && (numPartitions === -1 || replicationFactor === -1),
      );
      if (open === undefined) return body;
      throw tooOld(
        "CreateTopics",
        `2.3 and before have no defaults for new topics; set the number of partitions and the replication factor of topic ${open.name}`,
      );
    },
  },
  [ApiKey.DeleteTopics]: {
    versionMax: 5,
    newField: "topics",
    request: ({ timeoutMs, topics }) => ({
      timeoutMs,
      topicNames: (topics ?? []).map(({ name }) => {
        if (name == null) throw tooOld("DeleteTopics", "2.7 and before delete topics by name, not by id");
        return name;
      }),
    }),
  },
  [ApiKey.JoinGroup]: {
    versionMax: 4,
    request: (body) => {
      if (body.groupInstanceId == null) return body;
      throw tooOld("JoinGroup", "2.2 and before have no static members; remove group.instance.id");
    },
  },
  [ApiKey.InitProducerId]: {
    versionMax: 2,
    request: (body) => {
      if (Number(body.producerId ?? -1) < 0) return body;
      throw tooOld(
        "InitProducerId",
        "2.4 and before do not let a producer continue when it is unknown which of its records were written; create a new producer",
      );
    },
  },
  [ApiKey.TxnOffsetCommit]: {
    versionMax: 2,
    request: (body) => {
      if ((body.memberId ?? "") === "" && (body.generationId ?? -1) === -1) return body;
      throw tooOld(
        "TxnOffsetCommit",
        '2.4 and before do not check which member commits in a transaction; pass only the group id, with generation -1 and memberId ""',
      );
    },
  },
  [ApiKey.UpdateFeatures]: {
    versionMax: 0,
    request: ({ featureUpdates, timeoutMs, validateOnly }) => {
      if (validateOnly === true)
        throw tooOld("UpdateFeatures", "3.2 and before cannot validate a request without executing it");
      return {
        timeoutMs,
        featureUpdates: featureUpdates?.map(({ allowDowngrade, feature, maxVersionLevel, upgradeType }) => ({
          feature,
          maxVersionLevel,
          allowDowngrade: allowDowngrade ?? (upgradeType ?? upgrade) !== upgrade,
        })),
      };
    },
  },
};

const upgrade = 1;

function formOf<Key extends ApiKey>(key: Key, version: number, body: RequestInitOf<Key>): OlderForm<Key> | undefined {
  const form: OlderForm<Key> | undefined = olderForms[key];
  if (form === undefined || version > form.versionMax) return undefined;
  return form.newField === undefined || body[form.newField] !== undefined ? form : undefined;
}

/** Converts the request to the fields of `version`. Throws UNSUPPORTED_VERSION if they cannot express it. */
export function requestInVersion<Key extends ApiKey>(
  key: Key,
  version: number,
  body: RequestInitOf<Key>,
): RequestInitOf<Key> {
  return formOf(key, version, body)?.request?.(body, version) ?? body;
}

/** Converts the answer to the fields of the newest version. `asked`: the request as the caller wrote it. */
export function answerFromVersion<Key extends ApiKey>(
  key: Key,
  version: number,
  answer: ResponseOf<Key>,
  asked: RequestInitOf<Key>,
): ResponseOf<Key> {
  return formOf(key, version, asked)?.answer?.(answer, asked) ?? answer;
}

function theOnly<Item>(items: readonly Item[] | undefined, api: string, why: string): Item {
  const [item] = items ?? [];
  if (item === undefined || items!.length > 1) throw tooOld(api, why);
  return item;
}

function tooOld(api: string, why: string) {
  return clientError("UNSUPPORTED_VERSION", `${api}: brokers of Kafka ${why}`);
}

/** The last version that can express the request, if a later one cannot: TxnOffsetCommit 6 needs the id of each topic. */
export function versionMaxOf(key: ApiKey, body: RequestInitOf<ApiKey>): number | undefined {
  if (key !== ApiKey.TxnOffsetCommit) return undefined;
  const { topics } = body as RequestInitOf<typeof ApiKey.TxnOffsetCommit>;
  return topics.some(({ topicId = uuidZero }) => topicId === uuidZero) ? 5 : undefined;
}
