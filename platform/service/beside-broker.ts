// What a service does differently if `blum start` runs it beside a broker: it takes over from the process that had its
// place before.
import type { Admin, ClientOptions } from "@blumfeld/client";

/**
 * What the command that starts a service beside a broker has decided for it. Every setting of the user overrides this.
 */
export interface BesideBroker {
  /** The host to listen on if `listeners` is not set. */
  readonly host: string;
  /** The ports to try in turn if `listeners` is not set. `usual` is the service's default port, and 0 any free port. */
  readonly ports: readonly (number | "usual")[];
  /** Set if the command listens at this address for the service, which takes the port over when it is ready. */
  readonly held?: { readonly host: string; readonly port: number } | undefined;
  /** Settings that apply unless the user sets them, such as the addresses of the other services. */
  readonly defaults: Readonly<Record<string, string>>;
  /**
   * The id of the broker that the service runs beside. The processes that run one service beside one broker succeed
   * each other.
   */
  readonly nodeId: number;
  /** The file that each of these processes locks while it runs. Null if nothing is kept on disk. */
  readonly lockFile: string | null;
}

/** What the client ids of a service's successive processes begin with. */
export const clientIdPrefixOf = (service: string, { nodeId }: BesideBroker): string => `${service}-beside-${nodeId}-`;

/** Whether these are the options of a service that `blum start` runs. */
export const isBesideBroker = ({ clientId = "" }: ClientOptions): boolean => /^[\w-]+-beside-\d+-/.test(clientId);

/**
 * Removes from a group the members that earlier processes of this service have left there when they were killed.
 * Without this, the group would wait for them until their sessions time out, and could give no work to this process.
 * Instances that run elsewhere have other client ids, and stay.
 */
export async function removePredecessors(
  admin: Admin,
  groupId: string,
  isOfPredecessor: (clientId: string) => boolean,
): Promise<void> {
  const [group] = await admin.describeGroups([groupId]);
  const memberIds = group!.members.filter(({ clientId }) => isOfPredecessor(clientId)).map(({ memberId }) => memberId);
  if (memberIds.length > 0) await admin.removeMembers(groupId, [], { memberIds, reason: "its process has ended" });
}
