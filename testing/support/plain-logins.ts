// The settings of a test's broker whose only listener requires a login, without TLS.

/** @param jaasConfig the configuration of PlainLoginModule, which names the users. */
export function plainLogins(jaasConfig: string, mechanisms = "PLAIN"): Record<string, string> {
  return {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.enabled.mechanisms": mechanisms,
    "listener.name.plaintext.plain.sasl.jaas.config": jaasConfig,
  };
}
