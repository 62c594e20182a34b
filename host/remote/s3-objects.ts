// Writes objects to a bucket, whole or in parts, lists them, and reads them from any position. Used by connectors. An object that is written in parts appears
// when its upload is completed, and not before.
import { S3Connection, type S3Place } from "./s3-connection.ts";
import { download } from "./s3-download.ts";

export interface S3Listed {
  readonly key: string;
  readonly bytes: number;
}

/** The id that the server gave to a multipart upload. */
export type UploadId = string;

/** Headers for new objects, with the names of S3's API, such as `ServerSideEncryption`. */
export type ObjectHeaders = Readonly<Record<string, string>>;

const foreignAnswer = (): Error => new Error("the response is not that of an S3 server; a proxy may have sent it");

export class S3Objects {
  readonly place: string;
  private readonly connection: S3Connection;

  constructor(at: S3Place) {
    this.connection = new S3Connection(at);
    this.place = this.connection.place;
  }

  /** Writes an object with one request. */
  put(key: string, bytes: Uint8Array, headers: ObjectHeaders = {}): Promise<void> {
    return this.connection.run("write", key, async ({ client, library, stop }) => {
      const input = { ...headers, ...this.connection.named(key), Body: bytes };
      const { ETag } = await this.connection.upload(
        () => [bytes],
        (checksum) =>
          client.send(new library.PutObjectCommand({ ...input, ...checksum }), { abortSignal: stop.signal }),
      );
      if (ETag === undefined) await this.expectStored(key, bytes.length);
    });
  }

  /** Throws unless the bucket lists the object with this size. Confirms a response that a proxy may have sent. */
  private async expectStored(key: string, bytes: number): Promise<void> {
    const [found] = await this.list(key, null);
    if (found?.key !== key || found.bytes !== bytes) throw foreignAnswer();
  }

  startUpload(key: string, headers: ObjectHeaders = {}): Promise<UploadId> {
    return this.connection.run("write", key, async ({ client, library, stop }) => {
      const command = new library.CreateMultipartUploadCommand({ ...headers, ...this.connection.named(key) });
      const { UploadId } = await client.send(command, { abortSignal: stop.signal });
      if (UploadId === undefined) throw foreignAnswer();
      return UploadId;
    });
  }

  /** Sends the part with this number, from 1 on. Returns its tag, which `complete` needs. All parts but the last have at least 5 MiB. */
  putPart(key: string, upload: UploadId, part: number, bytes: Uint8Array): Promise<string> {
    return this.connection.run("write", key, async ({ client, library, stop }) => {
      const target = { ...this.connection.named(key), UploadId: upload, PartNumber: part, Body: bytes };
      const { ETag } = await this.connection.upload(
        () => [bytes],
        (checksum) =>
          client.send(new library.UploadPartCommand({ ...target, ...checksum }), { abortSignal: stop.signal }),
      );
      if (ETag === undefined) throw foreignAnswer();
      return ETag;
    });
  }

  /** Completes an upload: the server makes the object from its parts. `tags` are what `putPart` returned for the parts, in order, and `bytes` is their size. */
  complete(key: string, upload: UploadId, tags: readonly string[], bytes: number): Promise<void> {
    return this.connection.run("complete", key, async ({ client, library, stop }) => {
      const Parts = tags.map((ETag, index) => ({ ETag, PartNumber: index + 1 }));
      const target = { ...this.connection.named(key), UploadId: upload, MultipartUpload: { Parts } };
      const command = new library.CompleteMultipartUploadCommand(target);
      const { ETag } = await client.send(command, { abortSignal: stop.signal });
      if (ETag === undefined) await this.expectStored(key, bytes);
    });
  }

  /** Gives an object these tags instead of those that it has. */
  tag(key: string, tags: Readonly<Record<string, string>>): Promise<void> {
    return this.connection.run("tag", key, async ({ client, library, stop }) => {
      const TagSet = Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
      const command = new library.PutObjectTaggingCommand({ ...this.connection.named(key), Tagging: { TagSet } });
      await client.send(command, { abortSignal: stop.signal });
    });
  }

  /** Frees the parts of an upload that will not be completed. */
  abort(key: string, upload: UploadId): Promise<void> {
    return this.connection.run("abort the upload of", key, async ({ client, library, stop }) => {
      const target = { ...this.connection.named(key), UploadId: upload };
      await client.send(new library.AbortMultipartUploadCommand(target), { abortSignal: stop.signal });
    });
  }

  /** The first objects, at most 1000, whose keys begin with `prefix` and come after `after`. Empty only at the end. */
  list(prefix: string, after: string | null): Promise<readonly S3Listed[]> {
    return this.connection.list(prefix, after).then((page) => page.map(({ bytes, key }) => ({ key, bytes })));
  }

  /** The bytes of an object from a position on, up to `end`. A caller that stops reading early must end the iteration, because that closes the connection. */
  read(key: string, position = 0, end?: number): AsyncGenerator<Buffer, void, undefined> {
    return download(this.connection, {
      key,
      position,
      end,
      check: async ({ ContentLength, ContentType, ETag }) => {
        if (ETag === undefined && ContentLength !== undefined && end === undefined)
          await this.expectStored(key, position + ContentLength);
        else if (ETag === undefined && ContentType?.includes("html") === true) throw foreignAnswer();
      },
    });
  }

  remove(key: string): Promise<void> {
    return this.connection.run("remove", key, async ({ client, library, stop }) => {
      await client.send(new library.DeleteObjectCommand(this.connection.named(key)), { abortSignal: stop.signal });
    });
  }

  close(): void {
    this.connection.close();
  }
}
