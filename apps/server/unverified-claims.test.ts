// A node with a JWKS address and no expected audience or issuer (decision 0055).
import { expect, test } from "vitest";
import { silentLogger, startBroker } from "./index.ts";

async function warningsWith(more: Record<string, string>): Promise<string[]> {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text), child: () => logger };
  const properties = {
    listeners: "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "OAUTHBEARER",
    "sasl.oauthbearer.jwks.endpoint.url": "http://127.0.0.1:0/keys",
    "org.apache.kafka.sasl.oauthbearer.allowed.urls": "http://127.0.0.1:0/keys",
    "sasl.oauthbearer.expected.issuer": "shop",
    ...more,
  };
  await (await startBroker({ storage: "memory", logger, properties })).close();
  return warnings.filter((text) => text.includes("tokens of any"));
}

test("it warns, is quiet if that is allowed, and refuses if that is forbidden", async () => {
  const allowance = "sasl.oauthbearer.allow.unverified.audience";
  expect(await warningsWith({})).toEqual([expect.stringContaining("expected.audience is not set")]);
  expect(await warningsWith({ [allowance]: "true" })).toEqual([]);
  await expect(warningsWith({ [allowance]: "false" })).rejects.toThrow("tokens of any audience");
});
