// Tests downloads of records with a real broker.
import { Admin, KafkaError } from "@blumfeld/client";
import { startConsoleFixture } from "@blumfeld/testing/support/console/console-fixture.ts";
import { afterEach, expect, test, vi } from "vitest";
import type { DownloadRequest } from "../../contract/index.ts";

const { admin, page, producer, web } = await startConsoleFixture();

test("a file holds every record, and no formula", async () => {
  await admin.createTopic({ name: "sheet", partitions: 1 });
  await producer.send([{ topic: "sheet", key: "=1+1", value: "-5", timestamp: 1_700_000_000_000 }]);
  const fileOf = async (format: "csv" | "jsonl"): Promise<string> => {
    const { path } = await page.post("api/downloads", { topics: ["sheet"], format });
    return (await fetch(`${web.url}/${path}`)).text();
  };
  expect((await fileOf("csv")).split("\r\n")[1]).toBe("sheet,0,0,2023-11-14T22:13:20.000Z,'=1+1,-5,");
  expect(JSON.parse(await fileOf("jsonl"))).toMatchObject({ key: "=1+1", value: "-5", headers: [] });
});

test("JSON Lines of a list that shows the newest first have the same records, the oldest first", async () => {
  await admin.createTopic({ name: "turns", partitions: 12 });
  const startMs = Date.now() - 300_000;
  await producer.send(
    Array.from({ length: 300 }, (_, at) => ({
      topic: "turns",
      partition: at % 12,
      value: String(at),
      timestamp: startMs + at * 1_000,
    })),
  );
  const rows = await page.allRecords({ topics: ["turns"], limit: 500 });
  const span = { topics: ["turns"], back: true, from: { timeMs: rows[250]!.timeMs }, untilMs: rows[100]!.timeMs };
  for (const filter of [undefined, { text: "7" }]) {
    const { path } = await page.post("api/downloads", { ...span, filter, format: "jsonl" });
    const lines = (await (await fetch(`${web.url}/${path}`)).text()).trim().split("\n");
    const written = lines.map((line) => JSON.parse(line) as { partition: number; value: string });
    const wanted = rows.slice(100, 251).filter(({ value }) => value!.text.includes(filter?.text ?? ""));
    // A search reads one partition after the other, so only the order within each partition is compared.
    expect(written.sort((one, other) => one.partition - other.partition).map(({ value }) => value)).toEqual(
      wanted.sort((one, other) => one.partition - other.partition).map(({ value }) => value!.text),
    );
  }
});

afterEach(() => {
  vi.restoreAllMocks();
});

const { findOffsets, readLogs } = Admin.prototype;
const away = new KafkaError({ code: "BROKER_NOT_AVAILABLE", message: "its leader is away", retriable: true });

/** The file's text. Rejects where a browser would report a failed download. */
async function download(request: DownloadRequest): Promise<string> {
  const { path } = await page.post("api/downloads", request);
  const response = await fetch(`${web.url}/${path}`);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text;
}

test.each([
  ["unreadable", away],
  [
    "damaged",
    Object.assign(new KafkaError({ code: "CORRUPT_MESSAGE", message: "damaged", retriable: false }), {
      place: { offset: 0, nextOffset: 1 },
    }),
  ],
])("a download fails if a partition turns out to be %s", async (topic, error) => {
  await admin.createTopic({ name: topic, partitions: 2 });
  await producer.send([0, 1].map((partition) => ({ topic, partition, value: "x" })));
  vi.spyOn(Admin.prototype, "readLogs").mockImplementation(async function (this: Admin, requests, options) {
    const parts = await readLogs.call(this, requests, options);
    return parts.map((part, at) =>
      requests[at]!.partition === 1 && requests[at]!.offset === 0 ? { ...part, batches: [], error } : part,
    );
  });
  for (const filter of [undefined, { text: "x" }]) {
    await expect(download({ topics: [topic], filter, format: "jsonl" })).rejects.toThrow(
      `would lack records of ${topic}-1`,
    );
    // The first line of a CSV file is sent at once, so the service can only close the connection.
    await expect(download({ topics: [topic], filter, back: true, format: "csv" })).rejects.toThrow();
  }
});

test("a partition in which the time to begin or to end cannot be looked up is named", async () => {
  await admin.createTopic({ name: "timed", partitions: 1 });
  await producer.send([{ topic: "timed", value: "x" }]);
  vi.spyOn(Admin.prototype, "findOffsets").mockImplementation(async function (this: Admin, requests, options) {
    const found = await findOffsets.call(this, requests, options);
    return found.map((one, at) => (typeof requests[at]!.spec === "object" ? { ...one, error: away } : one));
  });
  for (const span of [{ from: { timeMs: 1 } }, { untilMs: 1 }]) {
    expect(await page.post("api/downloads", { topics: ["timed"], ...span, format: "jsonl" })).toMatchObject({
      message: "the file would lack records of timed-0: its leader is away",
    });
    const { end, lines } = await page.records({ topics: ["timed"], ...span });
    expect([end.isComplete, lines.some(({ kind }) => kind === "failure")]).toEqual([false, true]);
  }
});

test("records that are written during a download do not end it early", async () => {
  const topic = "growing";
  await admin.createTopic({ name: topic, partitions: 2 });
  const nowMs = Date.now();
  await producer.send([{ topic, partition: 1, value: "wanted", timestamp: nowMs }]);
  // These records come after the download has begun. Their times put them first, and they fill more than one page.
  const later = Array.from({ length: 2_000 }, () => ({ topic, partition: 0, value: "", timestamp: nowMs - 1_000 }));
  vi.spyOn(Admin.prototype, "readLogs").mockImplementation(async function (this: Admin, requests, options) {
    if (later.length > 0) await producer.send(later.splice(0));
    return readLogs.call(this, requests, options);
  });
  expect(await download({ topics: [topic], format: "jsonl" })).toContain("wanted");
});
