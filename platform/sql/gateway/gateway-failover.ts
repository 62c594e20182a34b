// Connects the failover with the gateway's settings, sessions and requests.
import type { Disk } from "@blumfeld/core/base";
import { S3Objects } from "@blumfeld/host/remote";
import {
  type Answer,
  createKeyFile,
  forward,
  forwardHeader,
  HttpError,
  type HttpRequest,
  readKeys,
  type ServiceContext,
} from "@blumfeld/service";
import { ChunkFiles } from "../failover/chunk-files.ts";
import { Failover, type FailoverOptions } from "../failover/failover.ts";
import { TextGuard } from "../failover/text-guard.ts";
import type { Execution, StatementRunner } from "../session/execution.ts";
import type { GatewaySettings } from "./gateway-settings.ts";
import { checkpointPlaceOf } from "./rights/checkpoint-place.ts";

type Context = ServiceContext<GatewaySettings>;

/** Null if the gateway keeps its jobs only in memory or on its disk. */
export function failoverOf(
  context: Context,
  disk: Disk,
  parts: Pick<FailoverOptions, "findHome" | "isRehearsal" | "jobs">,
): Failover | null {
  const { logger, random, settings } = context;
  const directory = settings.get("state.dir");
  if (directory === "" || !settings.get("sql-gateway.failover.enable")) return null;
  const url = new URL(context.remoteUrls[0]!);
  url.hostname = settings.get("sql-gateway.advertised.host.name") || url.hostname;
  return new Failover({
    ...context,
    ...parts,
    disk,
    directory,
    catalogDirectory: settings.get("sql-gateway.catalog.dir"),
    group: settings.get("sql-gateway.group.id") || null,
    place: checkpointPlaceOf(settings),
    replacedChainsMax: settings.get("sql-gateway.checkpoints.replaced.max"),
    retentionMs: settings.get("sql-gateway.checkpoints.retention.ms"),
    url: url.origin,
    files: new ChunkFiles(disk, (bucket) => bucketOf(settings, bucket)),
    texts: new TextGuard({ keys: (creates) => keysOf(context, creates), logger, random }),
  });
}

function bucketOf(settings: Context["settings"], bucket: string): S3Objects {
  const accessKeyId = settings.get("s3.access-key");
  const endpoint = settings.get("s3.endpoint") || null;
  return new S3Objects({
    bucket,
    prefix: "",
    endpoint,
    region: settings.get("s3.region") || (endpoint === null ? null : "us-east-1"),
    credentials: accessKeyId === "" ? null : { accessKeyId, secretAccessKey: settings.get("s3.secret-key") ?? "" },
    isPathStyle: endpoint !== null && settings.get("s3.path.style.access"),
  });
}

/** A key file that cannot be used fails no job. Definitions with passwords then stay on the disk. */
function keysOf({ logger, random, settings }: Context, creates: boolean): Buffer[] {
  const path = settings.get("blumfeld.secrets.key.file");
  if (!path) return [];
  try {
    if (creates && readKeys(path).length === 0) createKeyFile(path, random);
    return readKeys(path).map(({ bytes }) => bytes);
  } catch (err) {
    logger.warn({ err }, "there is no key for definitions with passwords");
    return [];
  }
}

/** A runner whose statements are done only when the cluster has their jobs and definitions. */
export const withFailover = (
  runner: StatementRunner,
  failover: Pick<Failover, "beforeJob" | "save" | "riskOf">,
): StatementRunner => ({
  get settings() {
    return runner.settings;
  },
  async execute(text) {
    if (/\b(insert|create|replace)\b/i.test(text)) await failover.beforeJob();
    const execution = await runner.execute(text);
    if (execution.isQuery) return execution;
    await failover.save(/\b(create|replace|alter|drop)\b/i.test(text));
    const risk = execution.jobId === null ? null : failover.riskOf(execution.jobId);
    return risk === null
      ? execution
      : ({ ...execution, warnings: [...(execution.warnings ?? []), risk] } satisfies Execution);
  },
  complete: (text, position) => runner.complete(text, position),
  close: () => runner.close(),
});

/** Lets the leader answer a request that has reached a follower. */
export async function askLeader(
  { peerFetch }: Pick<Context, "peerFetch">,
  { leaderUrl, trouble }: Pick<Failover, "leaderUrl" | "trouble">,
  request: HttpRequest,
): Promise<Answer> {
  const unreachable = (reason: string) =>
    new HttpError(503, `The gateway that runs the jobs does not respond: ${reason}`);
  if (leaderUrl === null) throw new HttpError(503, trouble!);
  if (request.headers[forwardHeader] !== undefined) throw unreachable("check its sql-gateway.advertised.host.name");
  const target = request.query.size === 0 ? request.path : `${request.path}?${request.query}`;
  const answered = await forward(peerFetch, leaderUrl, target, request, [], unreachable);
  if (answered === null) throw unreachable(`${leaderUrl}. This one takes over in a few seconds`);
  return answered;
}
