// The connection of a simulated MQTT client, as the gateway sees it.
import type { Channel } from "@blumfeld/mqtt/gateway/ports.ts";
import type { Process, VirtualClock } from "./virtual-clock.ts";

interface Receiver {
  received(packet: Buffer): void;
  ended(): void;
}

export function simulatedChannel(clock: VirtualClock, process: Process, receiver: Receiver): Channel {
  return {
    remoteAddress: "simulated",
    certificate: null,
    isFull: false,
    sentBytes: 0,
    claimed: Buffer.alloc(0),
    claim(length: number): number {
      const buffer = Buffer.alloc(length);
      (this as { claimed: Buffer }).claimed = buffer;
      this.send(buffer);
      return 0;
    },
    // Delivers the packet a little later and not at once. `claim` calls `send` with a buffer that is still empty, and only then does the gateway write the
    // packet into the buffer.
    send: (packet) => void clock.at(1, process, () => receiver.received(packet)),
    pause() {},
    resume() {},
    end: () => void clock.at(1, process, () => receiver.ended()),
  };
}
