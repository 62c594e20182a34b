// A row repeats facts of its service, so that `blum start` need not load the service's module.
import { expect, test } from "vitest";
import { serviceTable } from "./service-table.ts";

test.each(serviceTable.filter(({ onDemand }) => onDemand))("the row of $name fits its service", async (row) => {
  const service = await row.load();
  const { environmentPrefix, port, scheme, securePort, work } = row.onDemand!;
  expect(service).toMatchObject({ environmentPrefix, port });
  expect([scheme, securePort]).toEqual([service.protocol?.plain, service.protocol?.securePort]);
  expect(work !== undefined).toBe(service.followsRole === true);
});
