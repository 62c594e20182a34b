import { utc } from "@blumfeld/core/java";
import { silentLogger } from "@blumfeld/testing/support/connect/connector-lab.ts";
import { expect, test } from "vitest";
import { dialectFor } from "../dialect/dialects.ts";
import { refused, tlsModeOf } from "../dialect/mysql-client.ts";
import { tlsChoices } from "../dialect/shared.ts";
import { compareInstants, cutInstant, dateText, instantOf, instantText, parseInstant, zoneOf } from "./instant.ts";
import { parseTable, parseTables, quoteName, quoteTable } from "./table-name.ts";
import { type DatabaseUrl, parseDatabaseUrl } from "./url.ts";
import { checkParameters } from "./url-parameters.ts";

test("URLs as people have them", () => {
  expect(
    parseDatabaseUrl("jdbc:postgresql://db.example.com,[::1]:5433/my%20shop?ssl=true&user=a%26b&password=p=q"),
  ).toEqual({
    kind: "postgresql",
    hosts: [
      { host: "db.example.com", port: 5432 },
      { host: "::1", port: 5433 },
    ],
    database: "my shop",
    parameters: new Map([
      ["ssl", "true"],
      ["user", "a&b"],
      ["password", "p=q"],
    ]),
    address: "postgresql://db.example.com:5432,::1:5433/my shop",
  });
  expect(parseDatabaseUrl("jdbc:mariadb://root:pw@db/")).toMatchObject({
    kind: "mysql",
    address: "mariadb://db:3306/",
  });
  expect(parseDatabaseUrl("jdbc:postgresql:shop")).toMatchObject({ database: "shop", hosts: [{ host: "localhost" }] });
  expect(parseDatabaseUrl("jdbc:sqlite:/data/a.db?cache=shared")).toMatchObject({
    kind: "sqlite",
    database: "/data/a.db",
  });
  expect(parseDatabaseUrl("jdbc:oracle:thin:@x")).toMatch(
    /^is for oracle, which this connector cannot reach; it takes jdbc:/,
  );
  expect(parseDatabaseUrl("postgres://x")).toMatch(/^has another form/);
  expect(parseDatabaseUrl("jdbc:mysql://db:99999/x")).toBe('has "db:99999" where HOST:PORT belongs');
});

test("names in SQL", () => {
  const postgresql = { quote: '"', qualifier: "schema" } as const;
  const mysql = { quote: "`", qualifier: "catalog" } as const;
  for (const name of ["orders", 'a"b', "x.y", "", "; --"])
    expect(parseTable(quoteTable({ catalog: null, schema: "s", name }, postgresql), postgresql)).toEqual({
      catalog: null,
      schema: "s",
      name,
    });
  expect(parseTable("shop.orders", mysql)).toEqual({ catalog: "shop", schema: null, name: "orders" });
  expect(parseTable("a.b.c", mysql)).toBeNull();
  expect(parseTables('"public"."a","public"."b,""c"', postgresql).map(({ name }) => name)).toEqual(["a", 'b,"c']);
  expect(["id", "o.id", "my id", "1a"].map((name) => quoteName(name, mysql, "never"))).toEqual([
    "id",
    "o.id",
    "`my id`",
    "`1a`",
  ]);
});

test("times with zones, and finer than a millisecond", () => {
  const berlin = zoneOf("Europe/Berlin")!;
  const cases: [string, typeof utc, string][] = [
    ["2024-07-01 12:00:00.123456", berlin, "2024-07-01T10:00:00.123Z"],
    ["2024-03-31 03:00:00", berlin, "2024-03-31T01:00:00.000Z"],
    // The clocks skip this time. Java moves it forward.
    ["2024-03-31 02:30:00", berlin, "2024-03-31T01:30:00.000Z"],
    ["2024-10-27 02:30:00", berlin, "2024-10-27T00:30:00.000Z"],
    ["2024-01-01T00:00:00Z", berlin, "2024-01-01T00:00:00.000Z"],
    ["2024-01-01 00:00:00-03:30", utc, "2024-01-01T03:30:00.000Z"],
    ["0001-01-01 00:00:00 BC", utc, "0000-01-01T00:00:00.000Z"],
    ["1969-12-31 23:59:59.999999", utc, "1969-12-31T23:59:59.999Z"],
  ];
  for (const [text, zone, expected] of cases) {
    const instant = parseInstant(text, zone)!;
    expect(new Date(instant.ms).toISOString(), text).toBe(expected);
    expect(parseInstant(instantText(instant, zone, true), utc)).toEqual(instant);
  }
  expect(parseInstant("2024-02-30", utc)).toBeNull();
  expect(zoneOf("Mars/Olympus")).toBeNull();
  expect(dateText(-8.64e15)).toBe("271822-04-20 BC");
  const late = parseInstant("2024-01-01 00:00:00.999999999", utc)!;
  expect(cutInstant(late, 6)).toEqual({ ms: late.ms, nanos: 999_999_000 });
  expect(compareInstants(late, cutInstant(late, 0))).toBeGreaterThan(0);
  expect(instantOf(-1)).toEqual({ ms: -1, nanos: 999_000_000 });
});

test("without a TLS mode, a server with TLS is reached with it, and one without it too", () => {
  expect(tlsChoices("PREFERRED", undefined)).toEqual([{ rejectUnauthorized: false }, false]);
  expect(tlsChoices("prefer", undefined)).toHaveLength(2);
  expect(tlsChoices("require", undefined)).toEqual([{ rejectUnauthorized: false }]);
  expect(tlsChoices("disable", undefined)).toEqual([false]);
});

test.each([
  "postgresql://db/x?sslmode=verifyfull",
  "postgresql://db/x?ssl=on",
  "postgresql://db/x?useSSL=true",
  "postgresql://db/x?tls=true",
  "postgresql://db/x?sslfactory=org.example.Own",
  "postgresql://db/x?channelBinding=require",
  "postgresql://db/x?gssEncMode=require",
  "mysql://db/x?sslMode=REQUIRE_SSL",
  "mysql://db/x?ssl-mode=REQUIRED",
  "mysql://db/x?ssl=true",
  "mysql://db/x?trustCertificateKeyStoreUrl=file:ca.jks",
  "mariadb://db/x?keyStore=own.p12",
  "sqlite:x.db?cipher=aes256",
])("a parameter about encryption that cannot work is refused by its name: %s", (url) => {
  expect(() => dialectFor({ "connection.url": `jdbc:${url}` })).toThrow(/\?([\w-]+)/.exec(url)![1]);
});

test.each([
  ["mariadb://db/x", "disabled"],
  ["mariadb://db/x?useSsl=true", "verify-full"],
  ["mariadb://db/x?useSsl&trustServerCertificate=true", "required"],
  ["mariadb://db/x?SSLMODE=verify-full&disableSslHostnameVerification=true", "verify-ca"],
  ["mysql://db/x?useSSL=TRUE", "required"],
  ["mysql://db/x?useSSL=false&trustCertificateKeyStoreUrl=file:ca.jks", "disabled"],
])("%s has the TLS mode %s", (url, mode) => {
  expect(tlsModeOf(checkParameters(parseDatabaseUrl(`jdbc:${url}`) as DatabaseUrl).url)).toBe(mode);
});

test("parameters without effect are named in the log, without their values", () => {
  const warnings: unknown[] = [];
  const logger = { ...silentLogger, warn: (facts: unknown) => void warnings.push(facts) };
  dialectFor(
    { "connection.url": "jdbc:mysql://db/x?useSSL=true&useLosslessFloats=true", "connection.tinyInt1isBit": "true" },
    logger,
  );
  expect(warnings).toEqual([{ parameters: "useLosslessFloats, tinyInt1isBit" }]);
});

test("an error that does not come from MySQL keeps its message", () => {
  const error = refused(new Error("no memory"), parseDatabaseUrl("jdbc:mysql://db/x") as DatabaseUrl);
  expect(error).toMatchObject({ message: "mysql://db:3306/x: no memory", refusal: "statement" });
});
