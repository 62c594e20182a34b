// Starts a service again whenever its cluster gets another role, in the same process and on the same port.
import { OneAtATime } from "@blumfeld/core/base";

interface Instance {
  readonly url: string;
  close(): Promise<void>;
}

/** The port in a service's address. `URL` would leave out 80 and 443. */
export const portOf = (url: string): number => Number(url.slice(url.lastIndexOf(":") + 1));

/** Resolves with the first instance, whose `close` closes the one that runs by then. */
export async function startInEachRole<Running extends Instance>(
  onFailure: (error: unknown) => void,
  start: (onRoleChange: () => void, lastPort: number | null) => Promise<Running>,
): Promise<Running> {
  const turns = new OneAtATime();
  let running!: Running;
  let isClosed = false;
  const restart = async (): Promise<void> => {
    await running.close();
    if (!isClosed) running = await start(onRoleChange, portOf(running.url));
  };
  const onRoleChange = (): void => void turns.run(restart).catch(onFailure);
  await turns.run(async () => {
    running = await start(onRoleChange, null);
  });
  const close = (): Promise<void> => {
    isClosed = true;
    return turns.run(() => running.close());
  };
  return { ...running, close };
}
