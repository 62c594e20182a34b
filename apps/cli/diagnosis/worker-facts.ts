// What the doctor asks the cluster's Connect workers: the names of their own topics, and whether they can decrypt the secrets.

import type { Admin } from "@blumfeld/client";
import { ConnectCallError, ConnectClient } from "@blumfeld/connect/client";
import { someOf } from "@blumfeld/core/base";
import { type Finding, problem } from "@blumfeld/core/base/findings";
import { defaultSecretsTopic } from "@blumfeld/core/security";
import { type HttpFetch, heldStateOf } from "@blumfeld/host/http";
import type { SecretFacts } from "@blumfeld/service";
import { ForeignService } from "@blumfeld/terminal/connection/same-cluster";
import { serviceFetch } from "@blumfeld/terminal/connection/service-login";
import type { CliIo } from "@blumfeld/terminal/io";
import { workerLogin } from "../connect/worker-flags.ts";
import { servicesIn } from "../notices/notice-findings.ts";
import { confirmService, type NoticeFlags, servicesOf } from "../notices/notice-services.ts";

const answerMsMax = 5_000;

export const missingKeyStep = "restore the file in blumfeld.secrets.key.file, or set these secrets again";

export interface WorkerFacts {
  readonly topics: readonly string[];
  readonly findings: readonly Finding[];
}

/** A worker that cannot be found or asked adds nothing here, because the check of notices reports it. */
export async function workerFacts(io: CliIo, flags: NoticeFlags, admin: Admin): Promise<WorkerFacts> {
  if ((await admin.describeCluster()).role === "standby") return { topics: [], findings: [] };
  const named = servicesOf(io, flags).filter(({ origin }) => origin !== "default");
  const found = await servicesIn(admin).catch(() => []);
  const workers = [...named, ...found].filter(({ kind }) => kind === "connector");
  const topics = new Set<string>();
  const unreadable = new Set<string>();
  const asking = workers.map(async (service) => {
    const { origin, url } = service;
    if (origin !== "found" && ["dormant", "failed"].includes((await heldStateOf(url)).kind)) return;
    try {
      await confirmService(io, { timeout: `${answerMsMax / 1000}`, ...flags }, service);
    } catch (error) {
      if (error instanceof ForeignService) return;
      throw error;
    }
    const unbounded = serviceFetch(io, flags, url);
    const fetch: HttpFetch = (address, init) =>
      unbounded(address, { ...init, signal: AbortSignal.timeout(answerMsMax) });
    const worker = new ConnectClient({ url, fetch, ...(origin !== "found" && workerLogin(io, flags)) });
    for (const topic of await listAt<string>(worker, "/?expand=topics", "topics")) topics.add(String(topic));
    // A worker creates the topic of the secrets when it is first asked for them, and the doctor must change nothing.
    if (!(await admin.listTopics()).some(({ name }) => name === defaultSecretsTopic)) return;
    for (const { isKeyMissing, name } of await listAt<SecretFacts>(worker, "/secrets", "secrets"))
      if (isKeyMissing) unreadable.add(name);
  });
  await Promise.all(asking);
  const text = `a worker lacks the key of ${someOf([...unreadable], 5)}`;
  return { topics: [...topics], findings: unreadable.size === 0 ? [] : [problem("secrets", text, missingKeyStep)] };
}

async function listAt<Item>(worker: ConnectClient, path: string, member: string): Promise<readonly Item[]> {
  try {
    const list = ((await worker.call("GET", path)) as Record<string, unknown> | null)?.[member];
    return Array.isArray(list) ? list : [];
  } catch (error) {
    if (error instanceof ConnectCallError) return [];
    throw error;
  }
}
