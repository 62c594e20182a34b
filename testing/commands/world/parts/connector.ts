// What the parts that are connectors share.
import type { User } from "../machine/users.ts";
import { until } from "../waiting.ts";
import type { World } from "../world.ts";
import type { EnterHold, Listing } from "./part.ts";

export const plainJson = { "value.converter": "JsonConverter", "value.converter.schemas.enable": "false" };

export const oldSinkSettings = ({ machine }: World) =>
  machine.needsOldSettings ? { "consumer.override.isolation.level": "read_committed" } : {};

export function controlsOf(world: World, owner: User, name: string) {
  const call = (method: string, path: string, body?: unknown) =>
    world.users.call(owner, "connect", `${method} /connectors/${name}/${path}`, body);
  const status = async (): Promise<string> => JSON.stringify(await call("GET", "status"));
  const holdBy =
    (verb: string): EnterHold =>
    async () => {
      await call("PUT", verb);
      await until(`${name} has obeyed ${verb}`, async () => !(await status()).includes('"RUNNING"'));
      return () => call("PUT", "resume");
    };
  const listing = (): Listing => ({ list: "connectors", key: name });
  return { call, listing, status, holds: { paused: holdBy("pause"), stopped: holdBy("stop") } };
}

export async function startConnector(world: World, owner: User, name: string, config: Record<string, string>) {
  const controls = controlsOf(world, owner, name);
  await controls.call("PUT", "config", {
    "key.converter": "StringConverter",
    "value.converter": "StringConverter",
    ...oldSinkSettings(world),
    // An outage can last a year here.
    "blumfeld.task.retry.timeout.ms": "-1",
    ...config,
  });
  return controls;
}
