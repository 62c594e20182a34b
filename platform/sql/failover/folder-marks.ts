// The small files that say how a gateway's folder, and each job's, relates to the records in the cluster.
import type { Disk } from "@blumfeld/core/base";

export interface GatewayMark {
  readonly group: string;
  readonly clientId: string;
  /**
   * "signed": the gateway that wrote this has signed the folder's lock, which release 0.5 does not do. "foreign": one
   * without failover has held the lock since, such as one of release 0.4.
   */
  readonly lock?: "signed" | "foreign";
  /** The jobs that have no folder because they could not be loaded. */
  readonly unloaded?: readonly string[];
}

export interface CacheMark {
  /** While the job's record in this topic has the same `cacheId`, no other gateway has run the job. */
  readonly cacheId: string;
  readonly topicId: string;
  /** Set by `matchOf` while the folder is closed, and has exactly what the copy has. */
  readonly match?: string;
  /** Whether the folder was made from the copy. */
  readonly isLoaded?: boolean;
}

function markFile<Mark>(name: string) {
  return {
    read(disk: Disk, folder: string): Mark | null {
      const path = `${folder}/${name}`;
      if (disk.status(path) === null) return null;
      try {
        return JSON.parse(disk.readFile(path).toString()) as Mark;
      } catch (error) {
        // Without its mark, a folder is not trusted against the cluster.
        if (error instanceof SyntaxError) return null;
        throw error;
      }
    },
    write: (disk: Disk, folder: string, mark: Mark): void =>
      disk.writeFileAtomic(`${folder}/${name}`, Buffer.from(JSON.stringify(mark))),
  };
}

export const gatewayMark = markFile<GatewayMark>(".gateway.json");
export const cacheMark = markFile<CacheMark>("copy.json");

/** The checkpoint's number shows if the folder was used by a gateway that makes no copies. */
export const matchOf = (chain: { readonly id: string; readonly count: number }, checkpoint: number): string =>
  `${chain.id}/${chain.count}/${checkpoint}`;

export const isJobId = (name: string): boolean => /^[0-9a-f]{32}$/.test(name);

export const jobFoldersIn = (disk: Disk, directory: string): string[] =>
  disk.listDirectory(directory).flatMap(({ name }) => (isJobId(name) ? name : []));
