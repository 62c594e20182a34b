// The HTTP agents of an S3 client.
import { Agent as HttpAgent } from "node:http";
import { globalAgent, Agent as HttpsAgent } from "node:https";
import { withOutgoingOptions } from "../transport/outgoing.ts";
import { leanAgents } from "./lean-reads.ts";

function plainAgents(more: object = {}) {
  const options = { keepAlive: true, maxSockets: 50, ...more };
  return { httpAgent: new HttpAgent(options), httpsAgent: new HttpsAgent(options) };
}

/** They use the proxy that Node's own agent uses, as it does with NODE_USE_ENV_PROXY=1. */
export function s3Agents(isLean: boolean): { readonly httpAgent: HttpAgent; readonly httpsAgent: HttpAgent } {
  const { proxyEnv } = globalAgent.options as { readonly proxyEnv?: object };
  // Node dials a proxy itself, and lean agents cannot read from its tunnel.
  if (proxyEnv !== undefined) return plainAgents({ proxyEnv });
  const { httpAgent, httpsAgent } = isLean ? leanAgents() : plainAgents();
  return { httpAgent: withOutgoingOptions(httpAgent), httpsAgent: withOutgoingOptions(httpsAgent) };
}
