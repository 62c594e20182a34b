// Tests the page of a group: why the group is behind, and moving its offsets. `npm run check -- compat console` runs this test.
import { Consumer, Producer } from "@blumfeld/client";
import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";
import { closed, labFor, patiently, testMsMax } from "./suite.ts";

const hourMs = 3_600_000;

async function move(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Move", exact: true }).click();
  await closed(page);
}

describe("groups in the console", { timeout: testMsMax }, () => {
  // The topic `jobs` has one record for each minute of the last four hours.
  const lab = labFor(
    { broker: { "log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 0 } },
    async ({ admin, producer }) => {
      await admin.createTopic({ name: "jobs", partitions: 3 });
      const startMs = Date.now() - 4 * hourMs;
      await producer.send(
        Array.from({ length: 240 }, (_, at) => ({
          topic: "jobs",
          partition: at % 3,
          key: `job-${at}`,
          value: "x",
          timestamp: startMs + at * 60_000,
        })),
      );
    },
  );

  /** Starts a member of the group, and waits until it has got records. The member commits nothing by itself. */
  async function member(groupId: string): Promise<Consumer> {
    const options = { groupId, clientId: `${groupId}-1`, autoCommit: false, autoOffsetReset: "earliest" } as const;
    const consumer = new Consumer({ bootstrapServers: lab().bootstrapServers, ...options });
    consumer.subscribe(["jobs"]);
    await expect.poll(async () => (await consumer.poll(1000)).length, patiently).toBeGreaterThan(0);
    return consumer;
  }

  const inJobs = (...offsets: number[]) => offsets.map((offset, partition) => ({ topic: "jobs", partition, offset }));
  const committed = async (group: string): Promise<string[]> =>
    (await lab().admin.listGroupOffsets(group))
      .map(({ metadata, offset, partition }) => `${partition}@${offset} ${metadata}`)
      .sort();

  test("check 35: the page names the record at which a consumer stands still and opens it; without members it says that instead", async () => {
    const consumer = await member("stuck");
    await consumer.commit(inJobs(80, 17, 80));
    const { page } = await lab().open("#/group?id=stuck");
    await page.locator(".answer", { hasText: "jobs-1 has stood at offset 17" }).waitFor();
    await page.getByRole("link", { name: "Open it" }).click();
    await page.getByRole("heading", { name: "1 @ 17" }).waitFor();
    await page.locator(".panel .text", { hasText: "job-52" }).waitFor();
    await consumer.close();
    await page.goBack();
    await page.locator(".answer", { hasText: /behind: nobody (is|has been) in the group/ }).waitFor();
  });

  test("check 36: records that retention has deleted unread are named as lost, and do not count as behind", async () => {
    const { admin, producer } = lab();
    await admin.createTopic({ name: "brief", partitions: 1, configs: { "retention.ms": String(hourMs) } });
    await admin.alterGroupOffsets("late", [{ topic: "brief", partition: 0, offset: 2 }]);
    await producer.send(
      Array.from({ length: 10 }, () => ({ topic: "brief", value: "old", timestamp: Date.now() - 2 * hourMs })),
    );
    const first = async (): Promise<number> =>
      (await admin.findOffsets([{ topic: "brief", partition: 0, spec: "earliest" }]))[0]!.offset;
    await expect.poll(first, patiently).toBe(10);
    await producer.send(Array.from({ length: 3 }, () => ({ topic: "brief", value: "new" })));
    const { page } = await lab().open("#/group?id=late");
    await page.getByText("8 records were deleted before the group read them").waitFor();
    await expect.poll(() => page.locator("tbody td:nth-child(5)").allInnerTexts(), patiently).toEqual(["3"]);
  });

  test("check 37: while a member runs, the sheet names it and waits, and goes on by itself when it has left", async () => {
    const consumer = await member("running");
    await consumer.commit(inJobs(80, 80, 80));
    const { page } = await lab().open("#/group?id=running");
    await page.getByRole("button", { name: "Move offsets…" }).click();
    await page.getByRole("combobox", { name: "To" }).selectOption({ label: "the beginning" });
    await page.getByText("--to earliest").waitFor();
    await page.getByText(/A member runs: running-1 on /).waitFor();
    await page.getByRole("button", { name: "Move when they have left" }).click();
    await page.getByText(/Waiting for 1 member/).waitFor();
    await consumer.close();
    await closed(page);
    expect((await lab().admin.listGroupOffsets("running")).map(({ offset }) => offset)).toEqual([0, 0, 0]);
  });

  test("check 38: after a move two hours back, a consumer reads again what the preview said, beginning with the record that it showed", async () => {
    await lab().admin.alterGroupOffsets("again", inJobs(80, 80, 80));
    const { page } = await lab().open("#/group?id=again");
    await page.getByRole("button", { name: "Move offsets…" }).click();
    const [firstKey] = /job-\d+/.exec(await page.getByText("First to be read").innerText())!;
    const previewed = (await page.locator("dialog tbody td:nth-child(4)").allInnerTexts()).map(Number);
    await move(page);
    await using consumer = new Consumer({
      bootstrapServers: lab().bootstrapServers,
      groupId: "again",
      autoCommit: false,
    });
    await consumer.assignTopics(["jobs"]);
    const read = [];
    for await (const batch of consumer.batches({ until: "end" })) read.push(...batch);
    read.sort((one, other) => one.timestamp - other.timestamp);
    const partitions = read.map(({ partition }) => partition);
    expect([0, 1, 2].map((partition) => partitions.filter((one) => one === partition).length)).toEqual(previewed);
    expect(String(read[0]!.key)).toBe(firstKey);
    expect(Math.abs(Date.now() - 2 * hourMs - read[0]!.timestamp)).toBeLessThan(testMsMax);
  });

  test("the preview shows the oldest record to be read, also if that is not in the first partition", async () => {
    await lab().admin.alterGroupOffsets("oldest", inJobs(70, 70, 10));
    const { page } = await lab().open("#/group?id=oldest");
    await page.getByRole("button", { name: "Move offsets…" }).click();
    await page.getByRole("combobox", { name: "To", exact: true }).selectOption("shift");
    await page.getByRole("textbox", { name: /^Shift/ }).fill("-1");
    await page.getByText(/First to be read.*job-29 /).waitFor();
  });

  test("an outdated preview is replaced, and an edit replaces the replacement", async () => {
    await lab().admin.alterGroupOffsets("edited", inJobs(70, 70, 70));
    const { faults, page } = await lab().open("#/group?id=edited");
    await page.getByRole("button", { name: "Move offsets…" }).click();
    const to = page.getByRole("combobox", { name: "To", exact: true });
    await to.selectOption("end");
    await page.getByText("30 offsets will be skipped").waitFor();
    await lab().admin.alterGroupOffsets("edited", inJobs(10, 10, 10));
    await page.getByRole("button", { name: "Move", exact: true }).click();
    await page.getByText("210 offsets will be skipped").waitFor();
    await to.selectOption("shift");
    await page.getByRole("combobox", { name: "Partition" }).selectOption("jobs-1");
    await page.getByRole("textbox", { name: /^Shift/ }).fill("-3");
    await page.getByText("3 offsets will be read again").waitFor();
    await move(page);
    expect(await committed("edited")).toEqual(["0@10 ", "1@7 ", "2@10 "]);
    // The browser reports each refused request as an error.
    expect(faults.splice(0)).toEqual([expect.stringContaining("409")]);
  });

  test("a response that fails or is cut off is reported in the sheet", async () => {
    await lab().admin.alterGroupOffsets("broken", inJobs(70, 70, 70));
    const { page } = await lab().open("#/group?id=broken");
    await page.getByRole("button", { name: "Move offsets…" }).click();
    const error = { code: "INTERNAL", message: "it broke", nextStep: null };
    for (const [line, text] of [
      [{ kind: "failed", error }, "It broke"],
      [{ kind: "countdown", leftMs: 1 }, "The response was cut off"],
    ] as const) {
      await page.route("**/api/apply*", (route) => route.fulfill({ body: `${JSON.stringify(line)}\n` }));
      await page.getByRole("button", { name: "Move", exact: true }).click();
      await page.getByText(text).waitFor();
      await page.getByRole("button", { name: "Try again" }).click();
    }
  });

  test("an open transaction is aborted on the group's page and in the list of transactions", async () => {
    const { admin, bootstrapServers } = lab();
    await admin.createTopic({ name: "held", partitions: 1 });
    await admin.alterGroupOffsets("held", [{ topic: "held", partition: 0, offset: 0 }]);
    for (const [transactionalId, hash, name] of [
      ["first", "#/group?id=held", "Abort the transaction…"],
      ["second", "#/cluster/transactions", "Abort…"],
    ] as const) {
      await using producer = new Producer({ bootstrapServers, transactionalId, transactionTimeoutMs: testMsMax });
      await producer.initTransactions();
      const transaction = producer.beginTransaction();
      await transaction.send([{ topic: "held", value: "x" }]);
      const { page } = await lab().open(hash);
      await page.getByRole("button", { name }).click();
      await page.getByRole("button", { name: /^Abort \(/ }).click();
      await closed(page);
      await expect(transaction.commit()).rejects.toThrow();
    }
  });

  test("check 39: Undo on the page and `blum group reset --undo` both restore the offsets and their metadata", async () => {
    await lab().admin.alterGroupOffsets(
      "undone",
      inJobs(70, 75, 80).map((place) => ({ ...place, metadata: `note ${place.partition}` })),
    );
    const before = await committed("undone");
    expect(before[0]).toBe("0@70 note 0");
    const { page } = await lab().open("#/group?id=undone");
    const moveBack = async (): Promise<void> => {
      await page.getByRole("button", { name: "Move offsets…" }).click();
      await move(page);
      expect(await committed("undone")).not.toEqual(before);
    };
    await moveBack();
    await page.getByRole("button", { name: "Undo…" }).click();
    await page.getByRole("button", { name: "Undo", exact: true }).click();
    await closed(page);
    expect(await committed("undone")).toEqual(before);
    await moveBack();
    await lab().shell("blum group reset undone --undo --yes");
    expect(await committed("undone")).toEqual(before);
  });
});
