import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, call, orOverdue, topicPath } from "../../api/client";
import { repeat } from "../../api/repeat";
import type { Api } from "../../api/types";
import { INITIAL, MAX_KEPT, type RecordsState, withPage } from "./kept";
import type { Query } from "./query";

const FOLLOW_MS = 1000;
const MAX_FOLLOW_MS = 10_000;

/** Reads the records of a query that does not change, and goes on by itself while `follow` is set. */
export function useRecords(topic: string, query: Query, follow: boolean): RecordsState & { more: () => void } {
  const [state, setState] = useState(INITIAL);
  const [round, setRound] = useState(0);
  const first = useRef(query);
  const previous = useRef<Api["RecordPage"] | null>(null);
  const doneRound = useRef(-1);

  useEffect(() => {
    if (!follow && doneRound.current === round) return undefined;
    const { start, partition, filter, read_committed, limit } = first.current;
    let jump = false;
    return repeat(async (signal) => {
      const body =
        previous.current && !jump
          ? {
              start: "positions",
              positions: previous.current.positions,
              topic_id: previous.current.topic_id,
              partition,
              filter,
              read_committed,
              limit: follow ? MAX_KEPT : limit,
            }
          : first.current;
      const show = (error: ApiError): void => {
        if (!signal.aborted) setState((last) => ({ ...last, busy: false, error }));
      };
      try {
        const page = await orOverdue(
          call<Api["RecordPage"]>("POST", topicPath(topic, "/records/read"), body, signal),
          show,
        );
        if (signal.aborted) return null;
        const jumped = jump;
        previous.current = page;
        doneRound.current = round;
        setState((last) => withPage(last, page, jumped));
        jump = start === "newest" && page.remaining > MAX_KEPT;
        // The cost of a call grows with the number of partitions.
        return follow ? Math.min(MAX_FOLLOW_MS, Math.max(FOLLOW_MS, 2 * page.positions.length)) : null;
      } catch (thrown) {
        const error = asApiError(thrown);
        show(error);
        return follow && (error.isTemporary || error.status === 404) ? FOLLOW_MS : null;
      }
    });
  }, [topic, follow, round]);

  const more = (): void => {
    setState((last) => ({ ...last, busy: true }));
    setRound((last) => last + 1);
  };
  return { ...state, more };
}
