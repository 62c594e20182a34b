// Tests that the replicas of new partitions are in as many racks, and on as many hosts, as there are.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Random } from "../../base/index.ts";
import type { ClusterImage } from "../image/index.ts";
import { type Placement, placeReplicas } from "./replica-placement.ts";

/** `hosts`: for each broker, what its listeners advertise. */
function place(racks: readonly (string | null)[], hosts: readonly string[][], replicationFactor: number, start = 0) {
  const brokers = hosts.map((names, id) => {
    const endpoints = new Map(names.map((host, at) => [`L${at}`, { host }]));
    return [id, { id, rack: racks[id] ?? null, endpoints, fenced: false, directories: [] }] as const;
  });
  const cluster = { brokers: new Map(brokers) } as unknown as ClusterImage;
  return placeReplicas(cluster, 60, replicationFactor, { uint32: () => start } as Random) as Placement;
}

test("racks come first and hosts second, whatever other listeners advertise", () => {
  const machines = fc.array(fc.nat(5), { minLength: 1, maxLength: 12 });
  fc.assert(
    fc.property(machines, fc.integer({ min: 1, max: 3 }), fc.nat(4), fc.nat(), (onMachine, rackCount, more, start) => {
      const racks = onMachine.map((machine) => `rack-${machine % rackCount}`);
      const hosts = onMachine.map((machine, id) => ["balancer", `own-${id}`, `machine-${machine}`, racks[id]!]);
      const count = Math.min(1 + more, hosts.length);
      for (const replicas of place(racks, hosts, count, start)) {
        expect(new Set(replicas).size).toBe(count);
        for (const groups of [racks, onMachine] as unknown[][])
          expect(new Set(replicas.map((id) => groups[id])).size).toBe(Math.min(count, new Set(groups).size));
      }
    }),
    { numRuns: 100 },
  );
});

test("the brokers of two equal machines get equal shares", () => {
  const placement = place(
    [],
    [..."aaabbb"].map((host) => [host]),
    3,
  );
  for (let id = 0; id < 6; id++) {
    expect(placement.filter((replicas) => replicas.includes(id))).toHaveLength(30);
    expect(placement.filter(([leader]) => leader === id)).toHaveLength(10);
  }
});

test("on machines with a broker for each core, followers are on the leader's core", () => {
  const placement = place(
    [],
    [..."aaaabbbbcccc"].map((host) => [host]),
    3,
  );
  const sets = new Set(placement.map((replicas) => replicas.toSorted((a, b) => a - b).join()));
  expect([...sets]).toEqual(["0,4,8", "1,5,9", "2,6,10", "3,7,11"]);
});
