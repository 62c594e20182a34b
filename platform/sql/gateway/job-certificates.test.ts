// Tests which certificates of a job's tables are watched, and for how long.
import { expect, test } from "vitest";
import type { ConnectedTable } from "../connectors/connector.ts";
import type { RunningJob } from "../jobs/jobs.ts";
import { watchJobCertificates } from "./job-certificates.ts";
import { visibleJobMetrics } from "./job-metrics.ts";

test("inline certificates and permitted files are watched once, until the job ends", async () => {
  const options = new Map([
    ["url", "jdbc:postgresql://127.0.0.1/shop?sslrootcert=/own.pem"],
    ["properties.ssl.keystore.location", "/foreign.pem"],
    ["properties.ssl.truststore.certificates", "-----BEGIN CERTIFICATE-----"],
  ]);
  const table = { path: ["c", "d", "t"], table: { options } } as unknown as ConnectedTable;
  const checkFile = async (path: string): Promise<void> => {
    if (path !== "/own.pem") throw Object.assign(new Error("refused"), { name: "HttpError", status: 403 });
  };
  let end = (): void => {};
  const done = new Promise<void>((resolve) => {
    end = resolve;
  });
  const job = { id: "1", done, definition: { guard: { checkFile } } } as unknown as RunningJob;
  const watched: string[] = [];
  const watching = watchJobCertificates(
    {
      addStores(user, [store], labels) {
        watched.push(`${store?.setting} of ${user} in ${Object.entries(labels ?? {})}`);
        return () => watched.pop();
      },
    },
    job,
    [table, table],
  );
  await expect
    .poll(() => watched)
    .toEqual([
      "sslrootcert of the table c.d.t in job_id,1",
      "properties.ssl.truststore.certificates of the table c.d.t in job_id,1",
    ]);
  end();
  await watching;
  expect(watched).toEqual([]);
});

test("only those who see a job see its certificates", () => {
  const lines = ['expiry{used_by="a"} 1', 'expiry{job_id="1"} 1', 'expiry{job_id="2"} 1'];
  expect(visibleJobMetrics(lines.join("\n"), [{ id: "1" }]).split("\n")).toEqual(lines.slice(0, 2));
});
