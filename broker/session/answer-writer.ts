// Writes responses as frames, including those for requests that failed. All sessions of a router share one writer and its buffer.
import { ByteReader, ByteWriter, MalformedMessage, type SentBytes } from "@blumfeld/core/base";
import {
  ApiKey,
  apiVersionsRefusal,
  apiVersionsRefusalVersion,
  ErrorCode,
  encodeResponseFrame,
  encodeResponseWithFiles,
  type RequestOf,
  type ResponseInitOf,
} from "@blumfeld/core/protocol";
import { RequestError } from "../base/request-context.ts";
import { errorResponseOf } from "./error-response.ts";
import type { RequestAccounting } from "./request-accounting.ts";
import type { RequestInWork } from "./request-in-work.ts";

/** The size of the buffers into which the responses of one round of the event loop are written. */
const answerBufferBytes = 16 * 1024;

export class AnswerWriter {
  private readonly accounting: RequestAccounting;
  private writer = new ByteWriter(answerBufferBytes);

  constructor(accounting: RequestAccounting) {
    this.accounting = accounting;
  }

  /**
   * Returns the response as a whole frame. A response that cannot be encoded is a bug in this broker: it is logged, the connection is closed, and the result is
   * null.
   */
  encode(request: RequestInWork, response: ResponseInitOf<ApiKey>): SentBytes[] | null {
    try {
      return encodeResponseWithFiles(request.apiKey, request.apiVersion, request.correlationId, response, this.writer);
    } catch (error) {
      this.writer = new ByteWriter(answerBufferBytes);
      this.accounting.failed(error, request);
      request.connection.close("a response could not be encoded");
      return null;
    }
  }

  errorResponse(error: unknown, message: RequestOf<ApiKey>, request: RequestInWork): ResponseInitOf<ApiKey> | null {
    const isRefusal = error instanceof RequestError;
    if (!isRefusal) this.accounting.failed(error, request);
    const code = isRefusal ? error.errorCode : ErrorCode.UNKNOWN_SERVER_ERROR;
    const response = errorResponseOf(
      request.apiKey,
      message,
      code,
      isRefusal ? error.message : null,
      request.apiVersion,
    );
    if (response === null)
      request.connection.close(`${request.api.name} failed, and its response has no field for the error`);
    return response;
  }

  /**
   * The response to an ApiVersions request in a version that this broker does not support: error 35 (UNSUPPORTED_VERSION) in version 0, which every client can
   * read. It lists the supported versions of ApiVersions, so that the client can ask again. Null if the request's header cannot be read.
   */
  apiVersionsTooNew(correlationId: number, frame: Buffer): Buffer[] | null {
    const reader = new ByteReader(frame, 8);
    try {
      reader.nullableString();
      reader.skipTaggedFields();
    } catch (error) {
      if (error instanceof MalformedMessage) return null;
      throw error;
    }
    return encodeResponseFrame(ApiKey.ApiVersions, apiVersionsRefusalVersion, correlationId, apiVersionsRefusal());
  }
}
