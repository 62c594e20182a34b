// HTTP responses without garbage (decision 0060). Node allocates each 64 KiB of a body twice, and V8 collects more
// often for that memory.
import { Agent as HttpAgent } from "node:http";
import { Agent as HttpsAgent } from "node:https";

const received = Buffer.allocUnsafeSlow(256 * 1024);
const closedPort = new MessageChannel().port1;
closedPort.close();

function lean<Agent extends HttpAgent>(agent: Agent): Agent {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, onCreated) => {
    const callback = (count: number): void => void socket!.emit("data", received.subarray(0, count));
    const reading = { ...options, onread: { buffer: received, callback } };
    const socket = connect(reading, onCreated);
    return socket;
  };
  return agent;
}

/** Agents whose sockets all read into one buffer. Node's parser copies a body out of it. */
export function leanAgents() {
  const options = { keepAlive: true, maxSockets: 50 };
  return { httpAgent: lean(new HttpAgent(options)), httpsAgent: lean(new HttpsAgent(options)) };
}

/** Frees a chunk of a body at once. It is empty afterwards. */
export function freeChunk({ buffer, length }: Buffer): void {
  if (buffer === received.buffer) throw new Error(`Node.js ${process.version} does not copy the bodies of responses`);
  if (length === buffer.byteLength) closedPort.postMessage(null, [buffer as ArrayBuffer]);
}
