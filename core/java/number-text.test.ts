import { expect, test } from "vitest";
import { javaDoubleText, javaFloatText } from "./number-text.ts";

test.each([
  [2e23, "1.9999999999999998E23", "2.0E23"],
  [Number.MIN_VALUE, "4.9E-324", "4.9E-324"],
  [-1e7, "-1.0E7", "-1.0E7"],
  [0.001, "0.001", "0.001"],
  [-0, "-0.0", "-0.0"],
])("the double %d is %s in Java 17 and %s from Java 19 on", (value, java17, java19) => {
  expect([javaDoubleText(value, "java17"), javaDoubleText(value)]).toEqual([java17, java19]);
});

test.each([
  [122.356834, "122.356834", "122.356834"],
  [1e15, "9.9999999E14", "1.0E15"],
  [1.4e-45, "1.4E-45", "1.4E-45"],
])("the float %d is %s in Java 17 and %s from Java 19 on", (value, java17, java19) => {
  const float = Math.fround(value);
  expect([javaFloatText(float, "java17"), javaFloatText(float)]).toEqual([java17, java19]);
});

test("stored Avro schemas keep their digits", () => {
  expect(javaDoubleText(Number.MIN_VALUE, "shortest")).toBe("5.0E-324");
});
