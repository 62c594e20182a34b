// TLS material that follows changes of its settings and files. They are checked only when the material is asked for, and at most every few seconds.
// If the new material is invalid, an error is logged and the old one stays in use, so a half-written file locks nobody out.
import { X509Certificate } from "node:crypto";
import { statSync } from "node:fs";
import type { Clock, Logger, TlsMaterial } from "@blumfeld/core/base";
import { tlsContexts } from "../transport/tls-context.ts";
import { type SecurityProblem, type SettingText, tlsFiles, tlsMaterialFrom, tlsSettingNames } from "./tls-material.ts";

/** When a certificate's file was replaced, new connections get the new certificate after this time at the latest. */
const fileCheckMs = 2_000;

export interface TlsSourceParts {
  readonly text: SettingText;
  readonly side: "server" | "client";
  readonly clock: Clock;
  readonly logger: Logger;
  /** What the certificates belong to, for log messages: "the listener EXTERNAL", for example. */
  readonly what: string;
}

export class TlsSource {
  private readonly parts: TlsSourceParts;
  private material: TlsMaterial;
  private stamp: string;
  private checkedMs: number;

  private constructor(parts: TlsSourceParts, material: TlsMaterial) {
    this.parts = parts;
    this.material = material;
    this.stamp = stampOf(parts.text);
    this.checkedMs = parts.clock.monotonicMs();
  }

  static from(parts: TlsSourceParts): TlsSource | SecurityProblem {
    const material = usable(parts);
    return "problem" in material ? material : new TlsSource(parts, material);
  }

  /** The keys and certificates for a TLS connection that begins now. If their files have changed, the new content is used. */
  readonly now = (): TlsMaterial => {
    const { clock, logger, what } = this.parts;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.checkedMs < fileCheckMs) return this.material;
    this.checkedMs = nowMs;
    const stamp = stampOf(this.parts.text);
    if (stamp === this.stamp) return this.material;
    this.stamp = stamp;
    const material = successor(this.material, usable(this.parts), this.parts);
    if ("problem" in material) {
      const { nextStep, problem, setting } = material;
      logger.error({ setting }, `${what} continues with its previous certificates: ${setting} ${problem}; ${nextStep}`);
    } else {
      this.material = material;
      logger.info({}, `${what} has new certificates`);
    }
    return this.material;
  };

  /** Call this when the settings have changed: they are then checked at the next connection. */
  expire(): void {
    this.checkedMs = Number.NEGATIVE_INFINITY;
  }
}

function usable({ side, text }: TlsSourceParts): TlsMaterial | SecurityProblem {
  const material = tlsMaterialFrom(text, side);
  if ("problem" in material) return material;
  try {
    tlsContexts(material);
    return material;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return {
      setting: "ssl.keystore.location",
      problem: `contains material that cannot be used: ${code ?? message}`,
      nextStep: "check the certificate, its key and ssl.cipher.suites",
    };
  }
}

/**
 * Returns the new certificates if they may replace the old ones; otherwise what is wrong. As in Kafka, a listener's new certificate must have the same name as
 * the old one, and at least its addresses. Brokers' ACLs depend on the name and clients check the addresses, so the wrong file would lock them out.
 * `ssl.allow.dn.changes` and `ssl.allow.san.changes` permit other names and addresses.
 */
function successor(
  old: TlsMaterial,
  next: TlsMaterial | SecurityProblem,
  { side, text }: TlsSourceParts,
): TlsMaterial | SecurityProblem {
  if ("problem" in next || side === "client") return next;
  for (const [index, identity] of next.identities.entries()) {
    const before = old.identities[index];
    if (before === undefined) continue;
    const [was, is] = [before, identity].map(({ certificateChain }) => new X509Certificate(certificateChain));
    const setting = "ssl.keystore.location";
    if (was!.subject !== is!.subject && text("ssl.allow.dn.changes") !== "true")
      return {
        setting,
        problem: `has a certificate with another name: ${nameOf(is!)} instead of ${nameOf(was!)}`,
        nextStep: "set ssl.allow.dn.changes=true if this is intended",
      };
    const missing = addressesOf(was!).find((address) => !addressesOf(is!).includes(address));
    if (missing !== undefined && text("ssl.allow.san.changes") !== "true")
      return {
        setting,
        problem: `has a certificate that is no longer valid for ${missing}`,
        nextStep: "set ssl.allow.san.changes=true if this is intended",
      };
  }
  return next;
}

function nameOf({ subject }: X509Certificate): string {
  return (subject ?? "none").replaceAll("\n", ", ");
}

function addressesOf({ subjectAltName }: X509Certificate): string[] {
  return (subjectAltName ?? "").split(", ").filter((address) => address !== "");
}

/** Returns a text that describes the TLS settings and their files. If it differs from that of an earlier check, a setting or a file has changed since. */
function stampOf(text: SettingText): string {
  const files = tlsFiles(text).map((path) => {
    try {
      const stat = statSync(path);
      return `${stat.mtimeMs} ${stat.size} ${stat.ino}`;
    } catch (error) {
      // This counts as a change, so the file is read next, which reports the error.
      return (error as NodeJS.ErrnoException).code;
    }
  });
  return JSON.stringify([tlsSettingNames.map(text), files]);
}
