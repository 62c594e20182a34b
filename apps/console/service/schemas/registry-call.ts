// Requests to the Schema Registry for which its client has no method, such as deleting a subject.
import { callHttp } from "@blumfeld/host/http";
import { RegistryCallError } from "@blumfeld/registry/client";
import type { Target } from "../requests/neighbours.ts";

const callMsMax = 10_000;

export async function registryCall(
  { fetch, url }: Target,
  method: string,
  path: string,
  body?: object,
): Promise<unknown> {
  const response = await callHttp(url + path, {
    fetch,
    method,
    headers: body === undefined ? {} : { "content-type": "application/vnd.schemaregistry.v1+json" },
    body: body === undefined ? null : JSON.stringify(body),
    timeoutMs: callMsMax,
  }).catch((error: Error) => {
    throw new RegistryCallError(`no Schema Registry responds at ${url}: ${error.message}`);
  });
  const answered = (response.json() ?? null) as {
    readonly error_code?: number;
    readonly message?: string;
  } | null;
  if (response.ok) return answered;
  const { error_code: code, message = `it responded with ${response.status}` } = answered ?? {};
  throw new RegistryCallError(`the Schema Registry refused ${method} ${path}: ${message}`, {
    status: response.status,
    code,
  });
}
