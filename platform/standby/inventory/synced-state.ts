// Keeps the inventory's state of a standby equal to its source's, and compares the two for the drill.
import { KafkaError } from "@blumfeld/client";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { type Cluster, describeAcls, type Problem } from "../base/index.ts";
import type { StateWriter, StoredState } from "../state/index.ts";
import { aclKind } from "./acl-kind.ts";
import { applyChanges, type Difference, differenceOf, heldRemarks, namesOf, type Sides } from "./difference.ts";
import {
  jobsTopic,
  lacksKeys,
  lacksTrust,
  mergeKeyTexts,
  readKeyTexts,
  sealedTopics,
  secretsWithoutKey,
  selectedTexts,
} from "./key-files.ts";
import { type Change, type ItemKind, type Items, orRefusal, type Scope, unknownValue } from "./kind.ts";
import { itemKinds } from "./rows.ts";
import { checkpointRemarks, tokenRemarks } from "./saved-state.ts";
import { digestOf, neededByOthers, recordShared, sharedWith } from "./shared-items.ts";
import { isOnTransitTopic, protectTransitTopics } from "./transit-topics.ts";
import { userKind } from "./user-kind.ts";

/** The secrets' key files of services that are started on their own. */
export interface SecretsKeyFiles {
  readonly source?: string | undefined;
  readonly target?: string | undefined;
}

export interface SyncParts extends Scope {
  readonly source: Cluster;
  readonly target: Cluster;
  readonly state: StateWriter;
  readonly keyFiles?: SecretsKeyFiles | undefined;
  /** Whether topics were promoted. People then work in the target, and only what the source changes is copied. */
  readonly isTargetInUse: boolean;
}

type Compared = Sides & Difference;

const soon = "a running standby copies them within seconds";

const kindsOf = ({ copiesAcls }: Scope): ItemKind[] => itemKinds.filter((kind) => copiesAcls || kind !== aclKind);

function incomparable(kind: ItemKind, text: string, repair: string): Problem {
  const otherwise = kind === aclKind ? ", or start the standby with --no-acls" : "";
  return { subject: kind.id, kind: "doubtful", text, repair: repair + otherwise };
}

/** Returns a problem instead if one of the clusters does not show its items. */
async function compareKind(parts: SyncParts, kind: ItemKind): Promise<Compared | Problem> {
  const { isTargetInUse, source, state, target } = parts;
  const option = kind.excludedBy?.(parts) ?? null;
  const unreadable = (side: string, { code }: KafkaError): Problem =>
    incomparable(
      kind,
      `This user may not read the ${side}'s ${kind.title}, so they are not copied (${code}).`,
      `allow the user Describe${kind === aclKind ? "" : " and DescribeConfigs"} on the ${side} cluster`,
    );
  const ofSource = await orRefusal(kind.read(source, option === null));
  if (ofSource instanceof KafkaError) return unreadable("source", ofSource);
  const ofTarget = await orRefusal(kind.read(target, option === null));
  if (ofTarget instanceof KafkaError) return unreadable("standby", ofTarget);
  const recorded = sharedWith(state, source.id, kind.id);
  // A revoked ACL is removed even if its topic is no longer copied.
  const isRevoked = (key: string): boolean => kind === aclKind && recorded.has(key) && !ofSource.has(key);
  const covered = (items: Items): Items =>
    new Map([...items].filter(([key]) => isRevoked(key) || (kind.covers?.(key, parts) ?? true)));
  const wanted = covered(ofSource);
  if (kind === aclKind && wanted.size > 0 && ofTarget.size === 0 && (await describeAcls(target)) === null) {
    const text =
      "The source has ACLs, but the standby has no authorizer. Everybody who reaches it can read the copies.";
    return incomparable(kind, text, "secure the standby");
  }
  const needed = neededByOthers(state, source.id, kind.id);
  const holds = ({ key, present, value }: Change): string | null => {
    if (option !== null) return `${option} leaves them out`;
    if (present !== null && needed.has(key)) return "the standby has them from another source";
    const isOld = value !== null && recorded.get(key) === digestOf(value);
    return isTargetInUse && isOld ? "they were changed in the standby after a promotion" : null;
  };
  const sides = { source, target, wanted, present: covered(ofTarget), shared: covered(recorded), holds };
  const difference = await differenceOf(kind, sides);
  return { ...sides, ...difference, own: difference.own.filter((key) => !isOnTransitTopic(key)) };
}

async function syncKind({ source, state, target }: SyncParts, kind: ItemKind, compared: Compared): Promise<Problem[]> {
  const { agreed, changes, present, shared, wanted } = compared;
  const record = (list: readonly Pick<Change, "key" | "value">[]): Promise<void> => {
    const entries = list.map(({ key, value }) => [key, value === null ? null : digestOf(value)] as const);
    const changed = entries.filter(([key, digest]) => shared.get(key) !== digest);
    return recordShared(state, source.id, kind.id, changed);
  };
  // An item is recorded before it is created, so that a crash in between leaves none that is never removed.
  await record([...agreed, ...changes.filter((change) => change.present === null)]);
  const refused = await applyChanges(kind, target, changes);
  const refusedKeys = new Set(refused.map(({ key }) => key));
  // What was never created must not look as if somebody had removed it, because a fail-back would repeat that.
  const uncreated = refused.filter((change) => change.present === null).map(({ key }) => key);
  const needed = neededByOthers(state, source.id, kind.id);
  const gone = [...shared.keys()].filter((key) => !wanted.has(key) && (!present.has(key) || needed.has(key)));
  await record([
    ...changes.filter((change) => change.present !== null && !refusedKeys.has(change.key)),
    ...[...uncreated, ...gone].map((key) => ({ key, value: null })),
  ]);
  return heldRemarks(kind, refused, "cannot be copied");
}

/** Copies what has changed, and returns what the standby has refused. The drill names what is left out by design. */
export async function syncState(parts: SyncParts): Promise<Problem[]> {
  const { keyFiles, source, state, target } = parts;
  const problems: Problem[] = [];
  for (const kind of kindsOf(parts).filter((one) => !one.excludedBy?.(parts))) {
    const compared = await compareKind(parts, kind);
    if ("changes" in compared) problems.push(...(await syncKind(parts, kind, compared)));
    else if (kind === aclKind) problems.push(compared);
  }
  problems.push(...(await protectTransitTopics(target)));
  const all = selectedTexts(await readKeyTexts(source, keyFiles?.source), parts);
  // The standby's login file must have the password that is in force there.
  const { "app.password": _, ...withoutApp } = all;
  const hasSameApp = sharedWith(state, source.id, userKind.id).has("app") && !parts.isTargetInUse;
  return [...problems, ...(await mergeKeyTexts(target, hasSameApp ? all : withoutApp, keyFiles?.target))];
}

const warnings = (check: string, remarks: readonly Problem[]): Finding[] =>
  remarks.map(({ repair, text }) => warning(check, text, repair ?? null));

function findingsOf(kind: ItemKind, { changes, held, own, present, wanted }: Compared): Finding[] {
  const { command, isOnlyRemoved, isVital, title } = kind;
  const lacking = changes.filter(({ value }) => value !== null).map(({ key }) => key);
  const removed = changes.filter(({ value }) => value === null).map(({ key }) => key);
  const absent = held.filter((change) => change.present === null);
  const different = held.filter((change) => change.present !== null);
  const findings = [
    lacking.length > 0 && problem(title, `The standby lacks the source's ${namesOf(kind, lacking)}.`, soon),
    removed.length > 0 &&
      problem(
        title,
        `The standby still has the ${namesOf(kind, removed)}, which the source has removed.`,
        "a running standby removes them within seconds",
      ),
    ...heldRemarks(kind, absent, "are not copied").map(({ text }) =>
      (isVital ? problem : warning)(title, text, command),
    ),
    ...warnings(title, heldRemarks(kind, different, "differ in the standby, and are not changed")),
    own.length > 0 &&
      warning(
        title,
        `Only the standby has the ${namesOf(kind, own)}.`,
        "remove them unless they are meant to apply after a switch",
      ),
  ].filter((finding) => finding !== false);
  if (findings.length > 0 || isOnlyRemoved || (wanted.size === 0 && kind !== aclKind && !isVital)) return findings;
  const isByName = [...wanted.values(), ...present.values()].includes(unknownValue);
  return [
    ok(title, `The standby has the source's ${title}${isByName ? ", but their passwords cannot be compared" : ""}.`),
  ];
}

async function compareKeys(parts: SyncParts): Promise<Finding[]> {
  const { keyFiles, source, target, topics } = parts;
  const wanted = await readKeyTexts(source, keyFiles?.source);
  const present = await readKeyTexts(target, keyFiles?.target);
  const findings = warnings("tokens", await tokenRemarks(source));
  if (sealedTopics.some((name) => topics.has(name))) {
    const remarks = await secretsWithoutKey(source, present, "the standby");
    const isCopyable = Object.keys(present).length > 0 && lacksKeys(wanted, present);
    if (remarks[0] === undefined) findings.push(ok("secrets", "The standby has the keys of all secrets."));
    else findings.push(...(isCopyable ? [problem("secrets", remarks[0].text, soon)] : warnings("secrets", remarks)));
  }
  if (!("ca.pem" in wanted)) return findings;
  const trust =
    "ca.pem" in present && !lacksTrust(wanted, present)
      ? ok("certificates", "Clients with the source's ca.pem trust the standby.")
      : warning(
          "certificates",
          "Clients with the source's ca.pem do not trust the standby.",
          "give them the standby's",
        );
  return [...findings, trust];
}

/** Compares in both directions, and changes nothing. */
export async function compareState(parts: SyncParts): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const kind of kindsOf(parts)) {
    const compared = await compareKind(parts, kind);
    findings.push(...("changes" in compared ? findingsOf(kind, compared) : warnings(kind.title, [compared])));
  }
  if (parts.topics.has(jobsTopic)) findings.push(...warnings("SQL jobs", await checkpointRemarks(parts.source)));
  return [...findings, ...(await compareKeys(parts))];
}

/**
 * At a reversal, tells the old cluster (`target`) what the promoted one has got from it. So it loses what was removed
 * there since the switch, and keeps what was never copied.
 */
export async function inheritShared(
  { source, state, target }: Pick<SyncParts, "source" | "state" | "target">,
  ofSource: StoredState,
): Promise<void> {
  for (const { id } of itemKinds) {
    const inherited = sharedWith(ofSource, target.id, id);
    const outdated = [...sharedWith(state, source.id, id).keys()].filter((key) => !inherited.has(key));
    await recordShared(state, source.id, id, [...inherited, ...outdated.map((key) => [key, null] as const)]);
  }
}

/** Lets the items that a standby has got from one source count as those of its successor. */
export async function moveShared(state: SyncParts["state"], formerId: string, sourceId: string): Promise<void> {
  for (const { id } of itemKinds) {
    const items = [...sharedWith(state, formerId, id)];
    const known = sharedWith(state, sourceId, id);
    const added = items.filter(([key]) => !known.has(key));
    const ended = items.map(([key]) => [key, null] as const);
    await recordShared(state, sourceId, id, added);
    await recordShared(state, formerId, id, ended);
  }
}
