// Checks that every broker can be reached at its advertised address, and has enough free disk space.

import type { Admin, ClusterDescription } from "@blumfeld/client";
import { version } from "@blumfeld/core/base";
import { type Finding, ok, problem, warning } from "@blumfeld/core/base/findings";
import { isLoopback, publishingOptions } from "@blumfeld/core/model/settings";
import { ApiKey } from "@blumfeld/core/protocol";

const answerMsMax = 5000;
/** The minimum share of free disk space. Less than `warning` is reported as a warning, less than `problem` as a problem. */
const freeShareMin = { warning: 0.15, problem: 0.05 } as const;

function askVersions(admin: Admin, nodeId: number): Promise<unknown> {
  const asked = { clientSoftwareName: "blumfeld", clientSoftwareVersion: version };
  return admin.request({ nodeId }, ApiKey.ApiVersions, asked, { timeoutMs: answerMsMax });
}

/** Has findings only if no broker responds at its advertised address. Each other check would then wait for its timeout. */
export async function checkAnyBrokerResponds(admin: Admin, bootstrap: string): Promise<Finding[]> {
  const cluster = await admin.describeCluster();
  if (cluster.nodes.length === 0) return [];
  return Promise.any(cluster.nodes.map(({ nodeId }) => askVersions(admin, nodeId))).then(
    () => [],
    async () => (await checkListeners(admin, cluster, bootstrap)).filter(({ level }) => level === "problem"),
  );
}

/** Connects from this machine to the addresses that the brokers advertise to clients. Fenced brokers are only named, because no client is sent there. */
export async function checkListeners(admin: Admin, cluster: ClusterDescription, bootstrap: string): Promise<Finding[]> {
  const check = "listeners";
  const findings = await Promise.all(
    cluster.nodes.map(async ({ host, isFenced, nodeId, port }): Promise<Finding | null> => {
      if (isFenced === true)
        return warning(
          check,
          `broker ${nodeId} (${host}:${port}) is fenced: it is stopped, still starting, or cannot reach the controller`,
          `start it or look at its log; if it is gone for good: blum cluster remove ${nodeId} --bootstrap ${bootstrap}`,
        );
      const place = `broker ${nodeId} advertises ${host}:${port}`;
      const [, bootstrapHost = "", bootstrapPort] = /^(.*?)(?::(\d+))?$/.exec(bootstrap.split(",")[0]!)!;
      // The broker behind a published port cannot know the address at which this command has reached it.
      const inContainer = (name: string): string =>
        cluster.nodes.length > 1 || bootstrapPort === undefined
          ? ""
          : `; for a container, use ${publishingOptions("PLAINTEXT", name, bootstrapPort)}, with your listener's name`;
      if (isLoopback(host) && !isLoopback(bootstrapHost))
        return problem(
          check,
          `${place}: clients on other machines would connect to themselves`,
          `set advertised.listeners to an address that clients can reach${inContainer(bootstrapHost)}`,
        );
      try {
        await askVersions(admin, nodeId);
        return null;
      } catch (error) {
        const published = isLoopback(host) && String(port) !== bootstrapPort ? inContainer("auto") : "";
        return problem(
          check,
          `${place}, but does not respond there: ${(error as Error).message}`,
          `check whether the broker runs, its advertised.listeners, and the network: names, firewalls, TLS${published}`,
        );
      }
    }),
  );
  const found = findings.filter((finding) => finding !== null);
  if (found.length > 0) return found;
  const count = cluster.nodes.length;
  return [
    ok(
      check,
      count === 1
        ? "the broker responds at its advertised address"
        : `${count} brokers respond at their advertised addresses`,
    ),
  ];
}

export async function checkDisks(admin: Admin): Promise<Finding[]> {
  const check = "disks";
  const dirs = await admin.describeLogDirs(null, { topics: [] });
  const found = dirs.flatMap(({ brokerId, error, path, totalBytes, usableBytes }): Finding[] => {
    if (error !== null)
      return [
        problem(
          check,
          `broker ${brokerId}: ${path === "" ? "its log directories" : path}: ${error.message}`,
          error.code === "CLUSTER_AUTHORIZATION_FAILED"
            ? "run the doctor as an administrator"
            : "check the device and the broker's log; other brokers lead its partitions, or they are offline",
        ),
      ];
    if (totalBytes === null || usableBytes === null || totalBytes === 0) return [];
    const free = usableBytes / totalBytes;
    const text = `broker ${brokerId}: ${Math.floor(free * 100)} % of the volume of ${path} is free`;
    const nextStep =
      "free space, shorten retention.ms or retention.bytes of large topics, or add a directory to log.dirs";
    if (free < freeShareMin.problem) return [problem(check, text, nextStep)];
    return free < freeShareMin.warning ? [warning(check, text, nextStep)] : [];
  });
  return found.length > 0
    ? found
    : [
        ok(
          check,
          `${dirs.length === 1 ? "the log directory works and has" : `${dirs.length} log directories work and have`} free space`,
        ),
      ];
}
