// Tests how a broker and a client handle the messages of RFC 4752. A fake security context replaces the Kerberos library. It signs a message by putting a word
// before it. `npm run check -- compat gssapi` tests the real library.
import { describe, expect, test } from "vitest";
import { GssapiServer, type GssContext, GssFailure, type GssStep, gssapiChoice } from "./gssapi.ts";
import { parseKerberosNaming } from "./kerberos-names.ts";

const signature = "signed ";
const noBytes = Buffer.alloc(0);
const naming = parseKerberosNaming(["DEFAULT"], "EXAMPLE.COM") as (principal: string) => string | null;

class FakeContext implements GssContext {
  isClosed = false;
  private readonly steps: GssStep[];

  constructor(...steps: GssStep[]) {
    this.steps = steps;
  }

  async step(): Promise<GssStep> {
    const step = this.steps.shift();
    if (step === undefined) throw new GssFailure("the token is worth nothing");
    return step;
  }

  wrap(message: Buffer): Buffer {
    return Buffer.concat([Buffer.from(signature), message]);
  }

  unwrap(token: Buffer): Buffer {
    if (!token.toString("latin1").startsWith(signature)) throw new GssFailure("the signature is wrong");
    return token.subarray(signature.length);
  }

  close(): void {
    this.isClosed = true;
  }
}

const done = (initiator: string, token = "last"): GssStep => ({ token: Buffer.from(token), isDone: true, initiator });
const signed = (...parts: (string | number[])[]): Buffer =>
  Buffer.concat([Buffer.from(signature), ...parts.map((part) => Buffer.from(part as string))]);
const offer = signed([1, 0, 0, 0]);

/** A server that has authenticated `principal`, has offered its security layers, and waits for the client's choice. */
async function offering(principal = "alice@EXAMPLE.COM"): Promise<{ server: GssapiServer; context: FakeContext }> {
  const context = new FakeContext(done(principal));
  const server = new GssapiServer(context, naming);
  expect(await server.step(Buffer.from("token"))).toEqual({ kind: "continue", bytes: Buffer.from("last") });
  expect(await server.step(noBytes)).toEqual({ kind: "continue", bytes: offer });
  return { server, context };
}

test("several tokens, the offer, the choice: alice", async () => {
  const more = { token: Buffer.from("more"), isDone: false, initiator: "" };
  const context = new FakeContext(more, done("alice/admin@EXAMPLE.COM"));
  const server = new GssapiServer(context, naming);
  const answers = [];
  for (const message of [Buffer.from("one"), Buffer.from("two"), noBytes, signed([1, 0, 0, 0])])
    answers.push(await server.step(message));
  const user = { name: "alice", expiresMs: null, isByToken: false };
  expect(answers).toEqual([
    { kind: "continue", bytes: Buffer.from("more") },
    { kind: "continue", bytes: Buffer.from("last") },
    { kind: "continue", bytes: offer },
    { kind: "authenticated", bytes: noBytes, user },
  ]);
  expect(context.isClosed).toBe(true);
});

test("where the client needs no last token the offer comes at once", async () => {
  const server = new GssapiServer(new FakeContext(done("alice@EXAMPLE.COM", "")), naming);
  expect(await server.step(Buffer.from("token"))).toEqual({ kind: "continue", bytes: offer });
  expect(await server.step(signed([1, 0, 0, 0]))).toMatchObject({ kind: "authenticated" });
});

test.each(["", "alice@EXAMPLE.COM", "alice"])("alice may call herself %j", async (name) => {
  const { server } = await offering();
  expect(await server.step(signed([1, 0, 0, 0], name))).toMatchObject({ kind: "authenticated" });
});

describe("is refused, and the context given back", () => {
  test.each([
    ["a choice of three bytes", signed([1, 0, 0]), "the client's choice of a security layer has only 3 bytes"],
    ["an empty choice", signed(""), "the client's choice of a security layer has only 0 bytes"],
    ["integrity", signed([2, 0, 16, 0]), "the security layer 2"],
    ["confidentiality", signed([4, 0, 16, 0]), "the security layer 4"],
    ["no layer and another", signed([3, 0, 0, 0]), "the security layer 3"],
    ["none of all layers", signed([0, 0, 0, 0]), "the security layer 0"],
    ["a choice without a signature", Buffer.from([1, 0, 0, 0]), "the signature is wrong"],
    ["somebody else's name", signed([1, 0, 0, 0], "bob"), 'requests to act as "bob"'],
    ["the own name in another realm", signed([1, 0, 0, 0], "alice@OTHER.ORG"), "requests to act as"],
    ["the own name with a zero byte", signed([1, 0, 0, 0], "alice\0"), "requests to act as"],
  ])("%s", async (_what, choice, reason) => {
    const { context, server } = await offering();
    expect(await server.step(choice)).toEqual({ kind: "refused", reason: expect.stringContaining(reason) });
    expect(context.isClosed).toBe(true);
    expect(await server.step(signed([1, 0, 0, 0]))).toMatchObject({ kind: "refused" });
  });

  test.each(["alice@OTHER.ORG", "@EXAMPLE.COM", "a/b/c@EXAMPLE.COM"])("%s, whom no rule names", async (principal) => {
    const { context, server } = await offering(principal);
    expect(await server.step(signed([1, 0, 0, 0]))).toMatchObject({ kind: "refused" });
    expect(context.isClosed).toBe(true);
  });

  test("a token that the library refuses", async () => {
    const context = new FakeContext();
    const step = await new GssapiServer(context, naming).step(Buffer.from("token"));
    expect(step).toEqual({ kind: "refused", reason: "the token is worth nothing" });
    expect(context.isClosed).toBe(true);
  });

  test("a choice before the offer", async () => {
    const server = new GssapiServer(new FakeContext(done("alice@EXAMPLE.COM")), naming);
    await server.step(Buffer.from("token"));
    expect(await server.step(signed([1, 0, 0, 0]))).toMatchObject({ kind: "refused" });
  });

  test("a second message while the first is dealt with", async () => {
    const server = new GssapiServer(new FakeContext(done("alice@EXAMPLE.COM"), done("alice@EXAMPLE.COM")), naming);
    const [, second] = await Promise.all([server.step(Buffer.from("one")), server.step(Buffer.from("two"))]);
    expect(second).toEqual({ kind: "refused", reason: "the client sent an unexpected message" });
  });
});

test("a client takes no layer, and leaves where the broker insists on one", () => {
  expect(gssapiChoice(Buffer.from([7, 0, 16, 0]))).toEqual(Buffer.from([1, 0, 0, 0]));
  expect(() => gssapiChoice(Buffer.from([6, 0, 16, 0]))).toThrow(GssFailure);
  expect(() => gssapiChoice(Buffer.from([1]))).toThrow(GssFailure);
});
