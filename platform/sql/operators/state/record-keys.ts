// The keys under which a checkpoint stores the records of an operator's tables.

/** The bytes of a record's key: 2 for the number of the operator, 1 for that of its table, and 8 for the id of the record. */
export const recordKeyBytes = 11;

export function recordKey(operator: number, table: number, id: number): Buffer {
  const key = Buffer.allocUnsafe(recordKeyBytes);
  key.writeUInt16BE(operator, 0);
  key[2] = table;
  key.writeUInt16BE(Math.floor(id / 2 ** 48), 3);
  key.writeUIntBE(id % 2 ** 48, 5, 6);
  return key;
}

export const idOf = (key: Buffer): number => Number(key.readBigUInt64BE(3));

/** The keys of all records of a table begin with these bytes. */
export const tablePrefix = (operator: number, table: number): Buffer => recordKey(operator, table, 0).subarray(0, 3);

/**
 * Up to release 0.5, a job with `state.backend.type` = `rocksdb` has also stored an index of each table's groups, under
 * this prefix. The number of a table is always below 128.
 */
export const groupIndexPrefix = (operator: number, table: number): Buffer => tablePrefix(operator, table | 0x80);
