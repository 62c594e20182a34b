import { OutputSink } from "@blumfeld/terminal/records/streams";
import { expect, test } from "vitest";
import { MessageFormat } from "./message-format.ts";

const tricky = "a\u001b]0;title\u0007b\r\u009b2Kc\nd";

test("records at a terminal cannot steer it; a program gets their bytes", () => {
  const shownAt = async (isTerminal: boolean): Promise<string> => {
    let text = "";
    const sink = new OutputSink({ out: (part: string) => (text += part) } as never);
    const message = { value: Buffer.from(tricky), key: null, headers: [{ key: "h", value: Buffer.from("\u001b") }] };
    new MessageFormat("%s %h\\n", "", isTerminal).write(sink, message as never);
    await sink.flush();
    return text;
  };
  return Promise.all([
    expect(shownAt(false)).resolves.toBe(`${tricky} h=\u001b\n`),
    expect(shownAt(true)).resolves.toBe("a\\x1b]0;title\\x07b\\r\\x9b2Kc\nd h=\\x1b\n"),
  ]);
});
