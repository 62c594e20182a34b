// Reads the TABLE_MAP event, which stands before the rows of a table: the table's name, and how the values of its columns are stored.

import { metadataBytes, type ValueReader, valueReader } from "./column-values.ts";
import { columnTypes } from "./event-types.ts";
import { LittleEndianReader, MalformedEvent } from "./little-endian-reader.ts";

export interface TableMap {
  /** The number by which the events with rows refer to the table. */
  readonly id: number;
  readonly database: string;
  readonly table: string;
  readonly types: readonly number[];
  readonly metadata: readonly number[];
  readonly readers: readonly ValueReader[];
}

const knownMax = 1000;

/**
 * Decodes TABLE_MAP events, and keeps the results. The server sends the event of a table again for each statement. If its bytes are the same as before, it is
 * not decoded again.
 */
export class TableMaps {
  readonly #known = new Map<number, { readonly bytes: Buffer; readonly map: TableMap }>();

  read(bytes: Buffer): TableMap {
    const reader = new LittleEndianReader(bytes);
    const id = reader.uint(6);
    const known = this.#known.get(id);
    if (known?.bytes.equals(bytes)) return known.map;
    const map = readTableMap(id, reader);
    if (this.#known.size >= knownMax) this.#known.clear();
    // The bytes are copied, so that the large buffer in which the event arrived can be freed.
    this.#known.set(id, { bytes: Buffer.from(bytes), map });
    return map;
  }
}

function readTableMap(id: number, reader: LittleEndianReader): TableMap {
  reader.take(2);
  const database = reader.utf8(reader.uint8());
  reader.take(1);
  const table = reader.utf8(reader.varint());
  reader.take(1);
  const types = [...reader.view(reader.varint())];
  const metadataEnd = reader.varint() + reader.position;
  if (metadataEnd > reader.end) throw new MalformedEvent("a TABLE_MAP event is cut off");
  const metadata = types.map((type) => reader.uint(metadataBytes(type)));
  const readers = types.map((type, index) => valueReader(type, metadata[index]!));
  return { id, database, table, types, metadata, readers };
}

export const isJson = (type: number): boolean => type === columnTypes.json;
