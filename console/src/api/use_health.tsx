// One poll of the cluster's health serves the outage banner and all pages.
import { type ComponentChildren, createContext, type VNode } from "preact";
import { useContext } from "preact/hooks";
import { ConsoleContext } from "./context";
import type { Api } from "./types";
import { type Polled, usePoll } from "./use_poll";

const HealthContext = createContext<Polled<Api["Health"]>>({
  data: undefined,
  stale: true,
  error: undefined,
  refresh: () => undefined,
});

/** A user without the right gets a refusal, which the broker logs. So only a page that `insists` requests it for that user. */
export function HealthProvider({ insists, children }: { insists: boolean; children: ComponentChildren }): VNode {
  const { cluster } = useContext(ConsoleContext);
  const allowed = cluster.settled && !cluster.denies("DESCRIBE");
  const polled = usePoll<Api["Health"]>(allowed || insists ? "/health" : null);
  return <HealthContext.Provider value={polled}>{children}</HealthContext.Provider>;
}

export function useHealth(): Polled<Api["Health"]> {
  return useContext(HealthContext);
}

/** Only an active controller fences a broker that is down. */
export function useConfirmed(): boolean {
  return useHealth().data?.controller !== null;
}
