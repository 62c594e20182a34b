// Asks whether a service is dormant: `blum start` holds its port, and starts it when a client or stored work needs it.
// A dormant service has no work, so a survey can leave it out. Any other request would start it.
import { callHttp, HttpFailure } from "./http-call.ts";
import { isLoopbackHost } from "./page-guard.ts";

/** The responses that `blum start` gives in place of a service have this header. */
export const dormantHeader = "blumfeld-dormant";

const responseMsMax = 2_000;

/** `released` means that `blum start` does not hold the port, and `unknown` that no response has come in time. */
export type HeldState =
  | { readonly kind: "dormant" | "starting" | "released" | "unknown" }
  | { readonly kind: "failed"; readonly reason: string };

export async function heldStateOf(url: string): Promise<HeldState> {
  if (!URL.canParse(url)) return { kind: "released" };
  const { host, protocol } = new URL(url);
  // A TLS handshake would start the service. Only from this machine is a response without TLS as trustworthy.
  if (protocol !== "http:" && !isLoopbackHost(host)) return { kind: "released" };
  try {
    const response = await callHttp(`http://${host}/live`, { timeoutMs: responseMsMax });
    const header = response.headers.get(dormantHeader);
    if (!header) return { kind: "released" };
    if (response.status === 503) return { kind: "failed", reason: response.text().trim() };
    return { kind: header === "true" ? "dormant" : "starting" };
  } catch (error) {
    // A running service with TLS refuses this request. The caller's own requests report any other failure.
    if (error instanceof HttpFailure) return { kind: error.kind === "timeout" ? "unknown" : "released" };
    throw error;
  }
}

export const isDormant = async (url: string): Promise<boolean> => (await heldStateOf(url)).kind === "dormant";
