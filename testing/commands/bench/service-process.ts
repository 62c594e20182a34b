// Starts a service of the platform as users do: by `blum`, in a process of its own.
import { blumPath, spawnBlum } from "../../support/started-process.ts";

export const blum = blumPath;

export interface ServiceProcess extends AsyncDisposable {
  readonly pid: number;
  readonly url: string;
}

/** Runs `blum NAME start` on a free port, and resolves when the service is ready. `flags` are added to the command line. */
export async function startServiceProcess(
  name: string,
  bootstrap: string,
  flags: readonly string[] = [],
): Promise<ServiceProcess> {
  const args = [name, "start", "--bootstrap", bootstrap, "--port", "0", "--json", ...flags];
  const started = spawnBlum(args, { showsErrors: true });
  const { url } = JSON.parse(await started.line()) as { url: string };
  return Object.assign(started, { url });
}
