// Reads and writes password hashes and key files through Blumfeld's own tags, and only over TLS.
import { KafkaError } from "@blumfeld/client";
import { ApiKey, ErrorCode, type RequestInitOf, type ResponseOf } from "@blumfeld/core/protocol";
import { type Cluster, errorWithCode } from "../base/index.ts";
import { orRefusal } from "./kind.ts";

export type BrokerKeys = NonNullable<ResponseOf<typeof ApiKey.DescribeUserScramCredentials>["keys"]>;
type Written = Pick<RequestInitOf<typeof ApiKey.AlterUserScramCredentials>, "hashes" | "keyFiles">;

/** Brokers write each transfer of keys to the audit log, so they are asked only for changed ones. */
const lastKeys = new WeakMap<Cluster, BrokerKeys>();

const refused = (refusal: string): BrokerKeys => ({ refusal, digest: "", hashes: [], files: [] });

export async function readBrokerKeys(cluster: Cluster): Promise<BrokerKeys> {
  if (cluster.options.tls === undefined) return refused("the connection has no TLS");
  const last = lastKeys.get(cluster);
  const request = { users: [], knownKeys: last?.digest ?? "" };
  const response = await orRefusal(cluster.admin.request("any", ApiKey.DescribeUserScramCredentials, request));
  if (response instanceof KafkaError) return refused(response.message);
  const keys = response.keys ?? refused(response.errorMessage || "the brokers are not of Blumfeld 0.5 or later");
  if (keys.digest === last?.digest) return last;
  if (keys.refusal === null) lastKeys.set(cluster, keys);
  return keys;
}

export async function writeBrokerKeys(cluster: Cluster, written: Written): Promise<KafkaError | null> {
  const request = { deletions: [], upsertions: [], ...written };
  const [result] = (await cluster.admin.request("any", ApiKey.AlterUserScramCredentials, request)).results;
  // In a rolling upgrade, another broker or the controller may still skip the tags.
  if (result === undefined) return errorWithCode(ErrorCode.UNSUPPORTED_VERSION, cluster.address, "it takes no keys");
  const { errorCode, errorMessage } = result;
  return errorCode === ErrorCode.NONE ? null : errorWithCode(errorCode, cluster.address, errorMessage);
}
