// A node's security, from its settings: how clients log in, what they may do, and how this node logs in to other nodes.
import { type Authorizer, allowAll } from "@blumfeld/broker";
import { AuditedAuthorizer, AuditLog } from "@blumfeld/broker/audit";
import {
  ImageAuthorizer,
  type ImageSource,
  ListenerSecurity,
  type Login,
  type PeerSecurity,
  peerSecurityFrom,
  type SecurityProblem,
} from "@blumfeld/broker/security";
import type { Clock, Logger, Meter, Random, Timers } from "@blumfeld/core/base";
import type { MetadataImage } from "@blumfeld/core/controller";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import { parseSuperUsers } from "@blumfeld/core/security";
import { type CertificateUser, CertificateWatch } from "@blumfeld/host/security";
import { StartRefused } from "./base/start-refused.ts";

export interface NodeSecurity {
  /** Without authorizer.class.name everyone may do everything, as in Kafka. */
  readonly authorizer: Authorizer;
  readonly audit: AuditLog;
  /** Applies the ACLs in the current metadata of `source`, and every later change to them. Returns a function that ends this. */
  follow(source: ImageSource): () => void;
  readonly listeners: ListenerSecurity;
  /** How this node secures its own connections to other brokers and to controllers. */
  readonly towards: { readonly brokers: PeerSecurity; readonly controllers: PeerSecurity };
  close(): void;
}

/** Creates the node's security from its settings. Throws StartRefused if they cannot be used. */
export function nodeSecurityFrom(
  settings: BrokerSettings,
  parts: {
    /** Returns the cluster's current metadata, or null as long as the node has not replayed the metadata log. Until then, no listener answers clients. */
    readonly image: () => MetadataImage | null;
    readonly clock: Clock;
    readonly timers: Timers;
    readonly random: Random;
    readonly logger: Logger;
    readonly meter: Meter;
  },
): NodeSecurity {
  const topic = (): string => settings.get("blumfeld.audit.topic");
  const isOn = (): boolean => settings.get("blumfeld.audit.enable");
  const audit = new AuditLog({ ...parts, nodeId: settings.shape.nodeId, isOn: followed(settings, isOn), topic });
  const onLogin = (login: Login, listenerName: string): void => noteLogin(audit, login, listenerName);
  const listeners = usable(ListenerSecurity.from({ ...parts, settings, onLogin }));
  const brokers = usable(peerSecurityFrom({ ...parts, settings }, "brokers"));
  const controllers = usable(peerSecurityFrom({ ...parts, settings }, "controllers"));
  const acls = authorizerFrom(settings);
  const users = settings.shape.listeners.map(
    ({ listenerName }): CertificateUser => [`the listener ${listenerName}`, listeners.tlsFor(listenerName)],
  );
  // Towards brokers a node uses the certificates of one of its listeners, but only a controller has the other kind.
  if (!settings.shape.isController) users.push(["the connection to controllers", controllers.tls]);
  const certificates = new CertificateWatch(users, parts);
  return {
    close: () => certificates.close(),
    audit,
    listeners,
    towards: { brokers, controllers },
    authorizer: new AuditedAuthorizer(acls ?? allowAll, audit, topic),
    follow: (source) => acls?.follow(source) ?? (() => {}),
  };
}

/**
 * Returns a function for a setting's current value. The setting is read again only when the settings change: every authorization needs it, and reading it each
 * time would be too slow.
 */
function followed(settings: BrokerSettings, read: () => boolean): () => boolean {
  let value = read();
  settings.onChange(() => {
    value = read();
  });
  return () => value;
}

function noteLogin(audit: AuditLog, { address, mechanism, principal, reason }: Login, listenerName: string): void {
  const name = principal === null ? null : `${principal.principalType}:${principal.name}`;
  audit.note({ kind: "login", mechanism, principal: name, address, listenerName, reason });
}

function usable<Part extends object>(part: Part | SecurityProblem): Part {
  if (!("problem" in part)) return part;
  const { nextStep, problem, setting } = part;
  throw new StartRefused("unsupported", `${setting} ${problem}`, nextStep);
}

function authorizerFrom(settings: BrokerSettings): ImageAuthorizer | null {
  if (settings.get("authorizer.class.name") === "") return null;
  const superUsers = parseSuperUsers(settings.textOfUnknown("super.users") ?? "");
  if ("wrong" in superUsers)
    throw new StartRefused(
      "unsupported",
      `super.users contains ${JSON.stringify(superUsers.wrong)}, which is not a principal`,
      "write principals as User:name, separated by semicolons",
    );
  const isOpenWithoutAcls = settings.textOfUnknown("allow.everyone.if.no.acl.found")?.trim().toLowerCase() === "true";
  return new ImageAuthorizer({ superUsers, isOpenWithoutAcls });
}
