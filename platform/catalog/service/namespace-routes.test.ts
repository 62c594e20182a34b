// Namespaces, by the statuses and error types of Iceberg's REST specification.
import { expect, test } from "vitest";
import { CatalogLab, orders } from "../test-support/catalog-lab.ts";

const create = (lab: CatalogLab, namespace: unknown, properties?: unknown): Promise<string> =>
  lab.outcome("POST", "/namespaces", { namespace, properties });
const listed = async (lab: CatalogLab, query = "") => (await lab.ask("GET", `/namespaces${query}`)).body.namespaces;

test("a namespace is created once, and is loaded with its properties", async () => {
  const lab = await CatalogLab.start();
  const namespace = { namespace: ["mall"], properties: { owner: "sales" } };
  expect(await lab.ask("POST", "/namespaces", namespace)).toMatchObject({ status: 200, body: namespace });
  expect((await lab.ask("POST", "/namespaces", { namespace: ["mall"] })).body).toEqual({
    error: { code: 409, type: "AlreadyExistsException", message: "Namespace already exists: mall" },
  });
  expect((await lab.ask("GET", "/namespaces/mall")).body).toEqual(namespace);
  expect(await lab.outcome("GET", "/namespaces/other")).toBe("404 NoSuchNamespaceException");
});

test("missing parents are created in the same transaction, and existing ones keep their properties", async () => {
  const lab = await CatalogLab.start();
  await create(lab, ["a"], { kept: "yes" });
  await create(lab, ["a", "b", "c", "d"], { own: "yes" });
  expect(lab.log.at(-1)).toEqual([
    { key: '["namespace","a","b"]', value: '{"properties":{}}' },
    { key: '["namespace","a","b","c"]', value: '{"properties":{}}' },
    { key: '["namespace","a","b","c","d"]', value: '{"properties":{"own":"yes"}}' },
  ]);
});

test("a list has the direct children of its parent, in order", async () => {
  const lab = await CatalogLab.start();
  for (const name of ["shop.us", "shop.eu.north", "mall.eu.south"]) await create(lab, name.split("."));
  await lab.create();
  expect(await listed(lab)).toEqual([["mall"], ["shop"]]);
  expect(await listed(lab, "?parent=")).toEqual([["mall"], ["shop"]]);
  expect(await listed(lab, "?parent=shop")).toEqual([
    ["shop", "eu"],
    ["shop", "us"],
  ]);
  expect(await listed(lab, "?parent=shop%1Feu")).toEqual([["shop", "eu", "north"]]);
  expect(await lab.outcome("GET", "/namespaces?parent=none")).toBe("404 NoSuchNamespaceException");
});

test("a path names a space as %20 or as a plus, and a plus as %2B", async () => {
  const lab = await CatalogLab.start();
  await create(lab, ["a b c", "d+ä/"]);
  for (const first of ["a%20b%20c", "a+b+c"])
    expect((await lab.ask("GET", `/namespaces/${first}%1Fd%2B%C3%A4%2F`)).body.namespace).toEqual(["a b c", "d+ä/"]);
});

test("a name has 1 to 16 levels of 1 to 255 printable characters", async () => {
  const lab = await CatalogLab.start();
  const levels = (count: number) => Array.from({ length: count }, () => "a");
  for (const name of [levels(16), ["x".repeat(255)]]) expect(await create(lab, name)).toBe("200");
  for (const name of [undefined, "shop", [], levels(17), ["a", ""], ["a\n"], [["a"]], ["x".repeat(256)]])
    expect(await create(lab, name), JSON.stringify(name)).toBe("400 BadRequestException");
});

test("properties are strings of at most 100,000 characters in all", async () => {
  const lab = await CatalogLab.start();
  const ofLength = (length: number) => ({ a: "x".repeat(length - '{"a":""}'.length) });
  for (const properties of [{ a: 1 }, ["a"], ofLength(100_001)])
    expect(await create(lab, ["a"], properties)).toBe("400 BadRequestException");
  expect([await create(lab, ["a"], ofLength(100_000)), await create(lab, ["b"], null)]).toEqual(["200", "200"]);
  expect(await lab.outcome("POST", "/namespaces/a/properties", { updates: { b: "" } })).toBe("400 BadRequestException");
});

test.each(["", "{", "null", `{"namespace":["a"],"b":${"[".repeat(300)}${2n ** 62n}${"]".repeat(300)}}`])(
  "a body that is no JSON object of a sane depth is refused: %#",
  async (text) => {
    const { body } = await (await CatalogLab.start()).ask("POST", "/namespaces", text);
    expect(body.error).toMatchObject({ code: 400, message: expect.stringContaining("not a valid JSON object") });
  },
);

test("a change of properties reports what was updated, removed and missing", async () => {
  const lab = await CatalogLab.start();
  const change = (sent: object) => lab.ask("POST", "/namespaces/shop/properties", sent);
  await change({ updates: { a: "1", b: "1", c: "1" }, removals: null });
  const { body } = await change({ updates: { a: "2" }, removals: ["b", "none"] });
  expect(body).toEqual({ updated: ["a"], removed: ["b"], missing: ["none"] });
  for (const sent of [{ updates: { a: "3" }, removals: ["c", "a"] }, { removals: "a" }])
    expect((await change(sent)).outcome).toBe("422 UnprocessableEntityException");
  expect((await lab.ask("GET", "/namespaces/shop")).body.properties).toEqual({ a: "2", c: "1" });
  expect(await lab.outcome("POST", "/namespaces/none/properties")).toBe("404 NoSuchNamespaceException");
});

test("only an empty namespace is dropped", async () => {
  const lab = await CatalogLab.start();
  const drop = () => lab.outcome("DELETE", "/namespaces/shop");
  await lab.create();
  expect(await drop()).toBe("409 NamespaceNotEmptyException");
  await create(lab, ["shop", "eu"]);
  expect(await drop()).toBe("409 NamespaceNotEmptyException");
  await lab.ask("DELETE", orders);
  expect(await drop()).toBe("409 NamespaceNotEmptyException");
  await lab.ask("DELETE", "/namespaces/shop%1Feu");
  expect([await drop(), await drop(), await listed(lab)]).toEqual(["204", "404 NoSuchNamespaceException", []]);
});
