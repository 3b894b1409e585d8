import { useState } from "preact/hooks";
import { type ApiError, asApiError } from "./client";

interface Action {
  busy: boolean;
  error: ApiError | undefined;
  /** Does nothing while an earlier run is under way. */
  run: (work: () => Promise<void>) => void;
}

/** The state of something that the user starts, such as a form's submission. */
export function useAction(): Action {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<ApiError>();
  const run = (work: () => Promise<void>): void => {
    if (busy) return;
    setBusy(true);
    setError(undefined);
    work()
      .catch((thrown: unknown) => setError(asApiError(thrown)))
      .finally(() => setBusy(false));
  };
  return { busy, error, run };
}
