// Formats a request or response for `blum sniff` like Kafka's own request log, but without secrets.
import type { Api, ApiKey, RequestOf, ResponseOf } from "@blumfeld/core/protocol";
import { protocolJson } from "@blumfeld/operations/inspect/protocol-json";
import { isSecretSetting } from "../profiles/hidden-secrets.ts";

const hidden = '"(hidden)"';

/** Fields that are never shown: login tokens, keys of delegation tokens, data for password checks, and requests that are wrapped in other requests. */
const secretFields: ReadonlySet<string> = new Set(["authBytes", "hmac", "salt", "saltedPassword", "requestData"]);

function instead(struct: string, field: string, value: unknown, message: object): string | null {
  if (value === null) return null;
  if (secretFields.has(field)) return hidden;
  // In messages about settings, `value` is a setting's value. The setting's name tells whether the value is secret.
  if (field !== "value" || !/Config|Synonym/.test(struct)) return null;
  return isSecretSetting(String((message as { readonly name?: unknown }).name)) ? hidden : null;
}

export function shownRequest(api: Api, version: number, request: RequestOf<ApiKey>): string {
  return protocolJson(`${api.name}Request`, request, version, { instead });
}

export function shownResponse(api: Api, version: number, response: ResponseOf<ApiKey>): string {
  return protocolJson(`${api.name}Response`, response, version, { instead });
}

/** Truncates a long text but keeps its beginning. */
export function shortened(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${text.slice(0, lengthMax)}… (${text.length - lengthMax} more)`;
}
