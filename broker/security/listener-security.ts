// The security of each listener, from the node's settings: encryption, certificates, and the enabled SASL mechanisms with their users. Wrong settings are
// refused when the node starts, not only at the first login.
import { type Clock, commaList, type Logger, type Random, type TlsMaterial, type TlsPeer } from "@blumfeld/core/base";
import { type MetadataImage, scramMechanismCode } from "@blumfeld/core/controller";
import type { BrokerSettings } from "@blumfeld/core/model/settings";
import {
  PlainServer,
  type PrincipalMapping,
  parseJaas,
  parsePrincipalMapping,
  plainLoginModule,
  plainUsersOf,
  type SaslServer,
  type ScramMechanism,
  ScramServer,
  scramMechanisms,
  scramNonce,
  subjectOf,
} from "@blumfeld/core/security";
import { type SecurityProblem, TlsSource } from "@blumfeld/host/security";
import { anonymousPrincipal, type Principal } from "../base/security-interfaces.ts";
import { bearerServerOf } from "./bearer-tokens.ts";
import { ConnectionAuthentication, type Login, type SaslMechanisms } from "./connection-authentication.ts";
import { DelegationTokenKeys } from "./delegation-token-keys.ts";
import { kerberosServerOf } from "./kerberos-logins.ts";

export type { SecurityProblem };

export interface ListenerSecurityParts {
  readonly settings: BrokerSettings;
  /** Returns the metadata image, which has the users. Null before the metadata is loaded: no users are known then. */
  readonly image: () => MetadataImage | null;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly onLogin?: (login: Login, listenerName: string) => void;
}

interface Encryption {
  readonly source: TlsSource;
  readonly mapping: PrincipalMapping;
}

export class ListenerSecurity {
  private readonly parts: ListenerSecurityParts;
  private readonly byListener = new Map<string, SaslMechanisms>();
  private readonly encryptionOf = new Map<string, Encryption>();
  private readonly decoySecret: Buffer;
  private readonly tokenKeys: DelegationTokenKeys;

  private constructor(parts: ListenerSecurityParts) {
    this.parts = parts;
    this.decoySecret = parts.random.bytes(32);
    this.tokenKeys = new DelegationTokenKeys(parts);
  }

  /** Returns the security of all listeners, or what is wrong with the settings. */
  static from(parts: ListenerSecurityParts): ListenerSecurity | SecurityProblem {
    const security = new ListenerSecurity(parts);
    for (const { listenerName, securityProtocol } of parts.settings.shape.listeners) {
      if (securityProtocol.endsWith("SSL")) {
        const encryption = security.encryptionFor(listenerName);
        if ("problem" in encryption) return encryption;
        security.encryptionOf.set(listenerName, encryption);
      }
      if (!securityProtocol.startsWith("SASL_")) continue;
      const mechanisms = security.mechanismsOf(listenerName);
      if ("problem" in mechanisms) return mechanisms;
      security.byListener.set(listenerName, mechanisms);
    }
    return security;
  }

  /** Returns the state of the SASL login for a new connection; null if the listener requires no login. */
  authenticationFor(listenerName: string, clientAddress: string): ConnectionAuthentication | null {
    const mechanisms = this.byListener.get(listenerName);
    return mechanisms === undefined ? null : new ConnectionAuthentication(mechanisms, clientAddress);
  }

  /** Returns a function that is called for each connection, and returns the certificates and keys at that time. Undefined if the listener does not encrypt. */
  tlsFor(listenerName: string): (() => TlsMaterial) | undefined {
    // The certificates of a listener's clients are kept by this function, so it must always be the same one.
    return this.encryptionOf.get(listenerName)?.source.now;
  }

  /**
   * The principal that the listener's mapping rules give to a client's certificate; null if no rule matches it. Without a certificate the principal is
   * anonymous.
   */
  principalOf(listenerName: string, peer: TlsPeer | null | undefined): Principal | null {
    const mapping = this.encryptionOf.get(listenerName)?.mapping;
    if (mapping === undefined || peer?.certificate == null) return anonymousPrincipal;
    const name = mapping(subjectOf(peer.certificate));
    return name === null ? null : { principalType: "User", name };
  }

  private encryptionFor(listenerName: string): Encryption | SecurityProblem {
    const { clock, logger, settings } = this.parts;
    const text = (name: string): string | null => settings.textForListener(listenerName, name);
    const source = TlsSource.from({ text, side: "server", clock, logger, what: `the listener ${listenerName}` });
    if ("problem" in source) return source;
    settings.onChange(() => source.expire());
    const setting = "ssl.principal.mapping.rules";
    const mapping = parsePrincipalMapping(text("ssl.principal.mapping.rules") ?? "DEFAULT");
    if ("problem" in mapping)
      return { setting, problem: mapping.problem, nextStep: "write rules as RULE:pattern/replacement/ or DEFAULT" };
    return { source, mapping };
  }

  private mechanismsOf(listenerName: string): SaslMechanisms | SecurityProblem {
    const { clock, onLogin, settings } = this.parts;
    const byName = new Map<string, () => SaslServer>();
    const enabled = settings.textForListener(listenerName, "sasl.enabled.mechanisms") ?? "";
    for (const mechanism of commaList(enabled)) {
      const made = this.serverOf(listenerName, mechanism);
      if ("problem" in made) return made;
      byName.set(mechanism, made.create);
    }
    if (byName.size === 0)
      return {
        setting: "sasl.enabled.mechanisms",
        problem: `is empty, so no client can log in on the listener ${listenerName}`,
        nextStep: "name at least one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI",
      };
    return {
      byName,
      sessionMsMax: settings.get("connections.max.reauth.ms"),
      failureDelayMs: settings.get("connection.failed.authentication.delay.ms"),
      receiveBytesMax: settings.get("sasl.server.max.receive.size"),
      clock,
      onLogin: onLogin === undefined ? undefined : (login) => onLogin(login, listenerName),
    };
  }

  private serverOf(listenerName: string, mechanism: string): { create: () => SaslServer } | SecurityProblem {
    if (mechanism === "PLAIN") return this.plainOf(listenerName);
    if (mechanism === "OAUTHBEARER") {
      const { logger, settings } = this.parts;
      const text = (name: string): string | null => settings.textForListener(listenerName, name);
      // In Kafka's examples the settings of the identity provider are prefixed with the mechanism's name. Both forms are accepted.
      return bearerServerOf(settings, (name) => text(`oauthbearer.${name}`) ?? text(name), logger);
    }
    if (mechanism === "GSSAPI") return kerberosServerOf(this.parts.settings, listenerName);
    if (mechanism in scramMechanisms) {
      const name = mechanism as ScramMechanism;
      const { image, random } = this.parts;
      const code = scramMechanismCode[name];
      return {
        create: () =>
          new ScramServer({
            mechanism: name,
            keysOf: (user, isToken) => (isToken ? this.tokenKeys.keysOf(user, name) : image()?.scram.get(code, user)),
            nonce: scramNonce(random),
            decoySecret: this.decoySecret,
          }),
      };
    }
    return {
      setting: "sasl.enabled.mechanisms",
      problem: `contains ${mechanism}, which this broker does not support`,
      nextStep: "use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI",
    };
  }

  private plainOf(listenerName: string): { create: () => SaslServer } | SecurityProblem {
    const setting = `listener.name.${listenerName.toLowerCase()}.plain.sasl.jaas.config`;
    const { settings } = this.parts;
    const written =
      settings.textForListener(listenerName, "plain.sasl.jaas.config") ??
      settings.textForListener(listenerName, "sasl.jaas.config");
    const nextStep = `set ${setting}=${plainLoginModule} required user_NAME="PASSWORD";`;
    if (written === null) return { setting, problem: "is not set, so PLAIN has no users", nextStep };
    const entry = parseJaas(written);
    if ("problem" in entry) return { setting, problem: `cannot be read: ${entry.problem}`, nextStep };
    if (entry.loginModule !== plainLoginModule)
      return { setting, problem: `names the login module ${entry.loginModule}`, nextStep };
    const users = plainUsersOf(entry);
    return { create: () => new PlainServer(users) };
  }
}
