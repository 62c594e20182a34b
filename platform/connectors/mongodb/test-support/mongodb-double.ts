// A stand-in for the primary of a replica set, on loopback. The real driver talks to it. It has the commands that the
// tasks send: ordered writes by `_id`, copies of collections, and change streams. testing/suites/delivery has the same
// situations with a real server.
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { BSON, type Document, Long, Timestamp } from "mongodb";

/** What happens to a command: the connection is closed before or after it runs, or this reply replaces its own. */
export type Fault = "request lost" | "response lost" | Document;

interface Cursor {
  /** Returns the members of the next reply's `cursor`; null while a change stream has nothing new. */
  next(batchSize: number): Document | null;
}

const opCodes = { reply: 1, query: 2004, message: 2013 };
const headerBytes = 16;
const validationFailed = 121;
const duplicateKey = 11_000;

/** Like a real resume token, it has a type byte and the cluster time. Here the time counts the events. */
const tokenAfter = (eventCount: number): string =>
  `82${eventCount.toString(16).toUpperCase().padStart(8, "0")}00000001`;
const eventCountOf = (token: string): number => Number.parseInt(token.slice(2, 10), 16);

export class MongodbDouble implements AsyncDisposable {
  /** The commands that were received, except the driver's own. */
  readonly commands: Document[] = [];
  /** Decides about each command. */
  faultOf: (command: Document) => Fault | null = () => null;
  /** These replace members of the reply to `hello`. */
  hello: Document = {};
  /** While this is set, each new connection is closed at once. */
  isDown = false;
  readonly #collections = new Map<string, Map<unknown, Document>>();
  readonly #events: Document[] = [];
  readonly #cursors = new Map<number, Cursor>();
  readonly #sockets = new Set<Socket>();
  readonly #listener = createServer({ noDelay: true }, (socket) => this.#serve(socket));
  /** Calls of `getMore` that wait for the next event. */
  #waiting: (() => void)[] = [];

  static async start(): Promise<MongodbDouble> {
    const double = new MongodbDouble();
    await once(double.#listener.listen(0, "127.0.0.1"), "listening");
    return double;
  }

  get uri(): string {
    return `mongodb://127.0.0.1:${(this.#listener.address() as AddressInfo).port}/?directConnection=true`;
  }

  /** `namespace`: as `database.collection`. */
  documents(namespace: string): Document[] {
    return [...this.#collection(namespace).values()];
  }

  /** Inserts or replaces a document, or deletes it if `fields` is null. */
  write(namespace: string, _id: unknown, fields: Document | null): void {
    const collection = this.#collection(namespace);
    const operationType = fields === null ? "delete" : collection.has(_id) ? "replace" : "insert";
    if (fields === null) collection.delete(_id);
    else collection.set(_id, { _id, ...fields });
    this.addEvent(namespace, { operationType, documentKey: { _id }, fullDocument: collection.get(_id) });
  }

  addEvent(namespace: string, event: Document): void {
    const [db, coll] = namespace.split(".");
    const count = this.#events.length + 1;
    const clusterTime = new Timestamp({ t: count, i: 1 });
    this.#events.push({ _id: { _data: tokenAfter(count) }, clusterTime, ns: { db, coll }, ...event });
    for (const wake of this.#waiting.splice(0)) wake();
  }

  /** Gives `fault` to the command that is number `count` among the next ones for which `matches` is true. */
  failOnce(matches: (command: Document) => boolean, fault: Fault, count = 1): void {
    let matchCount = 0;
    this.faultOf = (command) => {
      if (!matches(command)) return null;
      matchCount++;
      return matchCount === count ? fault : null;
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#listener.close(resolve));
  }

  #collection(namespace: string): Map<unknown, Document> {
    const collection = this.#collections.get(namespace) ?? new Map<unknown, Document>();
    this.#collections.set(namespace, collection);
    return collection;
  }

  #serve(socket: Socket): void {
    let unread: Buffer = Buffer.alloc(0);
    this.#sockets.add(socket);
    if (this.isDown) socket.destroy();
    // The driver resets connections when it closes.
    socket.on("error", () => {});
    // The driver has one request at a time on each connection.
    socket.on("data", async (bytes: Buffer) => {
      unread = Buffer.concat([unread, bytes]);
      if (unread.length < headerBytes || unread.length < unread.readInt32LE(0)) return;
      const request = unread;
      unread = Buffer.alloc(0);
      const reply = await this.#replyTo(commandIn(request));
      if (reply === null) socket.destroy();
      else socket.write(framed(request, reply));
    });
  }

  async #replyTo(command: Document): Promise<Document | null> {
    if (command.hello ?? command.ismaster) {
      const limits = { minWireVersion: 0, maxWireVersion: 25, logicalSessionTimeoutMinutes: 30 };
      return { ok: 1, ismaster: true, isWritablePrimary: true, setName: "rs0", ...limits, ...this.hello };
    }
    if (command.endSessions !== undefined) return { ok: 1 };
    this.commands.push(command);
    const fault = this.faultOf(command);
    if (fault === "request lost") return null;
    if (typeof fault === "object" && fault !== null) return fault;
    const reply = { ok: 1, ...(await this.#run(command)) };
    return fault === "response lost" ? null : reply;
  }

  async #run(command: Document): Promise<Document> {
    const namespaces = [...this.#collections.keys()].map((namespace) => namespace.split(/\.(.*)/));
    if (command.ping) return { operationTime: new Timestamp({ t: this.#events.length, i: 1 }) };
    if (command.count) return { n: this.documents(`${command.$db}.${command.count}`).length };
    if (command.listDatabases)
      return { databases: [...new Set(namespaces.map(([db]) => db))].map((name) => ({ name })) };
    if (command.listCollections) {
      const firstBatch = namespaces.filter(([db]) => db === command.$db).map(([, name]) => ({ name }));
      return { cursor: { id: Long.ZERO, ns: `${command.$db}.$cmd.listCollections`, firstBatch } };
    }
    if (command.find) {
      const ns = `${command.$db}.${command.find}`;
      const firstBatch = this.documents(ns).filter(({ _id }) => _id === command.filter._id.$eq);
      return { cursor: { id: Long.ZERO, ns, firstBatch } };
    }
    if (command.aggregate) return { cursor: this.#openCursor(command) };
    if (command.getMore) return { cursor: await this.#nextBatch(command) };
    return command.killCursors ? {} : this.#writeInOrder(command);
  }

  #openCursor({ $db, aggregate, pipeline }: Document): Document {
    const id = Long.fromNumber(this.#cursors.size + 1);
    const stream: Document | undefined = pipeline[0]?.$changeStream;
    if (stream === undefined) {
      const unread = this.documents(`${$db}.${aggregate}`);
      const next = (size: number) => ({ nextBatch: unread.splice(0, size), id: unread.length === 0 ? Long.ZERO : id });
      this.#cursors.set(id.toNumber(), { next });
      return { id, firstBatch: [] };
    }
    let position = stream.startAfter === undefined ? this.#events.length : eventCountOf(stream.startAfter._data);
    const next = (size: number): Document | null => {
      const nextBatch = this.#events.slice(position, position + size);
      position += nextBatch.length;
      return nextBatch.length === 0 ? null : { id, nextBatch, postBatchResumeToken: { _data: tokenAfter(position) } };
    };
    this.#cursors.set(id.toNumber(), { next });
    return { id, firstBatch: [], postBatchResumeToken: { _data: tokenAfter(position) } };
  }

  async #nextBatch({ batchSize, getMore }: Document): Promise<Document> {
    for (;;) {
      const batch = this.#cursors.get(Number(getMore))!.next(batchSize);
      if (batch !== null) return batch;
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
  }

  /** An ordered write ends at its first error. The collection's validator refuses a document with `isInvalid`. */
  #writeInOrder(command: Document): Document {
    const namespace = `${command.$db}.${command.insert ?? command.update ?? command.delete}`;
    const statements: Document[] = command.documents ?? command.updates ?? command.deletes;
    for (const [index, statement] of statements.entries()) {
      const fields: Document | null = command.insert ? statement : (statement.u ?? null);
      const id: unknown = command.insert ? statement._id : statement.q._id.$eq;
      if (fields?.isInvalid)
        return { writeErrors: [{ index, code: validationFailed, errmsg: "Document failed validation" }] };
      if (command.insert && this.#collection(namespace).has(id))
        return { writeErrors: [{ index, code: duplicateKey, errmsg: "E11000 duplicate key error" }] };
      this.write(namespace, id, fields);
    }
    return {};
  }
}

/** The first request of a connection is an OP_QUERY, and all later ones are an OP_MSG with one document. */
function commandIn(request: Buffer): Document {
  const isQuery = request.readInt32LE(12) === opCodes.query;
  // After the flags, a query has a collection's name and two numbers, and a message has the kind of its section.
  const start = isQuery ? request.indexOf(0, headerBytes + 4) + 9 : headerBytes + 5;
  return BSON.deserialize(request.subarray(start));
}

function framed(request: Buffer, reply: Document): Buffer {
  const isQuery = request.readInt32LE(12) === opCodes.query;
  const head = Buffer.alloc(headerBytes + (isQuery ? 20 : 5));
  const body = BSON.serialize(reply);
  head.writeInt32LE(head.length + body.length, 0);
  head.writeInt32LE(request.readInt32LE(4), 8);
  head.writeInt32LE(isQuery ? opCodes.reply : opCodes.message, 12);
  // An OP_REPLY ends its head with the number of documents.
  if (isQuery) head.writeInt32LE(1, head.length - 4);
  return Buffer.concat([head, body]);
}
