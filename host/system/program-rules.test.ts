// Tests how commands are found and quoted on each system.
import { expect, test } from "vitest";
import { type Environment, environmentWith, processRulesOf } from "./process-rules.ts";
import { cmdWord, launchOf } from "./program-rules.ts";
import { isNodeItself } from "./runtime.ts";

const files = [
  "c:\\program files\\node\\npm",
  "c:\\program files\\node\\npm.cmd",
  "c:\\tools\\npm.exe",
  "c:\\tools\\go.exe",
  "c:\\tools\\go.bat",
  "c:\\tools\\python3.12.exe",
  "c:\\work\\own.exe",
  "c:\\work\\test.ps1",
];

const launch = (command: string, args: string[] = [], variables: Environment = {}, platform = "win32") =>
  launchOf(command, args, {
    platform,
    environment: { Path: '"C:\\Program Files\\node";;C:\\tools', SystemRoot: "D:\\Win", ...variables },
    workingDirectory: "C:\\work",
    isFile: (path) => files.includes(path.toLowerCase()),
  });

test.each([
  ["go", {}, "C:\\tools\\go.EXE"],
  ["go.exe", {}, "C:\\tools\\go.exe"],
  ["python3.12", {}, "C:\\tools\\python3.12.EXE"],
  ["npm", { PathExt: ".exe" }, "C:\\tools\\npm.exe"],
  ["own", {}, "C:\\work\\own.EXE"],
  ["own", { NoDefaultCurrentDirectoryInExePath: "1" }, "own"],
  ["../tools/go", {}, "C:\\tools\\go.EXE"],
  ["./go", {}, "./go"],
  ["echoes", {}, "echoes"],
])("on Windows, %s with %j starts %s, without a shell", (command, variables, file) => {
  expect(launch(command, ["a\n%b%"], variables)).toMatchObject({ file, args: ["a\n%b%"] });
});

test("batch files and built-in commands run in cmd.exe, and scripts in PowerShell, but only on Windows", () => {
  expect(launch("npm", ["test", "5%"])).toMatchObject({
    file: "D:\\Win\\System32\\cmd.exe",
    args: ["/d", "/e:on", "/v:off", "/s", "/c", '""C:\\Program Files\\node\\npm.CMD" test "5%%cd:~,%""'],
    options: { windowsVerbatimArguments: true, env: { SystemRoot: "D:\\Win" } },
  });
  expect(launch("exit", ["3"]).args.at(-1)).toBe('"exit 3"');
  expect(launch("test.ps1", ["a"]).args).toEqual(["-NoProfile", "-File", "C:\\work\\test.ps1", "a"]);
  expect(launch("npm", ["5%"], {}, "darwin")).toMatchObject({ file: "npm", args: ["5%"] });
});

test.each([
  ["C:\\a\\", "C:\\a\\"],
  ["", '""'],
  ["a=b", '"a=b"'],
  ["^a&b", '"^a&b"'],
  ['say "a&b"', '"say ""a&b"""'],
  ["a\\b c\\", '"a\\b c\\\\"'],
  ['a\\"b', '"a\\\\""b"'],
])("cmd.exe gets %s as %s", (word, quoted) => expect(cmdWord(word)).toBe(quoted));

test("what cmd.exe would cut off is refused", () => {
  expect(() => launch("npm", ["a\nb"])).toThrow('the line break in "a\\nb"');
  expect(() => launch("echo", ["x".repeat(8187)])).toThrow("has 8192 characters, and cmd.exe takes at most 8191");
});

test("only on Windows, a variable replaces one whose name differs in case", () => {
  const on = (platform: string) => environmentWith({ Path: "a", B: "b" }, { PATH: "c" }, processRulesOf(platform));
  expect(on("win32")).toEqual({ B: "b", PATH: "c" });
  expect(on("linux")).toEqual({ Path: "a", B: "b", PATH: "c" });
});

test("Bun and Deno are not taken for Node.js", () => {
  expect([{}, { bun: "1" }, { deno: "2" }].map((versions) => isNodeItself(versions))).toEqual([true, false, false]);
});
