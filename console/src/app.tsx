// Logs the user in, and shows the page that the address names.
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import { SESSION_ENDED, watchToken } from "./api/client";
import type { Api } from "./api/types";
import { usePoll } from "./api/use_poll";
import { Login } from "./pages/login";
import { Failure, Loading } from "./parts/states";
import { Shell } from "./shell";

export function App(): VNode {
  const { data: session, error, refresh } = usePoll<Api["Session"]>("/session", null);
  useEffect(() => {
    window.addEventListener(SESSION_ENDED, refresh);
    return () => window.removeEventListener(SESSION_ENDED, refresh);
  }, [refresh]);
  useEffect(() => watchToken(refresh), [refresh]);

  if (!session) return <main class="alone">{error ? <Failure error={error} retry={refresh} /> : <Loading />}</main>;
  if (session.needs_login && session.user === null) return <Login session={session} onDone={refresh} />;
  return <Shell key={session.user} session={session} onLogOut={refresh} />;
}
