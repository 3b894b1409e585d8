// What the records page keeps of the responses so far: a window over the topic, which can move in both directions.
import type { ApiError } from "../../api/client";
import type { Api } from "../../api/types";

export const MAX_KEPT = 500;
const MAX_WARNINGS = 10;
/** A failed partition keeps its position, so this warning is not about a gap. */
const READ_FAILURE = /^Partition .* could not be read: /;

type Position = Api["Position"];

export interface RecordsState {
  /** The oldest first. */
  records: Api["Record"][];
  scanned: number;
  /** The last response. Undefined until there is one. */
  page?: Api["RecordPage"];
  /** Where reading continues after `records`, and how many offsets follow. */
  newer: Position[];
  remaining: number;
  /** Where reading continues before `records`. */
  older: Position[];
  /** Of all responses, because a gap in the records is reported only once. Read failures are those of the last. */
  warnings: string[];
  /** Following could not keep up, and jumped to the end. */
  skipped: boolean;
  busy: boolean;
  error?: ApiError | undefined;
}

export const INITIAL: RecordsState = {
  records: [],
  scanned: 0,
  newer: [],
  remaining: 0,
  older: [],
  warnings: [],
  skipped: false,
  busy: true,
};

export function recordKey({ partition, offset }: Position): string {
  return `${partition} ${offset}`;
}

function without(records: Api["Record"][], others: Api["Record"][]): Api["Record"][] {
  const keys = new Set(others.map(recordKey));
  return records.filter((record) => !keys.has(recordKey(record)));
}

function lastOfEachPartition(positions: Position[]): Position[] {
  return [...new Map(positions.map(({ partition, offset }) => [partition, { partition, offset }])).values()];
}

function sumOf(positions: Position[]): number {
  return positions.reduce((sum, { offset }) => sum + offset, 0);
}

function withResponse(state: RecordsState, page: Api["RecordPage"]): RecordsState {
  const lasting = state.warnings.filter((warning) => !READ_FAILURE.test(warning));
  const warnings = [...new Set([...lasting, ...page.warnings])].slice(-MAX_WARNINGS);
  return { ...state, scanned: state.scanned + page.scanned, page, warnings, busy: false, error: undefined };
}

/** `jumped`: the response starts at the newest records. It repeats some, as does one of a log that was truncated. */
export function withPage(state: RecordsState, page: Api["RecordPage"], jumped: boolean): RecordsState {
  // The topic may have been created again.
  const earlier = state.page?.topic_id === page.topic_id ? state : { records: [], older: page.older };
  const all = [...without(earlier.records, page.records), ...page.records];
  const dropped = all.slice(0, -MAX_KEPT).map(({ partition, offset }) => ({ partition, offset: offset + 1 }));
  return {
    ...withResponse(state, page),
    records: all.slice(-MAX_KEPT),
    newer: page.positions,
    remaining: page.remaining,
    older: lastOfEachPartition([...earlier.older, ...dropped]),
    skipped: state.skipped || jumped,
  };
}

export function withOlderPage(state: RecordsState, page: Api["RecordPage"]): RecordsState {
  const all = [...without(page.records, state.records), ...state.records];
  const newer = lastOfEachPartition([...state.newer, ...all.slice(MAX_KEPT).reverse()]);
  return {
    ...withResponse(state, page),
    records: all.slice(0, MAX_KEPT),
    newer,
    remaining: state.remaining + sumOf(state.newer) - sumOf(newer),
    older: page.older,
  };
}
