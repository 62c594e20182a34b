// Debezium's transforms for the records of change data capture.
import type { Transform } from "../../api/conversion.ts";
import { byLogicalTableRouter } from "./by-logical-table-router.ts";
import { eventRouter } from "./event-router.ts";
import { extractChangedRecordState } from "./extract-changed-record-state.ts";
import { extractNewDocumentState } from "./extract-new-document-state.ts";
import { extractNewRecordState } from "./extract-new-record-state.ts";
import { headerToValue } from "./header-to-value.ts";
import { timezoneConverter } from "./timezone-converter.ts";

export const debeziumTransforms: readonly Transform[] = [
  byLogicalTableRouter,
  eventRouter,
  extractChangedRecordState,
  extractNewDocumentState,
  extractNewRecordState,
  headerToValue,
  timezoneConverter,
];
