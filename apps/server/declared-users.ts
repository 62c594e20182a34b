// Keeps SCRAM credentials in step with the users that a broker is given at each start. The broker remembers what it was
// given last time, and passes on only the differences. So the changes of an administrator stay.
import { ownOrigin } from "@blumfeld/broker";
import type { MetadataNode } from "@blumfeld/broker/metadata";
import type { Disk, Logger, Random } from "@blumfeld/core/base";
import { readBootstrap, scramMechanismCode } from "@blumfeld/core/controller";
import { ApiKey, ErrorCode, errorOf, type MetadataRecord } from "@blumfeld/core/protocol";
import { readSnapshot, SnapshotDamaged, writeSnapshotNow } from "@blumfeld/core/quorum";
import { StartRefused } from "./base/start-refused.ts";
import { firstAccessRecords, type ScramUserSpecification, upsertionOf } from "./first-access.ts";

interface UserPorts {
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
}

const fileName = "declared-users.checkpoint";
const head = { id: { endOffset: 0, epoch: 0 }, lastContainedMs: 0, nowMs: 0, quorum: null };
const requestMsMax = 30_000;
/** Another broker with the same users may have been faster. */
const accepted: readonly number[] = [ErrorCode.NONE, ErrorCode.RESOURCE_NOT_FOUND];

const credentialsIn = (records: readonly MetadataRecord[]) =>
  records.flatMap((record) => (record.type === "UserScramCredentialRecord" ? [record.value] : []));
type Credential = ReturnType<typeof credentialsIn>[number];

export async function applyDeclaredUsers(
  node: MetadataNode,
  users: readonly ScramUserSpecification[],
  ports: UserPorts,
): Promise<void> {
  const { disk, logger, random } = ports;
  const directory = node.settings.shape.metadataLogDirectory;
  const isRemembered = disk.status(`${directory}/${fileName}`) !== null;
  if (!isRemembered && users.length === 0) return;
  const former = isRemembered ? rememberedIn(disk, directory) : formattedIn(ports, directory, users);
  const deletions = former.filter((credential) => !users.some((user) => isOf(user, credential)));
  const upsertions = users
    .filter((user) => !former.some((credential) => isOf(user, credential) && hasPassword(user, credential, random)))
    .map((user) => upsertionOf(user, random));
  if (deletions.length + upsertions.length === 0 && isRemembered) return;
  // A request may name a user only once.
  for (const code of new Set([...deletions, ...upsertions].map(({ mechanism }) => mechanism))) {
    const isOwn = ({ mechanism }: { readonly mechanism: number }): boolean => mechanism === code;
    const request = {
      deletions: deletions.filter(isOwn),
      upsertions: upsertions.filter(isOwn),
      hashes: null,
      keyFiles: null,
    };
    const { results } = await node.channel.request(ApiKey.AlterUserScramCredentials, request, ownOrigin(requestMsMax));
    const failed = results.filter(({ errorCode }) => !accepted.includes(errorCode));
    for (const { errorCode, user } of failed)
      logger.error(
        { user },
        `the SCRAM login of ${user} is outdated (${errorOf(errorCode).name}); change it with \`blum user\`, or allow this node Alter on the cluster`,
      );
    if (failed.length > 0) return;
  }
  for (const user of new Set(deletions.map(({ name }) => name)))
    logger.warn({ user }, `the SCRAM login of ${user} was deleted, because this node's declared users lack it`);
  await node.catchUp();
  writeSnapshotNow(disk, directory, head, firstAccessRecords({ users }, random), fileName);
}

function rememberedIn(disk: Disk, directory: string): Credential[] {
  try {
    return credentialsIn([...readSnapshot(disk, `${directory}/${fileName}`)].flatMap(({ records }) => records));
  } catch (error) {
    if (!(error instanceof SnapshotDamaged)) throw error;
    throw new StartRefused("disk", error.message, "remove the file, and check the logins with `blum user list`", error);
  }
}

/**
 * The users that were declared when the node was formatted. Declared users get both mechanisms. If none of those is
 * declared now, they may as well be from `storage format --add-scram`, so they stay.
 */
function formattedIn(
  { disk, logger }: UserPorts,
  directory: string,
  users: readonly ScramUserSpecification[],
): Credential[] {
  const records = readBootstrap(disk, directory);
  const all = records === null || "kind" in records ? [] : credentialsIn(records);
  const paired = all.filter((one) => all.some((other) => other !== one && other.name === one.name));
  if (paired.some((credential) => users.some((user) => isOf(user, credential)))) return paired;
  for (const user of new Set(paired.map(({ name }) => name)))
    logger.warn(
      { user },
      `${user} is not a declared user, but keeps any SCRAM login; remove it with \`blum user\` if it is outdated`,
    );
  return [];
}

function isOf({ mechanism, name }: ScramUserSpecification, credential: Credential): boolean {
  return name === credential.name && scramMechanismCode[mechanism] === credential.mechanism;
}

function hasPassword(
  user: ScramUserSpecification,
  { iterations, salt, storedKey }: Credential,
  random: Random,
): boolean {
  const records = firstAccessRecords({ users: [{ ...user, salt, iterations }] }, random);
  return credentialsIn(records as readonly MetadataRecord[])[0]!.storedKey.equals(storedKey);
}
