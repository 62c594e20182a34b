// Functions of URLs. They are parsed as by java.net.URI (RFC 2396), which normalizes nothing, unlike JavaScript's URL.
import type { Value } from "@blumfeld/sql/values";
import { intType, stringType } from "../../base/types.ts";
import { scalarsOf, strict } from "../base/definition.ts";
import { checkLength, quotedExcerpt } from "../values/limits.ts";

const scalar = scalarsOf("URL");

/** The parts still have their escapes. */
type Uri = Readonly<Partial<Record<"scheme" | "host" | "port" | "path" | "query" | "fragment", string | undefined>>>;

const illegal = /[\p{Cc}\p{Z}"<>\\^`{|}]|%(?![\da-f]{2})/iu;
const parts = /^(?:([^:/?#]*):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#([^#]*))?$/;

/** Whether java.net.URI accepts a host: an IPv6 address in brackets, an IPv4 address, or a name of valid labels. */
function isHost(host: string): boolean {
  if (host.startsWith("[")) return URL.canParse(`http://${host.replace(/%\w+]$/, "]")}`);
  const labels = host.replace(/\.$/, "").split(".");
  if (/^\d+(?:\.\d+){3}$/.test(host)) return labels.every((label) => Number(label) < 256);
  const isName = labels.every((label) => /^[a-z\d-]+$/i.test(label) && !label.startsWith("-") && !label.endsWith("-"));
  return isName && (labels.length === 1 || /^[a-z]/i.test(labels.at(-1)!));
}

/**
 * Returns the host and the port of an authority. Null if it is not a server's, such as `my_host`: the URI is valid
 * then, but has neither.
 */
function serverOf(authority: string): Uri | null {
  const [, host, port] = /^(?:[^@[\]]*@)?(\[[^\]]*\]|[^:@[\]]*)(?::(\d*))?$/.exec(authority) ?? [];
  return host !== undefined && isHost(host) && Number(port ?? 0) < 2 ** 31 ? { host, port: port || undefined } : null;
}

/**
 * Splits a URI into its parts, and throws where java.net.URI would. An opaque one, such as `mailto:a@b`, has only a
 * scheme and a fragment.
 */
function parseUri(text: string): Uri {
  const invalid = (reason: string) => new Error(`${quotedExcerpt(text)} is not a valid URL: ${reason}`);
  const wrong = illegal.exec(text);
  if (wrong !== null) throw invalid(`the character at position ${wrong.index + 1} must be escaped`);
  const [, scheme, authority, path, query, fragment] = parts.exec(text) ?? [];
  if (path === undefined) throw invalid("it has more than one #");
  if (scheme !== undefined && !/^[a-z][a-z\d+.-]*$/i.test(scheme)) throw invalid("its protocol is not a name");
  if (scheme !== undefined && authority === undefined && !path.startsWith("/")) {
    if (path === "" && query === undefined) throw invalid("nothing follows the protocol");
    return { scheme, fragment };
  }
  if (authority === "" && text.endsWith("//") && path === "" && query === undefined && fragment === undefined)
    throw invalid("nothing follows //");
  const server = serverOf(authority ?? "");
  if (/[[\]]/.test(server === null ? `${authority}${path}` : path)) throw invalid("[ and ] must be escaped");
  return { ...server, scheme, path, query, fragment };
}

/** Decodes the `%xx` escapes. Those that follow each other are decoded together, as the bytes of UTF-8. */
const unescaped = (text: string): string =>
  text.replace(/(?:%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll("%", ""), "hex").toString());

const decodedPart = (part: string | undefined): string | null => (part === undefined ? null : unescaped(part));

/** Implements URL_EXTRACT_PARAMETER: returns the value of the first `name=value` in the URL's query, or null. */
function parameter(url: string, name: string): string | null {
  const pairs = decodedPart(parseUri(url).query)?.split("&") ?? [];
  return pairs.find((pair) => pair.split("=", 1)[0] === name)?.slice(name.length + 1) ?? null;
}

/** Implements URL_ENCODE_PARAM. It encodes a form with one field whose name is empty, and cuts off the leading `=`. */
function formEncoded(text: string): string {
  const encoded = new URLSearchParams([["", text]]).toString().slice(1);
  checkLength(encoded.length);
  return encoded;
}

function formDecoded(text: string): string {
  if (/%(?![\da-f]{2})/i.test(text))
    throw new Error(`${quotedExcerpt(text)} has a % without two hexadecimal digits after it`);
  return unescaped(text.replaceAll("+", " "));
}

/** Declares the function URL_EXTRACT_… for one part of a URL. */
const extract = (part: string, description: string, read: (uri: Uri) => Value, type = stringType) =>
  scalar(
    `URL_EXTRACT_${part}`,
    description,
    strict({ url: stringType }, type, (url: string) => read(parseUri(url))),
  );

export const urlFunctions = [
  extract("PROTOCOL", "The protocol, such as `https`, or null.", ({ scheme }) => scheme ?? null),
  extract("HOST", "The host, or null.", ({ host }) => host ?? null),
  extract("PORT", "The port, or null if none is written.", ({ port }) => (port ? Number(port) : null), intType),
  extract("PATH", "The path, with its escapes decoded.", ({ path }) => decodedPart(path)),
  extract("QUERY", "What follows `?`, with its escapes decoded, or null.", ({ query }) => decodedPart(query)),
  extract("FRAGMENT", "What follows `#`, with its escapes decoded, or null.", ({ fragment }) => decodedPart(fragment)),
  scalar(
    "URL_EXTRACT_PARAMETER",
    "The value of the query's first parameter with this name, or null.",
    strict({ url: stringType, name: stringType }, stringType, parameter),
  ),
  scalar(
    "URL_ENCODE_PARAM",
    "Escapes a string as HTML forms do: a space becomes `+`.",
    strict({ string: stringType }, stringType, formEncoded),
  ),
  scalar("URL_DECODE_PARAM", "Reverses URL_ENCODE_PARAM.", strict({ string: stringType }, stringType, formDecoded)),
];
