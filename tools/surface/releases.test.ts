import { expect, test } from "vitest";
import { brokenPromises } from "./releases.ts";

const sink = (settings: string): string => `export @blumfeld/connectors shopSink: SinkConnector<{ ${settings}; }>`;

test("a connector may get new settings, but must keep each old one with its type", () => {
  const promised = new Map([["old.txt", [sink("readonly host: string; readonly port: number")]]]);
  expect(brokenPromises([sink("port: number; readonly user: string; readonly host: string")], promised)).toEqual([]);
  expect(brokenPromises([sink("readonly host: string; readonly port: string")], promised)).toEqual([
    "old.txt: export @blumfeld/connectors shopSink: SinkConnector port: number",
  ]);
});

test("the strings of a setting's union may change places, but none may go", () => {
  const promised = new Map([["old.txt", [sink('mode: "a" | "b" | "c"')]]]);
  expect(brokenPromises([sink('mode: "c" | "a" | "b"')], promised)).toEqual([]);
  expect(brokenPromises([sink('mode: "c" | "a"')], promised)).toHaveLength(1);
});
