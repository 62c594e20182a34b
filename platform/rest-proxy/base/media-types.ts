// The media types of the v2 API. A type says in which format the data inside the JSON is: `application/vnd.kafka.avro.v2+json`.
import type { IncomingHttpHeaders } from "@blumfeld/host/http";
import { HttpError } from "@blumfeld/service";
import { refusal, restCodes } from "./errors.ts";

export const dataFormats = ["binary", "json", "avro", "jsonschema", "protobuf"] as const;
export type DataFormat = (typeof dataFormats)[number];

export const v2Type = "application/vnd.kafka.v2+json";
export const typeOfFormat = (format: DataFormat): string => `application/vnd.kafka.${format}.v2+json`;

/** Media types that name no data format. The format is then binary. */
const plainTypes: ReadonlySet<string> = new Set([
  v2Type,
  "application/vnd.kafka+json",
  "application/json",
  "application/octet-stream",
  "application/*",
  "*/*",
]);

/** Returns the data format that a media type names. Returns null if the v2 API has no such type. */
function formatOf(type: string): DataFormat | null {
  const named = /^application\/vnd\.kafka\.([a-z]+)(?:\.v2)?\+json$/.exec(type)?.[1];
  if (plainTypes.has(type) || named === "v2") return "binary";
  return dataFormats.find((format) => format === named) ?? null;
}

const nameIn = (part: string): string => part.split(";", 1)[0]!.trim().toLowerCase();

/**
 * The format of a request's data, by its Content-Type. Throws an HttpError with the status 415 if the v2 API has no such type. A body without a type counts as
 * binary, but it is refused if the browser says that it comes from a web page (`origin`): a page of another site can send such a body without the browser
 * asking this proxy first.
 */
export function formatOfContent(headers: Pick<IncomingHttpHeaders, "content-type" | "origin">): DataFormat {
  const type = headers["content-type"] ?? (headers.origin === undefined ? "application/octet-stream" : "none");
  const format = formatOf(nameIn(type));
  if (format === null)
    throw new HttpError(
      415,
      `HTTP 415 Unsupported Media Type: send ${v2Type}, or application/vnd.kafka.FORMAT.v2+json with ${dataFormats.join(", ")}`,
    );
  return format;
}

/** Throws an HttpError with the status 406 if the client accepts no type of the v2 API. */
export function checkAccept(accept: string | undefined): void {
  if (accept === undefined || accept.trim() === "") return;
  if (accept.split(",").every((part) => formatOf(nameIn(part)) === null))
    throw new HttpError(406, `HTTP 406 Not Acceptable: the response has the type ${v2Type}`);
}

/** Throws an HttpError unless the client accepts records in this format. Media types that name no format, such as `application/json`, stand for binary. */
export function checkRecordsAccept(accept: string | undefined, format: DataFormat): void {
  checkAccept(accept);
  const formats = (accept ?? "*/*").split(",").map((part) => formatOf(nameIn(part)));
  if (!formats.includes(format))
    throw refusal(
      restCodes.formatMismatch,
      `The consumer instance has the format ${format}: accept ${typeOfFormat(format)}, or create one with the format that you want`,
    );
}
