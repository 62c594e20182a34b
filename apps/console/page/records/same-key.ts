// Finds the next or the previous record with the same key. Programs write equal keys to the same partition, so only that partition is searched.
import type { Position, RecordRow } from "../../contract/index.ts";
import { lines, queryText, RequestFailed } from "../lib/api.ts";

const askedMax = 30;

export async function sameKey(record: RecordRow, isLater: boolean): Promise<RecordRow | null> {
  const { topic, partition, offset } = record;
  const response = await fetch(`api/bytes${queryText({ topic, partition, offset, part: "key" })}`);
  if (!response.ok)
    throw new RequestFailed({ code: `HTTP_${response.status}`, message: "The key cannot be read", nextStep: null });
  const key = base64(new Uint8Array(await response.arrayBuffer()));
  let position: Position | undefined;
  for (let asked = 0; asked < askedMax; asked++) {
    const from = { offset: isLater ? offset + 1 : offset };
    const request = {
      topics: [topic],
      partitions: [partition],
      from,
      position,
      back: !isLater,
      filter: { key },
      limit: 1,
      isSearch: true,
    };
    for await (const batch of lines("api/records", request)) {
      for (const line of batch) {
        if (line.kind === "record") return line.record;
        if (line.kind === "failure") throw new RequestFailed(line.error);
        const passed = line.kind === "end" ? line.unsearched?.[0] : undefined;
        if (passed !== undefined) throw new Error(`Offset ${passed.offset} cannot be searched: ${passed.reason}`);
        if (line.kind === "end" && line.isComplete) return null;
        if (line.kind === "end") position = line.position;
      }
    }
  }
  throw new Error(`No record with this key within ${askedMax} seconds of searching. Use the filter to search on`);
}

export function base64(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text);
}
