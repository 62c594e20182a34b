// Sends a topic's records over a WebSocket. Each message is `{"place":"0:124","records":[…]}`. This `place` means that a later stream can continue with offset
// 124 of partition 0. A browser takes messages from the network also while its page is busy, so a page can say how many records it wants: `?credit=100` at
// first, then `{"credit":50}` for fifty more.
import { HttpError, type TextSocket } from "@blumfeld/service";
import { ChunkWriter } from "../consume/chunk-writer.ts";
import type { PartWriter, TopicStream } from "./topic-stream.ts";

/** How many records one message of the WebSocket may have. */
const recordsMax = 1_000;

const messageParts: PartWriter = {
  before: (writer, count) => writer.ascii(count === 0 ? '{"records":[' : ","),
  after: () => {},
};

/** Counts the records that the client still wants. */
class Credit {
  left: number;
  #wake: (() => void) | null = null;

  /** `end`: aborts when the stream ends, so that nobody waits for the client any more. */
  constructor(first: number, end: AbortSignal) {
    this.left = first;
    end.addEventListener("abort", () => this.#wake?.(), { once: true });
  }

  add(count: number): void {
    this.left += count;
    this.#wake?.();
  }

  /** Resolves when the client wants some records, or when the stream has to end. */
  async some(end: AbortSignal): Promise<void> {
    while (this.left <= 0 && !end.aborted)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
  }
}

/** Sends the stream's records through the WebSocket. `credit`: how many records the client wants at first; null: as many as it can take. */
export async function sendRecords(
  stream: TopicStream,
  socket: TextSocket,
  stop: AbortSignal,
  credit: number | null,
): Promise<void> {
  let complaint: HttpError | null = null;
  const ended = new AbortController();
  const end = (): void => ended.abort();
  const wanted = new Credit(credit ?? Number.POSITIVE_INFINITY, ended.signal);
  for (const signal of [stop, socket.signal]) signal.addEventListener("abort", end, { once: true });
  // The client may have gone while the stream was being opened.
  if (stop.aborted || socket.signal.aborted) end();
  socket.onText((text) => {
    const more = creditIn(text);
    if (more !== null) return wanted.add(more);
    complaint = new HttpError(400, 'The message is not of the form {"credit":N}');
    end();
  });
  const writer = new ChunkWriter();
  await socket.send(`{"place":"${stream.place}","records":[]}`);
  while (!ended.signal.aborted) {
    await wanted.some(ended.signal);
    if (ended.signal.aborted || !(await stream.wait(ended.signal))) break;
    wanted.left -= await stream.write(writer, messageParts, Math.min(recordsMax, wanted.left));
    writer.ascii(`],"place":"${stream.place}"}`);
    await socket.send(writer.take());
  }
  if (complaint !== null) throw complaint;
  if (stop.reason instanceof HttpError) throw stop.reason;
}

function creditIn(text: string): number | null {
  try {
    const { credit } = JSON.parse(text) as { credit?: unknown };
    return typeof credit === "number" && Number.isSafeInteger(credit) && credit > 0 ? credit : null;
  } catch {
    return null;
  }
}
