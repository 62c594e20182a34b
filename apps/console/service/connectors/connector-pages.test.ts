// Tests that the secrets of a connector, which the page never gets, survive a change of its other settings.
import { expect, test } from "vitest";
import { shownValue, withSecrets } from "./connector-pages.ts";

test("a hidden secret is put back, and a new one is taken as it is", () => {
  const present = { "connection.password": "old", "topic.prefix": "shop" };
  const sent = { "connection.password": "********", "topic.prefix": "********" };
  expect(withSecrets(sent, present)).toEqual({ "connection.password": "old", "topic.prefix": "********" });
  expect(withSecrets({ "connection.password": "new" }, present)).toEqual({ "connection.password": "new" });
  expect(withSecrets({ "connection.password": "********" }, null)).toEqual({ "connection.password": "********" });
});

test("a password in a URL is hidden, and put back only into the same URL", () => {
  const present = { "connection.url": "postgres://shop:old@db/shop" };
  const shown = shownValue("connection.url", present["connection.url"]);
  expect(shown).toBe("postgres://shop:******@db/shop");
  expect(withSecrets({ "connection.url": shown }, present)).toEqual(present);
  const elsewhere = { "connection.url": shown.replace("@db", "@other") };
  expect(withSecrets(elsewhere, present)).toEqual(elsewhere);
});
