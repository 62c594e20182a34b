// Offsets may be integers beyond 2^53, such as a database's log positions. They are read and written without losing digits.
import { type Answer, answer } from "@blumfeld/service";
import type { Position } from "../api/record.ts";
import { positionText, readPosition } from "../runtime/source/position-text.ts";

export const exactJson = (body: Buffer): Position => readPosition(body.toString());

export const jsonAnswer = (body: Position): Answer =>
  answer({ headers: { "content-type": "application/json" }, body: positionText(body) });
