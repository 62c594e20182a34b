// Where a gateway keeps the checkpoints of its jobs. No user's table may lead there.
import type { Settings } from "@blumfeld/core/model/settings";
import { bucketIn, folderOf } from "../../jobs/savepoint.ts";
import type { GatewaySettings } from "../gateway-settings.ts";

/** A folder or `s3://…`. Null: the cluster. */
export function checkpointPlaceOf(settings: Pick<Settings<GatewaySettings>, "get">): string | null {
  const place = settings.get("execution.checkpointing.dir");
  if (place === "") return null;
  return bucketIn(place) === null ? folderOf("execution.checkpointing.dir", place) : place;
}
