import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, orOverdue } from "../../api/client";
import { repeat } from "../../api/repeat";
import type { Api } from "../../api/types";
import { INITIAL, MAX_KEPT, type RecordsState, withOlderPage, withPage } from "./kept";
import { type Query, readRecords } from "./query";

const FOLLOW_MS = 1000;
const MAX_FOLLOW_MS = 10_000;

export type Direction = "older" | "newer";

function continued(query: Query, state: RecordsState, direction: Direction, follow: boolean): Api["RecordQuery"] {
  if (!state.page) return query;
  const start = direction === "older" ? "before" : "positions";
  return {
    ...query,
    start,
    positions: state[direction],
    topic_id: state.page.topic_id,
    ...(follow && { limit: MAX_KEPT }),
  };
}

/** Reads the records of a query that does not change, and goes on by itself while `follow` is set. */
export function useRecords(
  topic: string,
  query: Query,
  follow: boolean,
): RecordsState & { more: (direction: Direction) => void } {
  const [state, setState] = useState(INITIAL);
  const [wanted, setWanted] = useState<{ direction: Direction }>({ direction: "newer" });
  const first = useRef(query);
  const kept = useRef(INITIAL);
  const served = useRef<typeof wanted | null>(null);

  useEffect(() => {
    if (!follow && served.current === wanted) return undefined;
    const direction = follow ? "newer" : wanted.direction;
    let jump = false;
    return repeat(async (signal) => {
      const body = jump ? first.current : continued(first.current, kept.current, direction, follow);
      const show = (error: ApiError): void => {
        if (!signal.aborted) setState((last) => ({ ...last, busy: false, error }));
      };
      try {
        const page = await orOverdue(readRecords(topic, body, signal), show);
        if (signal.aborted) return null;
        served.current = wanted;
        kept.current = direction === "older" ? withOlderPage(kept.current, page) : withPage(kept.current, page, jump);
        setState(kept.current);
        jump = first.current.start === "newest" && page.remaining > MAX_KEPT;
        // The cost of a call grows with the number of partitions.
        return follow ? Math.min(MAX_FOLLOW_MS, Math.max(FOLLOW_MS, 2 * page.positions.length)) : null;
      } catch (thrown) {
        const error = asApiError(thrown);
        show(error);
        return follow && (error.isTemporary || error.status === 404) ? FOLLOW_MS : null;
      }
    });
  }, [topic, follow, wanted]);

  const more = (direction: Direction): void => {
    setState((last) => ({ ...last, busy: true }));
    setWanted({ direction });
  };
  return { ...state, more };
}
