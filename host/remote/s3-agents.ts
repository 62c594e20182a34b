// The HTTP agents of an S3 client.
import { Agent as HttpAgent } from "node:http";
import { globalAgent, Agent as HttpsAgent } from "node:https";
import { withOutgoingOptions } from "../transport/outgoing.ts";
import { leanAgents } from "./lean-reads.ts";

const connectMsMax = 10_000;

/** The S3 library's own limit would also count the time for which a request waits for a free socket. */
function withConnectLimit(agent: HttpAgent): HttpAgent {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, onCreated) => {
    const socket = connect(options, onCreated)!;
    const message = `no connection to ${options.host}:${options.port} was established within ${connectMsMax} ms`;
    const giveUp = () => socket.destroy(Object.assign(new Error(message), { code: "ETIMEDOUT" }));
    const timer = setTimeout(giveUp, connectMsMax).unref();
    return socket.once("connect", () => clearTimeout(timer)).once("close", () => clearTimeout(timer));
  };
  return agent;
}

function plainAgents(more: object = {}) {
  const options = { keepAlive: true, maxSockets: 50, ...more };
  return { httpAgent: new HttpAgent(options), httpsAgent: new HttpsAgent(options) };
}

interface S3Agents {
  readonly httpAgent: HttpAgent;
  readonly httpsAgent: HttpAgent;
  readonly connectionTimeout?: number;
}

/** They use the proxy that Node's own agent uses, as it does with NODE_USE_ENV_PROXY=1. */
export function s3Agents(isLean: boolean): S3Agents {
  const { proxyEnv } = globalAgent.options as { readonly proxyEnv?: object };
  // Node dials a proxy itself, and lean agents cannot read from its tunnel.
  if (proxyEnv !== undefined) return { ...plainAgents({ proxyEnv }), connectionTimeout: connectMsMax };
  const { httpAgent, httpsAgent } = isLean ? leanAgents() : plainAgents();
  const prepared = (agent: HttpAgent) => withConnectLimit(withOutgoingOptions(agent));
  return { httpAgent: prepared(httpAgent), httpsAgent: prepared(httpsAgent) };
}
