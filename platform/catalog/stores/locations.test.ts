// What locations and the properties of Iceberg's S3FileIO mean.
import { TableProblem } from "@blumfeld/iceberg/format";
import { afterEach, expect, test, vi } from "vitest";
import { bucketPlaceOf, environmentKeys, isBelow, localPath, objectOf } from "./locations.ts";

afterEach(() => vi.unstubAllEnvs());

test.each([
  ["/a/b", "/a/b"],
  ["file:/a/b", "/a/b"],
  ["file:///a/b%20c", "/a/b%20c"],
  ["file:///C:/a", "C:/a"],
  ["file://host/a", null],
  ["//host/a", null],
  ["a/b", null],
  ["s3://lake/a", null],
])("the local path of %s is %s", (location, path) => expect(localPath(location)).toBe(path));

test("a bucket's key is taken as it is written, and other schemes are refused", () => {
  for (const scheme of ["s3", "s3a", "s3n"])
    expect(objectOf(`${scheme}://a.b-c/d%20/e?f#g`)).toEqual({ bucket: "a.b-c", key: "d%20/e?f#g" });
  expect(objectOf("s3://lake")).toEqual({ bucket: "lake", key: "" });
  for (const location of ["gs://lake/a", "s3://", "s3://who@lake/a"])
    expect(() => objectOf(location)).toThrow(TableProblem);
});

test.each([
  ["file:///a/b/c", "/a/b", true],
  ["/a/b/c", "file:/a/b/", true],
  ["s3a://lake/a/b", "s3://lake/a", true],
  ["/a/b/..c", "/a/b", true],
  ["/a/b", "/a/b", false],
  ["/a/bc/d", "/a/b", false],
  ["/a/b/../c", "/a/b", false],
  ["/a/b/c\\..\\..\\d", "/a/b", false],
  ["s3://lakes/a", "s3://lake", false],
])("%s is below %s: %s", (location, folder, is) => expect(isBelow(location, folder)).toBe(is));

test("a bucket's region comes from the properties, then the environment, then the default", () => {
  const regionOf = (properties: Record<string, string>) => bucketPlaceOf("s3://lake/a", properties).region;
  vi.stubEnv("AWS_REGION", "machine");
  expect(regionOf({ "client.region": "a", "s3.region": "b" })).toBe("a");
  expect([regionOf({ "s3.region": "b" }), regionOf({})]).toEqual(["b", "machine"]);
  vi.stubEnv("AWS_REGION", "");
  expect(regionOf({})).toBe("us-east-1");
});

test.each([
  [{ "s3.endpoint": "" }, null, false],
  [{ "s3.endpoint": "http://127.0.0.1:1" }, "http://127.0.0.1:1", true],
  [{ "s3.endpoint": "http://127.0.0.1:1", "s3.path-style-access": "false" }, "http://127.0.0.1:1", false],
  [{ "s3.path-style-access": "TRUE" }, null, true],
])("%j has the endpoint %s and the bucket in the path: %s", (properties, endpoint, isPathStyle) => {
  expect(bucketPlaceOf("s3://lake/a", properties)).toMatchObject({ bucket: "lake", prefix: "", endpoint, isPathStyle });
});

test.each([
  ["who", "what", "session", { accessKeyId: "who", secretAccessKey: "what", sessionToken: "session" }],
  ["who", "what", "", { accessKeyId: "who", secretAccessKey: "what" }],
  ["who", "", "", null],
  ["", "what", "", null],
])("the keys %j, %j and %j count in properties and in the environment alike", (id, secret, session, keys) => {
  const properties = { "s3.access-key-id": id, "s3.secret-access-key": secret, "s3.session-token": session };
  expect(bucketPlaceOf("s3://lake", properties).credentials).toStrictEqual(keys);
  vi.stubEnv("AWS_ACCESS_KEY_ID", id);
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", secret);
  vi.stubEnv("AWS_SESSION_TOKEN", session);
  if (keys === null) expect(() => environmentKeys("these settings")).toThrow("or these settings");
  else expect(environmentKeys("")).toStrictEqual(keys);
});
