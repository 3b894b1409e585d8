import { useCallback, useContext, useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError, call, orOverdue } from "./client";
import { ConsoleContext } from "./context";
import { repeat } from "./repeat";

const RETRY_MS = 2000;
const REFUSED_RETRY_MS = 10_000; // each refusal by an ACL is a line in a broker's log

export interface Polled<T> {
  /** The last response. It stays while the next one loads, and during a temporary error. */
  data: T | undefined;
  /** The data is that of an earlier path. */
  stale: boolean;
  error: ApiError | undefined;
  refresh: () => void;
}

/** Repeats a GET, by default at the pace that suits the cluster's size. An interval of null repeats it only after errors. A path of null requests nothing. */
export function usePoll<T>(path: string | null, intervalMs?: number | null): Polled<T> {
  const [state, setState] = useState<{ path?: string; data?: T | undefined; error?: ApiError }>({});
  const [round, setRound] = useState(0);
  const { paceMs } = useContext(ConsoleContext);
  const interval = useRef<number | null>(null);
  interval.current = intervalMs === undefined ? paceMs : intervalMs;

  useEffect(
    () =>
      repeat(async (signal) => {
        if (path === null) return null;
        const show = (error: ApiError): void => {
          if (!signal.aborted)
            setState((last) => ({
              path,
              data: error.isTemporary && last.path === path ? last.data : undefined,
              error,
            }));
        };
        try {
          const data = await orOverdue(call<T>("GET", path, undefined, signal), show);
          if (!signal.aborted) setState({ path, data });
          return interval.current;
        } catch (thrown) {
          const error = asApiError(thrown);
          show(error);
          return error.status === 403 ? REFUSED_RETRY_MS : RETRY_MS;
        }
      }),
    [path, round],
  );

  const refresh = useCallback(() => setRound((last) => last + 1), []);
  return { data: state.data, stale: state.path !== path, error: state.error, refresh };
}
