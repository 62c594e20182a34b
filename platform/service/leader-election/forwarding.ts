// Forwards a request to the instance of a service that leads, and returns that instance's response unchanged. The leader
// writes it to the audit log.
import { callHttp, type HttpFailure, type HttpFetch } from "@blumfeld/host/http";
import { type Answer, answer, type HttpRequest } from "../http/route.ts";

/** Marks a request that was forwarded once: the instance that receives it must not forward it again. */
export const forwardHeader = "x-forward";
const forwardMsMax = 30_000;
/**
 * The headers of a client's request that are also sent to the leader when the request is forwarded. The leader needs `authorization` because it checks the user
 * again.
 */
const headersPassedOn = ["accept", "authorization", "content-type"] as const;

/**
 * Returns null if the leader accepts no connections. The leader has not received the request then, so the caller can send it to the next leader, which will be
 * elected soon.
 */
export async function forward(
  peerFetch: HttpFetch,
  leaderUrl: string,
  target: string,
  request: HttpRequest,
  moreHeaders: readonly string[],
  failure: (reason: string) => Error,
): Promise<Answer | null> {
  const headers: Record<string, string> = { [forwardHeader]: "true" };
  for (const name of [...headersPassedOn, ...moreHeaders]) {
    const value = request.headers[name];
    if (value !== undefined) headers[name] = String(value);
  }
  const authorization = await request.user.authorization();
  if (authorization !== null) headers.authorization = authorization;
  const body =
    request.body === undefined ? null : Buffer.isBuffer(request.body) ? request.body : JSON.stringify(request.body);
  try {
    const response = await callHttp(leaderUrl + target, {
      fetch: peerFetch,
      method: request.method,
      headers,
      body,
      signal: request.signal,
      timeoutMs: forwardMsMax,
    });
    const bytes = response.body;
    const type = response.headers.get("content-type");
    return answer({
      status: response.status,
      isAudited: false,
      headers: type === null ? {} : { "content-type": type },
      body: bytes.length === 0 ? null : bytes,
    });
  } catch (error) {
    const { code, message } = error as HttpFailure;
    if (code === "ECONNREFUSED") return null;
    throw failure(`${leaderUrl}: ${code ?? message}`);
  }
}
