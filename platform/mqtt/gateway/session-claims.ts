// Decides whether a client may have the session of the identifier that it names, at whichever gateway that session is. A
// session belongs to the user who opened it. Others can neither resume it, take it over nor end it.
import type { Session } from "../session/session.ts";
import { parseFilter } from "../topics/topic-name.ts";
import type { Client } from "./client.ts";
import type { Gateway } from "./gateway.ts";

/** What the decision needs of a session, whether it is at this gateway or only stored. */
interface Claimed {
  readonly user: Session["user"];
  readonly subscriptions: readonly { readonly filter: string; readonly hiddenTopics?: Iterable<string> | null }[];
}

/** `changes`: the client may have the session, and it gets a user or another one. `ask`: the cluster has to be asked. */
export type Claim = "free" | "changes" | "refused" | "ask";

function claimedAt({ ports, sessions, table }: Gateway, clientId: string): Claimed | null {
  const own = sessions.get(clientId);
  if (own !== undefined) return { user: own.user, subscriptions: [...own.subscriptions.values()] };
  // A record that names this gateway is that of a session which has just ended here.
  const stored = table.ownerOf(clientId) === ports.members.self ? null : table.get(clientId);
  return stored && { user: stored.user ?? null, subscriptions: stored.subscriptions };
}

/** After the result `ask`, `asked` is called with whether the cluster has answered. */
export function claimOf(
  gateway: Gateway,
  client: Client,
  isClean: boolean,
  asked: (isAnswered: boolean) => void,
): Claim {
  const user = client.user!;
  // Clients without a login act as the gateway itself.
  const claimed = user.isAnonymous === true ? null : claimedAt(gateway, client.clientId);
  if (claimed === null || claimed.user?.name === user.name) return "free";
  const { rules } = gateway;
  const later = (allowed: readonly boolean[] | null): void => asked(allowed !== null);
  const readable = user.allows("READ", rules.topics, later);
  if (readable === null) return "ask";
  // An administrator can free an identifier, such as that of a deleted user.
  if (isClean && user.isAdministrator === true) return "changes";
  if (claimed.user !== null) return "refused";
  // The session was opened without a login, or stored by a release that did not note users. Only a user who can receive
  // everything that waits for it may have it, because what a client may not read is skipped.
  const writable = user.allows("WRITE", rules.topics, later);
  if (writable === null) return "ask";
  const isReceivable = ({ filter: text, hiddenTopics }: Claimed["subscriptions"][number]): boolean => {
    const filter = parseFilter(text)?.filter ?? text;
    const hidden = new Set(hiddenTopics);
    const isReadable = (topic: string): boolean => hidden.has(topic) || readable[rules.topics.indexOf(topic)] === true;
    return rules.topicsFor(filter).every(isReadable) && client.names?.readable.hasOf(filter, "all") !== false;
  };
  const hasAnyRight = readable.includes(true) || writable.includes(true);
  return hasAnyRight && claimed.subscriptions.every(isReceivable) ? "changes" : "refused";
}
