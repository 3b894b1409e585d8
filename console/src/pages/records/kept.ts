// What the records page keeps of the responses so far.
import type { ApiError } from "../../api/client";
import type { Api } from "../../api/types";

export const MAX_KEPT = 500;
const MAX_WARNINGS = 10;

export interface RecordsState {
  /** In the order in which they were read. */
  records: Api["Record"][];
  scanned: number;
  /** The last response. Undefined until there is one. */
  page?: Api["RecordPage"];
  /** Of all responses, because a gap in the records is reported only once. */
  warnings: string[];
  /** Following could not keep up, and jumped to the end. */
  skipped: boolean;
  busy: boolean;
  error?: ApiError | undefined;
}

export const INITIAL: RecordsState = { records: [], scanned: 0, warnings: [], skipped: false, busy: true };

export function recordKey({ partition, offset }: Api["Record"]): string {
  return `${partition} ${offset}`;
}

/** `jumped`: the response starts at the newest records. It repeats some, as does one of a log that was truncated. */
export function withPage(state: RecordsState, page: Api["RecordPage"], jumped: boolean): RecordsState {
  const earlier = state.page?.topic_id === page.topic_id ? state.records : []; // the topic may have been created again
  const repeated = new Set(page.records.map(recordKey));
  return {
    records: [...earlier.filter((record) => !repeated.has(recordKey(record))), ...page.records].slice(-MAX_KEPT),
    scanned: state.scanned + page.scanned,
    page,
    warnings: [...new Set([...state.warnings, ...page.warnings])].slice(-MAX_WARNINGS),
    skipped: state.skipped || jumped,
    busy: false,
  };
}
