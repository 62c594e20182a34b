// Gets the steps of pipelines from the services that run them.
import { type Clock, errorMessage } from "@blumfeld/core/base";
import { absentStep, fetchSteps, freshnessPath, Pipelines, type Step } from "@blumfeld/core/freshness";
import { callHttp, type HttpFetch } from "@blumfeld/host/http";

export interface StepService {
  readonly url: string;
  readonly fetch?: HttpFetch | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

export interface SilentService {
  /** Such as `SQL gateway`. */
  readonly title: string;
  readonly error: unknown;
}

export const stepsMsMax = 10_000;

/** The originals of the services, and our earlier releases, have no such route and so no steps. */
export async function stepsAt({ fetch, headers, url }: StepService, clock: Clock): Promise<Step[]> {
  const ask = async (): Promise<unknown> => {
    const address = (url.includes("://") ? url : `http://${url}`).replace(/\/+$/, "") + freshnessPath;
    const response = await callHttp(address, { fetch, headers: { ...headers }, timeoutMs: stepsMsMax });
    if (response.status === 404) return null;
    if (!response.ok) throw new Error(`it has responded with ${response.status}`);
    return response.json();
  };
  return (await fetchSteps(clock, ask)) ?? [];
}

/** A service that does not respond may write any topic, so no reader of a topic is proven current without it. */
export function pipelinesOf(steps: readonly Step[], silent: readonly SilentService[], nowMs: number): Pipelines {
  const writes = [...new Set(steps.flatMap(({ reads }) => reads))];
  const unknown = silent.map(({ error, title }): Step => {
    const reason = `It may run an earlier step, and could not be asked: ${errorMessage(error)}`;
    return { ...absentStep("service", title, { state: "unknown", reason }), writes };
  });
  return new Pipelines([...steps, ...unknown], nowMs);
}
