// Copies what is kept in files beside a cluster: the secrets' keys, and the authority and passwords of `--secure`.
// A broker of `--secure` serves them over TLS. Otherwise the secrets' key file must be on this command's machine.
import { X509Certificate } from "node:crypto";
import { dirname } from "node:path";
import { KafkaError } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import { defaultSecretsTopic } from "@blumfeld/core/security";
import { createServicesFolder, servicesKeyFile } from "@blumfeld/host/security";
import { keysText, mergeKeys, parseKeys, readKeys } from "@blumfeld/service/key-file";
import { type Cluster, CopyFailure, isSelected, type Problem, someNames } from "../base/index.ts";
import { readBrokerKeys, writeBrokerKeys } from "./broker-keys.ts";
import { ifWithoutLogins, orRefusal, type Scope } from "./kind.ts";
import { tableReader } from "./table-reader.ts";

export interface KeyTexts {
  readonly "secrets.key"?: string;
  readonly "ca.pem"?: string;
  readonly "ca-key.pem"?: string;
  /** This cluster's authority, signed by that of its source. */
  readonly "ca-cross.pem"?: string;
  readonly "admin.password"?: string;
  readonly "app.password"?: string;
  readonly "serve-lake-files"?: string;
}

export const jobsTopic = "_sql_jobs";
/** The topics whose records the secrets' keys encrypt. */
export const sealedTopics = [defaultSecretsTopic, jobsTopic];

const readKeyIds = tableReader(defaultSecretsTopic, (_, value) => JSON.parse(value).key);
const readSealedJobs = tableReader(jobsTopic, (key, value) => ("sealed" in JSON.parse(value) ? key : null));

/** Brokers are asked only once, because one that has just died would hold up the response. */
const dataDirectories = new WeakMap<Cluster, readonly { readonly path: string }[]>();

/** The file that `blum start` gives to the cluster's services, if its data is on this machine. It may not exist yet. */
async function localKeyFile(cluster: Cluster): Promise<string | null> {
  const { admin, id } = cluster;
  const directories = dataDirectories.get(cluster) ?? (await orRefusal(admin.describeLogDirs(null, { topics: [] })));
  if (directories instanceof KafkaError) return null;
  dataDirectories.set(cluster, directories);
  return servicesKeyFile(directories, id);
}

const servedTexts = async (cluster: Cluster): Promise<KeyTexts> =>
  Object.fromEntries((await readBrokerKeys(cluster)).files.map(({ name, text }) => [name, text]));

/** `file`: the secrets' key file, if the user has named one. A file that cannot be read gives no keys. */
export async function readKeyTexts(cluster: Cluster, file: string | undefined): Promise<KeyTexts> {
  const served = await servedTexts(cluster);
  if (file === undefined && ("ca.pem" in served || !sealedTopics.some((name) => cluster.topics.has(name))))
    return served;
  try {
    const path = file ?? (await localKeyFile(cluster));
    return path === null ? served : { ...served, "secrets.key": keysText(readKeys(path)) };
  } catch (error) {
    if (error instanceof KafkaError) throw error;
    // `secretsWithoutKey` then names every secret that this affects.
    cluster.options.logger?.debug({ err: error }, "the secrets' key file cannot be read");
    return served;
  }
}

/** Throws unless the file that the user has named as a source's has keys. */
export function requireKeyFile(file: string | undefined): void {
  if (file === undefined || readKeys(file).length > 0) return;
  throw new CopyFailure(`${file} is missing or has no key`, "name the file of the services' blumfeld.secrets.key.file");
}

/** The keys that go along with the chosen topics. */
export function selectedTexts(texts: KeyTexts, scope: Omit<Scope, "topics">): KeyTexts {
  const { "secrets.key": keys, ...secure } = texts;
  const hasSecrets = keys !== undefined && sealedTopics.some((name) => isSelected(scope.selection, name));
  return { ...(ifWithoutLogins(scope) === null && secure), ...(hasSecrets && { "secrets.key": keys }) };
}

const keyIdsIn = (texts: KeyTexts): string[] => parseKeys(texts["secrets.key"] ?? "").map(({ id }) => id);

export const lacksKeys = (wanted: KeyTexts, present: KeyTexts): boolean =>
  keyIdsIn(wanted).some((id) => !keyIdsIn(present).includes(id));

/** Names the secrets in the cluster's topic that none of these keys opens. `place` is where the keys are missing. */
export async function secretsWithoutKey(cluster: Cluster, texts: KeyTexts, place: string): Promise<Problem[]> {
  const ids = keyIdsIn(texts);
  const secrets = [...(await readKeyIds(cluster)).items].filter(([, id]) => !ids.includes(id)).map(([name]) => name);
  // These records do not say which key they need.
  const jobCount = ids.length > 0 ? 0 : (await readSealedJobs(cluster)).items.size;
  const locked = [
    ...(secrets.length > 0 ? [`the secrets ${someNames(secrets.sort())}`] : []),
    ...(jobCount > 0 ? [`${counted(jobCount, "SQL job or catalog", "SQL jobs or catalogs")} with passwords`] : []),
  ];
  if (locked.length === 0) return [];
  const text = `The key of ${locked.join(" and of ")} (secrets.key) was not found in ${place}. Work that uses them fails without it.`;
  const repair =
    "copy that file yourself, or name it with --secrets-key-file; a backup needs a passphrase to keep it (docs/run/secrets.md)";
  return [{ subject: "secrets-key", kind: "doubtful", text, repair }];
}

/** Whether clients that trust only the source's authority would refuse the target, as far as both are of `--secure`. */
export function lacksTrust(wanted: KeyTexts, present: KeyTexts): boolean {
  if (wanted["ca.pem"] === undefined || present["ca.pem"] === undefined) return false;
  const { publicKey } = new X509Certificate(wanted["ca.pem"]);
  const certificates = [present["ca.pem"], present["ca-cross.pem"]];
  return !certificates.some((text) => text !== undefined && new X509Certificate(text).verify(publicKey));
}

/** Authorities of earlier releases cannot sign another, so each is offered to a target only once. */
const offeredAuthorities = new WeakMap<Cluster, string | undefined>();

/** Gives the target the keys that it lacks. It keeps its own, and its administrator's password. Returns what failed. */
export async function mergeKeyTexts(target: Cluster, wanted: KeyTexts, file: string | undefined): Promise<Problem[]> {
  const served = await servedTexts(target);
  const isServed = "ca.pem" in served;
  const names: (keyof KeyTexts)[] = [];
  if (isServed && file === undefined && lacksKeys(wanted, served)) names.push("secrets.key");
  if (lacksTrust(wanted, served) && offeredAuthorities.get(target) !== wanted["ca.pem"])
    names.push("ca.pem", "ca-key.pem");
  if (isServed && "app.password" in wanted && wanted["app.password"] !== served["app.password"])
    names.push("app.password");
  const keyFiles = names.map((name) => ({ name, text: wanted[name]! }));
  const errors: (Error | null)[] = [keyFiles.length === 0 ? null : await writeBrokerKeys(target, { keyFiles })];
  if (errors[0] === null) offeredAuthorities.set(target, wanted["ca.pem"]);
  if (wanted["secrets.key"] && (file !== undefined || !isServed))
    errors.push(await mergeLocally(target, wanted["secrets.key"], file));
  return errors.flatMap((error) =>
    error === null ? [] : { subject: "keys", kind: "doubtful", text: `The keys cannot be stored: ${error.message}` },
  );
}

async function mergeLocally(target: Cluster, text: string, file: string | undefined): Promise<Error | null> {
  try {
    const path = file ?? (await localKeyFile(target));
    if (path === null) return null;
    if (file === undefined) createServicesFolder(dirname(path));
    mergeKeys(path, parseKeys(text));
    return null;
  } catch (error) {
    if (error instanceof KafkaError) throw error;
    return error as Error;
  }
}
