// Asks whether a service is dormant: `blum start` holds its port, and starts it when a client or stored work needs it.
// A dormant service has no work, so a survey can leave it out. Any other request would start it.
import { callHttp, HttpFailure } from "./http-call.ts";
import { isLoopbackHost } from "./page-guard.ts";

/** The responses that `blum start` gives in place of a service have this header. */
export const dormantHeader = "blumfeld-dormant";

const responseMsMax = 2_000;

export async function isDormant(url: string): Promise<boolean> {
  if (!URL.canParse(url)) return false;
  const { host, protocol } = new URL(url);
  // A TLS handshake would start the service. Only from this machine is a response without TLS as trustworthy.
  if (protocol !== "http:" && !isLoopbackHost(host)) return false;
  try {
    const { headers } = await callHttp(`http://${host}/live`, { timeoutMs: responseMsMax });
    return headers.get(dormantHeader) === "true";
  } catch (error) {
    // A running service with TLS refuses this request. The caller's own requests report any other failure.
    if (error instanceof HttpFailure) return false;
    throw error;
  }
}
