// Who may claim a bucket, and who gives way to whom.
import { expect, test } from "vitest";
import { type Claimant, claimLagMsMax, type Refusal, refusalOf, type StoredClaim, yieldsTo } from "./bucket-owner.ts";

const own: StoredClaim = {
  nodeId: 1,
  incarnationId: "before",
  predecessorId: null,
  serial: 5,
  address: "a:9092",
  directories: ["inode 1", "inode 2"],
  directoryIds: ["d1", "d2"],
  places: ["address a:9092", "path a:/data"],
  members: ["before", "other"],
  modifiedMs: 1000,
};
const other: StoredClaim = { ...own, nodeId: 2, incarnationId: "other" };
const restarted: Claimant = { ...own, incarnationId: "now", receipt: { term: "t", serial: 5 }, isOnlyBroker: false };
const newDisk = { receipt: null, directories: ["inode 9"], directoryIds: ["d9"] };

test.each<[string, Partial<Claimant>, StoredClaim[], Refusal | null]>([
  ["a restart", {}, [own, other], null],
  ["a crash between the receipt and the claim", { receipt: { term: "t", serial: 6 } }, [own], null],
  ["a new address", { places: ["address b:9092", "path a:/data"] }, [own], null],
  ["one of two disks is new", { directories: ["inode 2", "inode 9"], directoryIds: ["d2", "d9"] }, [own], null],
  ["an upgrade", { receipt: null }, [], null],
  ["claims that a lifecycle rule has deleted", {}, [], null],
  ["a disk that was too full for a receipt", { receipt: null }, [{ ...own, serial: 0 }], null],
  ["a moved broker that an owner confirms", { receipt: "copied" }, [own, { ...other, members: ["now"] }], null],
  ["the only broker with a new disk", { ...newDisk, isOnlyBroker: true }, [own], null],
  ["an empty broker elsewhere", { ...newDisk, isOnlyBroker: true, places: ["address b"] }, [own], "unconfirmed"],
  ["one of several brokers with a new disk", newDisk, [own, other], "unconfirmed"],
  ["a new broker", { ...newDisk, nodeId: 3 }, [own, other], "unconfirmed"],
  ["copied files", { receipt: "copied" }, [own], "copied"],
  ["copied files and no claims", { receipt: "copied" }, [], "copied"],
  ["a backup of an earlier release", { receipt: null, directories: ["inode 9"], isOnlyBroker: true }, [own], "copied"],
  ["a snapshot of the volume", { receipt: { term: "t", serial: 4 } }, [own], "outdated"],
  ["a snapshot of an earlier release", { receipt: null }, [own], "outdated"],
  ["a current snapshot elsewhere", { places: ["address b:9092", "path b:/data"] }, [own], "moved"],
  ["a former owner", { receipt: { term: "s", serial: 9 } }, [], "handedOver"],
  ["a broker that stopped shortly before the others", {}, [own, { ...other, modifiedMs: 1000 + claimLagMsMax }], null],
  ["a broker that stopped long before them", {}, [own, { ...other, modifiedMs: 1001 + claimLagMsMax }], "outlived"],
])("%s", (_, changes, claims, refusal) => {
  expect(refusalOf({ ...restarted, ...changes }, "t", claims)).toBe(refusal);
});

test.each<[string, Partial<StoredClaim>, boolean]>([
  ["its own", { serial: 6 }, false],
  ["a late write of its predecessor", { incarnationId: "earlier" }, false],
  ["that of a clone", { incarnationId: "clone", predecessorId: "before", serial: 6 }, false],
  ["that of the original", { incarnationId: "original", serial: 6 }, true],
])("an owner that finds %s", (_, changes, yields) => {
  expect(yieldsTo({ ...own, ...changes }, own)).toBe(yields);
});
