// Tests TcpNetwork: with the tests that every implementation of the Network interface has to pass, and with further ones for deadlines, memory limits and
// speed.
import net from "node:net";
import { frameOf, networkCompliance } from "@blumfeld/testing/support/compliance/network.ts";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { systemClock } from "../process/system-clock.ts";
import { onAccepted } from "./accepted.ts";
import { ownBufferBytesMax, type TcpLimits } from "./tcp-limits.ts";
import { TcpNetwork } from "./tcp-network.ts";

networkCompliance("TCP", () => {
  const network = new TcpNetwork();
  return { network, dispose: async () => network.destroyAll() };
});

describe("TCP network", () => {
  let network: TcpNetwork | null = null;
  const sockets: net.Socket[] = [];
  afterEach(() => {
    network?.destroyAll();
    for (const socket of sockets.splice(0)) socket.destroy();
  });

  async function serve(limits: Partial<TcpLimits>): Promise<{ port: number; closed: string[]; frames: number[] }> {
    network = new TcpNetwork(limits);
    const closed: string[] = [];
    const frames: number[] = [];
    const listener = await network.listen({ host: "127.0.0.1", port: 0 }, () => ({
      frameBytesMax: () => 100 * 1024 * 1024,
      onFrame: (frame) => void frames.push(frame.length),
      onClose: (reason) => void closed.push(reason),
    }));
    return { port: listener.port, closed, frames };
  }

  async function open(port: number): Promise<net.Socket> {
    const socket = net.connect(port, "127.0.0.1");
    sockets.push(socket);
    socket.on("error", () => {});
    await new Promise((resolve) => socket.once("connect", resolve));
    return socket;
  }

  async function until(condition: () => boolean): Promise<void> {
    await expect.poll(condition, { interval: 10 }).toBe(true);
  }

  it("closes a connection that is idle, and one whose frame makes no progress, but none that moves", async () => {
    vi.useFakeTimers({ toFake: ["Date", "setTimeout", "clearTimeout"] });
    const clock = vi.spyOn(systemClock, "monotonicMs").mockImplementation(() => Date.now());
    onTestFinished(() => {
      clock.mockRestore();
      vi.useRealTimers();
    });
    const arrived = async (condition: () => boolean): Promise<void> => {
      do await new Promise(setImmediate);
      while (!condition());
    };
    const { port, closed, frames } = await serve({ connectionIdleMs: 400, frameProgressMs: 150, deadlineTickMs: 20 });
    await open(port);
    const stuck = await open(port);
    stuck.write(Buffer.concat([frameOf(1, 10), frameOf(1, 1000).subarray(0, 500)]));
    const busy = await open(port);
    await arrived(() => frames.length === 1 && network!.connectionCount === 3);
    for (let count = 2; count < 22; count++) {
      busy.write(frameOf(2, 10));
      await arrived(() => frames.length === count);
      vi.advanceTimersByTime(50);
    }
    await arrived(() => closed.length >= 2);
    expect(closed).toEqual([
      expect.stringMatching(/a frame that has begun made no progress within 150 ms/),
      "idle for 400 ms",
    ]);
    vi.advanceTimersByTime(1000);
    await arrived(() => closed.length === 3);
  });

  it.each([
    ["sockets made from handles", (server: net.Server) => server],
    ["Node's own sockets", (server: net.Server) => Object.create(server, { _handle: { value: null } }) as net.Server],
  ])("reads the same address and bytes into the given memory with %s", async (_, viewOf) => {
    const server = net.createServer({ pauseOnConnect: true });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const landing = Buffer.alloc(3);
    const received: string[] = [];
    onAccepted(viewOf(server), (accepted) => {
      expect([accepted.remoteAddress, accepted.isGone()]).toEqual(["127.0.0.1", false]);
      const callback = (length: number): boolean => received.push(landing.toString("latin1", 0, length)) > 0;
      sockets.push(accepted.toSocket({ buffer: () => landing, callback }).resume());
    });
    (await open((server.address() as net.AddressInfo).port)).write("more than three");
    await until(() => received.join("") === "more than three");
    server.close();
  });

  it("forgets a peer that leaves without having sent anything", async () => {
    const { port, closed } = await serve({});
    const closing = await open(port);
    const resetting = await open(port);
    await until(() => network!.connectionCount === 2);
    closing.destroy();
    resetting.resetAndDestroy();
    await until(() => closed.length === 2);
    expect(closed.sort()).toEqual(["ECONNRESET", "peer closed"]);
    expect(network!.connectionCount).toBe(0);
  });

  it.each([2, 500, 30_000])("joins a frame of which the first read has %i bytes", async (firstBytes) => {
    network = new TcpNetwork();
    const frames: Buffer[] = [];
    const listener = await network.listen({ host: "127.0.0.1", port: 0 }, () => ({
      frameBytesMax: () => 1_000_000,
      onFrame: (frame) => void frames.push(Buffer.from(frame)),
      onClose: () => {},
    }));
    const frame = frameOf(7, 200_000);
    const socket = await open(listener.port);
    socket.write(frame.subarray(0, firstBytes));
    await until(() => network!.memory.givenBytes > 0);
    socket.write(frame.subarray(firstBytes));
    await until(() => frames.length === 1);
    expect(frames[0]!.equals(frame.subarray(4))).toBe(true);
  });

  it("moves a large frame only a few times if it arrives in many small pieces", async () => {
    const { port, frames } = await serve({});
    const take = vi.spyOn(network!.memory, "take");
    const frame = frameOf(7, 3_000_000);
    const socket = (await open(port)).setNoDelay(true);
    for (let at = 0; at < frame.length; at += 10_000) {
      socket.write(frame.subarray(at, at + 10_000));
      await new Promise(setImmediate);
    }
    await until(() => frames.length === 1);
    expect(take.mock.calls.length).toBeLessThan(10);
  });

  it("sends to a peer that has sent nothing yet, and then receives from it", async () => {
    network = new TcpNetwork();
    const frames: number[] = [];
    const listener = await network.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
      connection.send([frameOf(1, 10)]);
      return { frameBytesMax: () => 100, onFrame: (frame) => void frames.push(frame.length), onClose: () => {} };
    });
    const socket = await open(listener.port);
    socket.pipe(socket);
    await until(() => frames.length === 1);
    expect(frames).toEqual([10]);
  });

  it("allocates nothing for a size that is only declared", async () => {
    const { frames, port } = await serve({});
    const size = Buffer.alloc(4);
    size.writeInt32BE(100 * 1024 * 1024, 0);
    for (let count = 0; count < 50; count++) (await open(port)).write(Buffer.concat([size, Buffer.alloc(10)]));
    await until(() => network!.memory.givenBytes === 50 * 64 * 1024);
    // This frame is read after everything that the others have sent.
    (await open(port)).write(frameOf(1, 10));
    await until(() => frames.length === 1);
    expect(network!.memory.givenBytes).toBe(50 * 64 * 1024);
  });

  it("holds no receive memory for connections that are silent between frames", async () => {
    const { port, frames } = await serve({});
    for (let count = 0; count < 20; count++)
      (await open(port)).write(Buffer.concat([frameOf(1, 9_000), frameOf(2, 30)]));
    await until(() => frames.length === 40);
    await expect.poll(() => network!.memory.givenBytes).toBe(0);
  });

  it.each([
    ["up to a megabyte if there is much memory", 512 * 1024 * 1024, ownBufferBytesMax],
    ["not beyond what a frame needs if there is little", 512 * 1024, 128 * 1024],
  ])("enlarges the buffer of a busy connection %s", async (_, receiveBytesMax, largestBytes) => {
    const { port, closed, frames } = await serve({ receiveBytesMax });
    const take = vi.spyOn(network!.memory, "take");
    const frameCount = 400;
    (await open(port)).write(Buffer.concat(Array.from({ length: frameCount }, (_, index) => frameOf(index, 50_001))));
    await expect.poll(() => frames.length).toBe(frameCount);
    expect([new Set(frames), closed]).toEqual([new Set([50_001]), []]);
    const largest = Math.max(...take.mock.results.map(({ value }) => (value as Buffer).length));
    expect(largest).toBeLessThanOrEqual(largestBytes);
    expect(largest).toBeGreaterThanOrEqual(largestBytes / 4);
  });

  it("closes the connection that would pass the bound of receive memory", async () => {
    const { port, closed } = await serve({ receiveBytesMax: 4 * 1024 * 1024 });
    const size = Buffer.alloc(4);
    size.writeInt32BE(50 * 1024 * 1024, 0);
    const socket = await open(port);
    socket.write(size);
    socket.write(Buffer.alloc(10 * 1024 * 1024));
    await until(() => closed.length === 1);
    expect(closed[0]).toMatch(/^there is no memory for a frame of 52428804 bytes/);
    await until(() => network!.memory.givenBytes === 0);
  });

  it("closes the connection that does not take its answers, and at the bound of all, the worst", async () => {
    network = new TcpNetwork({ connectionUnsentBytesMax: 20_000_000, unsentBytesMax: 30_000_000 });
    const closed: string[] = [];
    const listener = await network.listen({ host: "127.0.0.1", port: 0 }, (connection) => ({
      frameBytesMax: () => 1000,
      onFrame: (frame) => connection.send([Buffer.alloc(frame.readInt32BE(0))]),
      onClose: (reason) => void closed.push(reason),
    }));
    const ask = async (bytes: number): Promise<void> => {
      const socket = await open(listener.port);
      socket.pause();
      const request = Buffer.alloc(8);
      request.writeInt32BE(4, 0);
      request.writeInt32BE(bytes, 4);
      socket.write(request);
    };
    await ask(21_000_000);
    await until(() => closed.length === 1);
    expect(closed[0]).toBe("the peer has not read 21000000 bytes");
    await ask(14_000_000);
    await ask(19_000_000);
    await until(() => closed.length === 2);
    expect(closed[1]).toMatch(/memory for responses is exhausted/);
  });
});
