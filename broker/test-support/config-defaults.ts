// The settings that tests give a broker. A real node gets its own from apps/server.
import type { BrokerConfig } from "../broker-config.ts";

export const brokerConfigDefaults: BrokerConfig = {
  nodeId: 1,
  rack: null,
  directoryIds: [],
  listeners: [
    {
      name: "PLAINTEXT",
      host: "127.0.0.1",
      port: 9092,
      isInterBroker: true,
      advertisedHost: null,
      advertisedPort: null,
    },
  ],
  requestBytesMax: 100 * 1024 * 1024,
  connectionsMax: 0x7fff_ffff,
  connectionsPerIpMax: 0x7fff_ffff,
  connectionsPerIpMaxOf: new Map(),
  connectionRateMax: 0x7fff_ffff,
  fetchSessionCountMax: 1000,
  fetchBytesMax: 55 * 1024 * 1024,
  isUnstableApiVersionsEnabled: false,
  supportedFeatures: [],
  slowRequestMs: null,
};
