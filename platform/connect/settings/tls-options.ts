// Declares Kafka's `ssl.…` options for a plug-in that hands them to its HTTP client.
import { otherOptions } from "@blumfeld/core/settings";

const read = `
  keystore.location keystore.password keystore.type keystore.key keystore.certificate.chain key.password
  truststore.location truststore.password truststore.type truststore.certificates
  enabled.protocols cipher.suites endpoint.identification.algorithm`;

/** The options `ssl.…` after this prefix. Those that choose parts of Java's TLS are refused, except with defaults. */
export function tlsOptions(prefix: string): Record<never, never> {
  const ofJava = "remove it: TLS is that of Node.js, and ssl.enabled.protocols and ssl.cipher.suites restrict it";
  return otherOptions({
    readElsewhere: Object.fromEntries(read.match(/\S+/g)!.map((name) => [`${prefix}ssl.${name}`, "tlsMaterialFrom"])),
    refused: {
      [`${prefix}ssl.protocol`]: [`write ${prefix}ssl.enabled.protocols`, "TLS", "TLSv1.2", "TLSv1.3"],
      [`${prefix}ssl.keymanager.algorithm`]: [ofJava, "SunX509", "PKIX"],
      [`${prefix}ssl.trustmanager.algorithm`]: [ofJava, "SunX509", "PKIX"],
      [`${prefix}ssl.provider`]: [ofJava, "SunJSSE"],
      [`${prefix}ssl.secure.random.implementation`]: [ofJava],
      [`${prefix}ssl.engine.factory.class`]: [ofJava, "DefaultSslEngineFactory"],
    },
  });
}
