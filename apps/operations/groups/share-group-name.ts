// Brokers answer a request about a consumer group with "not found" if the name belongs to a share group.
import type { Admin } from "@blumfeld/client";
import { hintWord } from "@blumfeld/host/system";
import { OperationFailure } from "../base/failure.ts";

/** Throws if the name is that of a share group. `command` is the subcommand of `blum share-group` to use instead. */
export async function refuseShareGroup(admin: Admin, name: string, command: string): Promise<void> {
  const listed = (await admin.listGroups()).find(({ groupId }) => groupId === name);
  if (listed?.type.toLowerCase() !== "share") return;
  throw new OperationFailure(`${name} is a share group`, `run \`blum share-group ${command} ${hintWord(name)}\``);
}
