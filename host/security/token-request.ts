// Builds a client's request for an access token from its identity provider, as Kafka's own clients do. The client authenticates with a secret or an assertion
// (RFC 6749 section 4.4, RFC 7523 section 2.2), or the assertion itself is the grant (RFC 7523 section 2.1, KIP-1139).
import { basicAuthorization } from "../http/http-call.ts";

export interface TokenRequest {
  /** The value of the Authorization header. Null if the request has none, because its body identifies the client. */
  readonly authorization: string | null;
  /** The body of the request to the identity provider, form-encoded. */
  readonly body: string;
}

export interface ClientSecret {
  readonly clientId: string;
  readonly clientSecret: string;
  readonly scope: string | null;
  /**
   * Whether the Authorization header contains the client id and the secret in URL encoding (sasl.oauthbearer.header.urlencode). RFC 6749 requires it, but many
   * providers do not decode it.
   */
  readonly isUrlEncoded: boolean;
}

export function requestBySecret({ clientId, clientSecret, isUrlEncoded, scope }: ClientSecret): TokenRequest {
  const written = isUrlEncoded ? urlEncoded : (text: string): string => text;
  const credentials = `${written(clientId.trim())}:${written(clientSecret.trim())}`;
  const asked = scope?.trim() ?? "";
  return {
    authorization: basicAuthorization(credentials),
    body: `grant_type=client_credentials${asked === "" ? "" : `&scope=${written(asked)}`}`,
  };
}

export interface ClientAssertion {
  /** A JWT that authenticates the client. */
  readonly assertion: string;
  /** The client id. Null if the request need not contain it, because the assertion already names the client. Some providers require it nevertheless. */
  readonly clientId: string | null;
  readonly scope: string | null;
}

export function requestByAssertion({ assertion, clientId, scope }: ClientAssertion): TokenRequest {
  return formOf({
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    client_assertion: assertion,
    grant_type: "client_credentials",
    client_id: clientId,
    scope,
  });
}

/** Builds the request for a token for the user that the assertion names. */
export function requestByJwtBearer({ assertion, scope }: Omit<ClientAssertion, "clientId">): TokenRequest {
  return formOf({ grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer", assertion, scope });
}

function formOf(fields: Readonly<Record<string, string | null>>): TokenRequest {
  const form = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    const text = value?.trim() ?? "";
    if (text !== "") form.set(name, text);
  }
  return { authorization: null, body: form.toString() };
}

/** Encodes like java.net.URLEncoder: a space becomes a plus sign. */
function urlEncoded(text: string): string {
  return new URLSearchParams({ text }).toString().slice("text=".length);
}
