// The words for a fenced broker: since when, why, and what to do.
import type { Api } from "../../api/types";
import { duration, time } from "../../lib/format";

type Status = Pick<Api["ControllerStatus"], "active_ms" | "fenced_brokers" | "detected_crashes">;
type Cause = NonNullable<Status["fenced_brokers"]>[number]["cause"];

export interface Outage {
  since: string;
  why: string;
  next: string;
}

const CHECK_MACHINE = "Check that its machine and its process run, and that it can reach the controllers.";

const TEXTS: Record<Cause, Omit<Outage, "since">> = {
  crash: {
    why: "Its process ended without a controlled shutdown.",
    next: "Look for the cause at the end of its log, and start it again.",
  },
  no_heartbeat: { why: "Its heartbeats stopped reaching the controller.", next: CHECK_MACHINE },
  shutdown: { why: "It was stopped with a controlled shutdown.", next: "Start it again." },
  own_request: { why: "It asked the controller to fence it.", next: "Look for the cause in its log." },
  starting: {
    why: "It has registered, but has not finished starting.",
    next: "Wait for it. If that takes long, /ready on its admin port says what it waits for.",
  },
  unknown: { why: "The active controller did not see it stop.", next: CHECK_MACHINE },
};

function moment(nowMs: number, agoMs: number): string {
  return `${time(nowMs - agoMs).slice(0, 19)} (${duration(Math.max(1000, Math.round(agoMs / 1000) * 1000))} ago)`;
}

/** `status` is undefined if the active controller's status cannot be read. */
export function outageOf(broker: number, status: Status | undefined, nowMs: number): Outage {
  const fenced = status?.fenced_brokers?.find((each) => each.broker === broker);
  if (!status || !fenced) return { since: "Unknown", why: "The controller has not said why.", next: CHECK_MACHINE };
  const since =
    fenced.for_ms === null
      ? `Before ${moment(nowMs, status.active_ms)}, when the active controller took over`
      : moment(nowMs, fenced.for_ms);
  const { why, next } = TEXTS[fenced.cause];
  const crash = status.detected_crashes.last.filter((each) => each.broker === broker).at(-1);
  return { since, why: crash && fenced.cause === "crash" ? `${why} Evidence: ${crash.evidence}.` : why, next };
}
