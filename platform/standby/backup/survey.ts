// Reads what a round of a backup needs to know about its source, besides the records.
import type { Acl, KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { originalProducerId, replacedPrefix } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { isLastingFailure } from "../base/groups.ts";
import {
  allTopics,
  asKafkaError,
  type Cluster,
  type ClusterTopic,
  type CopiedSettings,
  type DescribedTopic,
  describeAcls,
  type Group,
  isRefusal,
  isSelected,
  type Problem,
  readGroups,
  type Selection,
  selectedAcls,
  someNames,
} from "../base/index.ts";
import { groupProblems } from "../copy/index.ts";
import { notInInventory, type SaveOptions, saveState } from "../inventory/index.ts";
import { describedTopics, selectionProblems, settingsProblems } from "../standby/topic-pairs.ts";
import type { SavedInventory } from "./backup-file.ts";

export interface Survey {
  /** The bootstrap addresses, and those that the brokers advertise. */
  readonly addresses: readonly string[];
  readonly brokerCount: number;
  /** Null: this user may not read the topic's settings. */
  readonly topics: ReadonlyMap<ClusterTopic, CopiedSettings | null>;
  readonly groups: readonly Group[];
  /** The groups whose offsets could not be read. The backup keeps their earlier ones. */
  readonly groupFailures: ReadonlyMap<string, KafkaError>;
  /** Null if they could not be read. */
  readonly acls: readonly Acl[] | null;
  /** Missing if it could not be read. The backup keeps the earlier one. */
  readonly inventory: SavedInventory | undefined;
  readonly selection: Selection;
  readonly problems: readonly Problem[];
}

/** A topic that a switch has replaced gets no more records, so its backup would look current for ever. */
function replacementProblems(source: Cluster, topics: ReadonlyMap<ClusterTopic, DescribedTopic | null>): Problem[] {
  const replaced = [...topics].flatMap(([{ name }, described]) =>
    described?.follows.startsWith(replacedPrefix)
      ? { name, successor: described.follows.slice(replacedPrefix.length) }
      : [],
  );
  if (replaced.length === 0) return [];
  const names = someNames(replaced.map(({ name }) => name));
  const text = `The cluster ${replaced[0]!.successor} has taken ${names} over from ${source.address}, so this backup lacks all records since then.`;
  const repair = "stop this backup, and start it with the new primary's address and the same place";
  return [{ subject: "replaced", kind: "missing", text, repair }];
}

/**
 * Reads the source's groups, topics and ACLs. What this user may not read becomes a problem instead of a failure. A
 * problem is a warning in the backup's status. Null stands for settings or ACLs that may not be read.
 */
export async function surveyOf(source: Cluster, options: SaveOptions): Promise<Survey> {
  const { copiesAcls = true, selection = allTopics } = options;
  // The groups are read before the records are copied, so that no saved offset is ahead of the saved records.
  const { failures, groups } = await readGroups(source, (topic) => isSelected(selection, topic));
  await source.refresh();
  const topics = new Map<ClusterTopic, CopiedSettings | null>();
  const all = await describedTopics(source, selection);
  for (const [topic, described] of all)
    topics.set(topic, described && { own: described.own, inherited: described.inherited, storage: described.storage });
  const problems = [
    ...settingsProblems([...topics].filter(([, settings]) => settings === null).map(([{ name }]) => name)),
    ...selectionProblems(source, selection),
    ...replacementProblems(source, all),
    ...groupProblems(new Map([...failures].filter(([id, error]) => isLastingFailure(id, error)))),
  ];
  let acls: Acl[] | null = null;
  try {
    const allAcls = copiesAcls ? ((await describeAcls(source)) ?? []) : [];
    const names = [...topics.keys()].map(({ name }) => name);
    acls = selectedAcls(allAcls, selection, names);
  } catch (error) {
    if (!isRefusal(asKafkaError(error))) throw error;
    const repair = "allow the user Describe on the cluster, or start the backup with --no-acls";
    problems.push({
      subject: "acls",
      kind: "doubtful",
      text: "This user may not read the ACLs, so they are not copied.",
      repair,
    });
  }
  let inventory: SavedInventory | undefined;
  try {
    const { omitted, state } = await saveState(source, options);
    const unsaved = unselectedProblems(source, selection);
    inventory = { state: { ...state, omitted: [...state.omitted, ...unsaved] }, omitted: [...omitted, ...unsaved] };
  } catch (error) {
    // The records are still worth copying.
    const text = `Users, quotas, settings and keys are not being saved: ${asKafkaError(error).message}`;
    problems.push({ subject: "inventory", kind: "doubtful", text });
  }
  const brokers = await brokersOf(source);
  return { ...brokers, topics, groups, groupFailures: failures, acls, inventory, selection, problems };
}

/** Names the topics that are not copied, apart from those that every cluster has for itself. */
function unselectedProblems({ topics }: Cluster, selection: Selection): Problem[] {
  const isMissed = (name: string): boolean =>
    isSelected(allTopics, name) || notInInventory({ topics: [name] }).length > 0;
  const names = [...topics.keys()].filter((name) => !isSelected(selection, name) && isMissed(name)).sort();
  if (names.length === 0) return [];
  const text = `These topics are not in the backup, so work that needs them cannot continue after a restore: ${someNames(names)}.`;
  return [{ subject: "topics", kind: "doubtful", text }];
}

async function brokersOf({ address, admin }: Cluster): Promise<Pick<Survey, "addresses" | "brokerCount">> {
  const { brokers } = await admin.request("any", ApiKey.Metadata, { topics: [], allowAutoTopicCreation: false });
  const advertised = brokers.map(({ host, port }) => (host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`));
  const addresses = [...new Set([...address.split(",").map((one) => one.trim()), ...advertised.sort()])];
  return { addresses, brokerCount: brokers.length };
}

const lookUpMsMax = 2_000;

/**
 * Runs `work`, and returns the ids of the producers that were in the same open transaction before and after it, and so
 * cannot have written a commit or abort marker meanwhile. A restore uses this to prove where one transaction ends and
 * the next begins. It has other proofs too, so errors of the cluster only make the list shorter.
 */
export async function steadyProducersDuring<Result>(
  source: Cluster,
  work: () => Promise<Result>,
): Promise<{ result: Result; steadyProducers: number[] }> {
  const { admin } = source;
  const options = { timeoutMs: lookUpMsMax };
  const orEmptyOnError = <Item>(call: Promise<Item[]>): Promise<Item[]> =>
    call.catch((error: unknown) => {
      // This throws whatever is not an error of the cluster.
      asKafkaError(error);
      return [];
    });
  const listed = await orEmptyOnError(admin.listTransactions({}, options));
  /** Returns a key that identifies each running transaction of one coordinator, and the id of its producer. */
  const describe = async (nodeId: number, transactionalIds: string[]): Promise<[string, number][]> => {
    const { transactionStates } = await admin.request(
      { nodeId },
      ApiKey.DescribeTransactions,
      { transactionalIds },
      options,
    );
    return transactionStates
      .filter(({ errorCode, transactionState }) => errorCode === 0 && transactionState === "Ongoing")
      .map((one) => [
        `${one.producerId} ${one.producerEpoch} ${one.transactionStartTimeMs}`,
        originalProducerId(Number(one.producerId)),
      ]);
  };
  const readOpenTransactions = async (): Promise<Map<string, number>> => {
    const byCoordinator = [...groupBy(listed, ({ coordinatorId }) => coordinatorId)];
    const lists = byCoordinator.map(([nodeId, list]) => {
      const ids = list.map(({ transactionalId }) => transactionalId);
      return orEmptyOnError(describe(nodeId, ids));
    });
    return new Map((await Promise.all(lists)).flat());
  };
  const before = await readOpenTransactions();
  const result = await work();
  const after = before.size === 0 ? before : await readOpenTransactions();
  const steady = [...before].filter(([transaction]) => after.has(transaction));
  return { result, steadyProducers: steady.map(([, producerId]) => producerId) };
}
