// Adds the certificates that the options of a job's tables name to those whose ends the gateway announces.
import { type CertificateWatch, storesNamedIn } from "@blumfeld/host/security";
import type { ConnectedTable } from "../connectors/connector.ts";
import { isRefusal } from "../jobs/job-guard.ts";
import type { RunningJob } from "../jobs/jobs.ts";

/** Resolves when the job has ended. */
export async function watchJobCertificates(
  watch: Pick<CertificateWatch, "addStores">,
  job: RunningJob,
  tables: readonly ConnectedTable[],
): Promise<void> {
  const ends: (() => void)[] = [];
  try {
    for (const [name, { table }] of new Map(tables.map((one) => [one.path.join("."), one]))) {
      const options = Object.fromEntries(table.options);
      const inline = storesNamedIn(options, () => false).map(({ setting }) => setting);
      for (const store of storesNamedIn(options))
        if (inline.includes(store.setting) || (await mayRead(job, store.value)))
          ends.push(watch.addStores(`the table ${name}`, [store], { job_id: job.id }));
    }
    await Promise.allSettled([job.done]);
  } finally {
    for (const end of ends) end();
  }
}

/** The metric tells a certificate's subject, so the job's owner needs the permission to read the file. */
async function mayRead({ definition }: RunningJob, path: string): Promise<boolean> {
  try {
    await definition.guard?.checkFile(path, "read");
    return true;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}
