// Reads the binlog's formats of dates and times. The types whose names end in 2 store their highest byte first, and a fraction with one byte for every two
// digits.
import { dayOf } from "@blumfeld/core/java";
import type { LittleEndianReader } from "./little-endian-reader.ts";

/**
 * How many days after 1970-01-01 a date is. Null for zero dates and impossible ones such as 2024-02-00, which MySQL can store but Kafka Connect and other
 * databases cannot.
 */
export function daysOfDate(year: number, month: number, day: number): number | null {
  const isDate = month >= 1 && month <= 12 && day >= 1 && day <= daysOfMonth(year, month);
  return isDate ? dayOf(year, month, day) : null;
}

function daysOfMonth(year: number, month: number): number {
  if (month === 2) return (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0 ? 29 : 28;
  return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
}

/** A date and a time of day in microseconds since 1970, as if they were in UTC. Null if `days` is null. */
export function microsOfClock(days: number | null, seconds: number, micros: number): bigint | null {
  return days === null ? null : BigInt(days * 86_400 + seconds) * 1_000_000n + BigInt(micros);
}

function fractionBytes(digits: number): number {
  return (digits + 1) >> 1;
}

function fractionMicros(value: number, bytes: number): number {
  return value * 100 ** (3 - bytes);
}

function readFraction(reader: LittleEndianReader, digits: number): number {
  const bytes = fractionBytes(digits);
  return bytes === 0 ? 0 : fractionMicros(reader.buffer.readUIntBE(reader.take(bytes), bytes), bytes);
}

export function readDate(reader: LittleEndianReader): number | null {
  const packed = reader.uint(3);
  return daysOfDate(packed >> 9, (packed >> 5) & 15, packed & 31);
}

/** Reads a TIMESTAMP, in microseconds since 1970. Null for the zero timestamp. */
export function readTimestamp2(reader: LittleEndianReader, digits: number): bigint | null {
  const seconds = reader.buffer.readUInt32BE(reader.take(4));
  const micros = seconds * 1_000_000 + readFraction(reader, digits);
  return micros === 0 ? null : BigInt(micros);
}

export function readDatetime2(reader: LittleEndianReader, digits: number): bigint | null {
  const packed = reader.buffer.readUIntBE(reader.take(5), 5) - 0x80_0000_0000;
  const clock = packed % 0x2_0000;
  const day = Math.floor(packed / 0x2_0000);
  const month = day >> 5;
  const seconds = (clock >> 12) * 3600 + ((clock >> 6) & 63) * 60 + (clock & 63);
  return microsOfClock(daysOfDate(Math.floor(month / 13), month % 13, day & 31), seconds, readFraction(reader, digits));
}

/** Reads a TIME, in microseconds. It may be negative or longer than a day. */
export function readTime2(reader: LittleEndianReader, digits: number): number {
  const bytes = fractionBytes(digits);
  const size = 3 + bytes;
  // A negative time is stored as the complement of all its bytes, the fraction included.
  const stored = reader.buffer.readUIntBE(reader.take(size), size) - 0x80_0000 * 256 ** bytes;
  const packed = Math.abs(stored);
  const clock = Math.floor(packed / 256 ** bytes);
  const seconds = (clock >> 12) * 3600 + ((clock >> 6) & 63) * 60 + (clock & 63);
  const micros = seconds * 1_000_000 + fractionMicros(packed % 256 ** bytes, bytes);
  return stored < 0 ? -micros : micros;
}

/**
 * Reads a TIME in the format of MySQL 5.5, which MariaDB still uses with `mysql56_temporal_format=OFF`: hours, minutes and seconds are the decimal digits of
 * one number. In the same way, `readOldDatetime` reads a DATETIME.
 */
export function readOldTime(reader: LittleEndianReader): number {
  const digits = reader.buffer.readIntLE(reader.take(3), 3);
  const size = Math.abs(digits);
  const seconds = Math.floor(size / 10_000) * 3600 + (Math.floor(size / 100) % 100) * 60 + (size % 100);
  return Math.sign(digits) * seconds * 1_000_000 + 0;
}

export function readOldDatetime(reader: LittleEndianReader): bigint | null {
  const digits = reader.safeUint64();
  const part = (from: number, width: number): number => Math.floor(digits / 10 ** from) % 10 ** width;
  const seconds = part(4, 2) * 3600 + part(2, 2) * 60 + part(0, 2);
  return microsOfClock(daysOfDate(part(10, 4), part(8, 2), part(6, 2)), seconds, 0);
}

export function readOldTimestamp(reader: LittleEndianReader): bigint | null {
  const seconds = reader.uint32();
  return seconds === 0 ? null : BigInt(seconds) * 1_000_000n;
}
