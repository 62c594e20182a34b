// Types at the prompt of `blum sql`, and reads the screen. The session is a stand-in.
import { chmodSync, linkSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { SqlError } from "@blumfeld/sql/syntax";
import { processIo } from "@blumfeld/terminal/io";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { TestScreen } from "../test-support/test-screen.ts";
import { openLocalSession } from "./local-session.ts";
import { type ShellSession, type ShownPage, shownColumn } from "./shell-session.ts";
import { openShell, type ShellOptions } from "./sql-shell.ts";

const patiently = { timeout: 60_000, interval: 5 };
const answers: Readonly<Record<string, readonly string[]>> = {
  "SHOW TABLES": ["orders", "page-views"],
  "SHOW FUNCTIONS": ["UPPER", "+"],
  "DESCRIBE `orders`": ["customer", "value", "cut\r"],
};
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "blumfeld-shell-"));
  // With TERM=dumb, `readline` has no keys for editing.
  vi.stubEnv("TERM", "xterm");
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(home, { recursive: true, force: true });
});

function pageOf(values: readonly string[], rest: Partial<ShownPage> = {}): ShownPage {
  const rows = values.map((value) => ({ kind: "+I" as const, cells: [value] }));
  const columns = [shownColumn("name", "VARCHAR")];
  return { columns, isQuery: false, hasChanges: false, hasContent: values.length > 0, jobId: null, rows, ...rest };
}

/** A session that notes its statements. It refuses those with `wrong`, and those with `endless` are queries that never end. */
function sessionOf(statements: string[]): ShellSession {
  return {
    async *run(statement) {
      if (statement in answers) return yield pageOf(answers[statement]!);
      statements.push(statement);
      const column = statement.indexOf("wrong") + 1;
      if (column > 0)
        throw new SqlError("parse", "No \u001b[2J.", { line: 1, column, endLine: 1, endColumn: column + 4 });
      if (!statement.includes("endless")) return yield pageOf([]);
      yield pageOf(["first"], { isQuery: true });
      await new Promise(() => {});
    },
    finish: () => Promise.resolve(),
    takeDropped: () => [],
    writingJobCount: () => 0,
    close: () => Promise.resolve(),
  };
}

function open({ session, ...more }: Pick<ShellOptions, "pasteGap"> & { readonly session?: ShellSession } = {}) {
  const keyboard = new PassThrough();
  const screen = new TestScreen();
  const statements: string[] = [];
  const show = (text: string) => screen.show(text);
  const io = { ...processIo, out: show, error: show, isTerminal: true, environment: { HOME: home } };
  const options = { keyboard, screen, json: false, now: () => 0, screenSize: () => screen, ...more };
  const ended = openShell(io, session ?? sessionOf(statements), options);
  /** Sends the keys in one chunk, and waits until the screen ends with the text. */
  const type = async (keys: string, end: string): Promise<void> => {
    keyboard.write(keys);
    await expect.poll(() => screen.text.slice(-end.length), patiently).toBe(end);
  };
  /** Sends the keys and then Ctrl+D, and waits until the shell has ended. */
  const quit = (keys = ""): Promise<void> => {
    keyboard.write(`${keys}\u0004`);
    return ended;
  };
  return { ended, keyboard, quit, screen, statements, type };
}

const up = "\u001b[A";
const left = "\u001b[D";
const ctrlC = "\u0003";
const ctrlU = "\u0015";
const ok = "OK · 0.00 s\n";

/** Windows has no modes. There the ACL of the user's folder protects the file. */
const privateMode = process.platform === "win32" ? 0o666 : 0o600;

test("A pasted script with CRLF is shown with each result after its statement", async () => {
  const { quit, screen, statements, type } = open();
  await type("SELECT 'a;\r", "->");
  await quit("\nb'\r\nFROM t; SET;\r\n-- only a comment\r\nRESET;\r\n");
  expect(statements).toEqual(["SELECT 'a;\nb'\nFROM t", "SET", "RESET"]);
  expect(screen.text).toContain(
    `sql> SELECT 'a;\n  -> b'\n  -> FROM t; SET;\n${ok}${ok}sql> -- only a comment\nsql> RESET;\n${ok}sql>\n`,
  );
});

test("A pasted script stops at its first failure, whose place is marked", async () => {
  const { quit, statements, type } = open();
  const failure = "No \\x1b[2J.\n1 | SELECT '東京', wrong\n                   ^^^^^\n";
  const warning = "Warning: the lines after this statement were not run\n";
  await type("SELECT '東京',\twrong; SET;\rDROP TABLE t;\r", `${failure}${warning}sql>`);
  await quit("RESET;\r");
  expect(statements.slice(1)).toEqual(["RESET"]);
});

test("A paste without marks is dropped after a failure until the keyboard is silent", async () => {
  const pieces = ["INSERT INTO t VALUES (1);\rDROP TA", "BLE t;\r"];
  const { keyboard, quit, statements, type } = open({
    async pasteGap() {
      const piece = pieces.shift();
      if (piece !== undefined) await new Promise((resolve) => keyboard.once("data", resolve).write(piece));
    },
  });
  await type("SELECT wrong;\r", "were not run\nsql>");
  await quit("RESET;\r");
  expect(statements).toEqual(["SELECT wrong", "RESET"]);
});

test.each([
  ["its end mark", ["\u001b[2", "01~"]],
  ["Ctrl+C", [ctrlC]],
])("A marked paste is dropped after a failure until %s, however long it pauses", async (_, ends) => {
  const { keyboard, quit, statements, type } = open({ pasteGap: () => Promise.resolve() });
  await type("\u001b[200~SELECT wrong;\r", "^^^^^\n");
  for (const piece of ["DROP TABLE t;\r", ...ends])
    await new Promise((resolve) => keyboard.once("data", resolve).write(piece));
  await type("", "were not run\nsql>");
  await quit("\u001b[200~RESET;\r\u001b[201~");
  expect(statements).toEqual(["SELECT wrong", "RESET"]);
});

test("Ctrl+C on an INSERT with table.dml-sync warns that it may go on, and its job is counted", async () => {
  const session = openLocalSession(processIo, { settings: new Map([["table.dml-sync", "true"]]), cluster: {} });
  try {
    const { keyboard, quit, screen } = open({ session });
    keyboard.write(`CREATE TABLE a (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1');
      CREATE TABLE b (n INT) WITH ('connector' = 'blackhole'); INSERT INTO b SELECT n FROM a;\r`);
    await expect.poll(() => session.writingJobCount(), patiently).toBe(1);
    await quit(ctrlC);
    expect(screen.text).toContain("Warning: the statement may still be running");
    expect(session.writingJobCount()).toBe(1);
  } finally {
    await session.close();
  }
}, 120_000);

test("Ctrl+C ends a query and drops the statements after it, but not the shell", async () => {
  const { quit, statements, type } = open();
  await type("SELECT endless; SET;\rDROP TABLE t;\r", "first\n1 row · 0 s · Ctrl+C ends the query\n");
  await type(`typed meanwhile\r${ctrlC}`, "SET;\nname\nfirst\n1 row · 0.00 s\nsql>");
  await type(ctrlC, "QUIT or Ctrl+D ends the shell.\nsql>");
  await quit("RESET;\r");
  expect(statements).toEqual(["SELECT endless", "RESET"]);
});

test("Ctrl+C at the prompt drops the whole statement, wherever the cursor is", async () => {
  const { quit, statements } = open();
  await quit(`SELECT\rone, two${left}${left}${ctrlC}SET;\r`);
  expect(statements).toEqual(["SET"]);
});

test("The prompt still takes keys after Alt+Enter", async () => {
  const { quit, statements } = open();
  await quit("SET\u001b\r;\r");
  expect(statements).toEqual(["SET"]);
});

// Windows cannot suspend a process.
test.skipIf(process.platform === "win32")(
  "The prompt takes keys again when the shell comes back after Ctrl+Z",
  async () => {
    const kill = vi.spyOn(process, "kill").mockReturnValue(true);
    const { quit, statements, type } = open();
    await type("SET\u001a", "SET");
    expect(kill).toHaveBeenCalledWith(process.pid, "SIGTSTP");
    process.emit("SIGCONT");
    await quit(";\r");
    expect(statements).toEqual(["SET"]);
  },
);

test("HELP and QUIT need no semicolon, and the end of the input ends the shell", async () => {
  const first = open();
  first.keyboard.write("help\rquit\rSET;\r");
  await first.ended;
  expect(first.screen.text).toContain("SHOW TABLES;");
  expect(first.statements).toEqual([]);
  const second = open();
  second.keyboard.end("SET;\r");
  await second.ended;
  expect(second.statements).toEqual(["SET"]);
});

test("The up arrow brings back whole statements, also those of earlier shells that ran at the same time", async () => {
  const one = open();
  const other = open();
  await one.quit(`SELECT '--', -- a comment\r  b // another\rFROM t;\r${up}\r`);
  expect(one.statements[1]).toBe("SELECT '--', b FROM t");
  await other.quit("SET;\r");
  const path = join(home, ".config", "blum", "sql-history");
  expect(readFileSync(path, "utf8")).toBe("SET;\nSELECT '--', b FROM t;\n");
  expect(statSync(path).mode & 0o777).toBe(privateMode);
  const later = open();
  await later.quit(`${up}${up}\r`);
  expect(later.statements).toEqual(["SELECT '--', b FROM t"]);
});

test("The history is replaced by a file that only the user can read, and never written in place", async () => {
  await open().quit("SET;\r");
  const path = join(home, ".config", "blum", "sql-history");
  const old = join(home, "old");
  chmodSync(path, 0o644);
  linkSync(path, old);
  await open().quit("RESET;\r");
  expect([path, old].map((file) => readFileSync(file, "utf8"))).toEqual(["RESET;\nSET;\n", "SET;\n"]);
  expect(statSync(path).mode & 0o777).toBe(privateMode);
});

test("If the history cannot be kept, the shell says so once and goes on", async () => {
  writeFileSync(join(home, ".config"), "");
  const { quit, screen, statements } = open();
  await quit(`SET;\r${up}\r`);
  expect(screen.text.match(/the history is not kept/g)).toHaveLength(1);
  expect(statements).toEqual(["SET", "SET"]);
});

test.each([
  ["sel", "sql> select"],
  ["SELECT * FROM or", "FROM orders"],
  ["SELECT *\rFR", "-> FROM"],
  ["SELECT * FROM\ror", "-> orders"],
  ["SELECT * FROM pa", "FROM `page-views`"],
  ["SELECT * FROM `page-", "FROM `page-views`"],
  ["SELECT * FROM orders WHERE cus", "WHERE customer"],
  ["SELECT UPP", "SELECT UPPER"],
  ["SELECT * FROM orders WHERE `v", "WHERE `value`"],
  ["SELECT * FROM orders WHERE `cu", "WHERE `customer`"],
  [`SELECT cus FROM orders${left.repeat(12)}`, "SELECT customer FROM orders"],
])("Tab completes %j", async (keys, completed) => {
  const { quit, type } = open();
  await type(`${keys}\t`, completed);
  await quit(`\u0005${ctrlU}`);
});
