import type { Api } from "../../api/types";
import { type Polled, usePoll } from "../../api/use_poll";
import { queryText } from "../../lib/address";

/** A version's text does not change, so it is requested once. The data is never that of another version. */
export function useVersion(subject: string, version: number | undefined): Polled<Api["SubjectVersion"]> {
  const path = version === undefined ? null : `/schema/version${queryText({ subject, version })}`;
  const polled = usePoll<Api["SubjectVersion"]>(path, null);
  return polled.stale ? { ...polled, data: undefined, error: undefined } : polled;
}
