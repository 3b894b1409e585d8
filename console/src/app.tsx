// Logs the user in, and shows the page that the address names.
import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { SESSION_ENDED, watchToken } from "./api/client";
import type { Api } from "./api/types";
import { usePoll } from "./api/use_poll";
import { href } from "./lib/address";
import { replaceAddress } from "./lib/use_address";
import { Login } from "./pages/login";
import { Failure, Loading } from "./parts/states";
import { Shell } from "./shell";

export function App(): VNode {
  const { data: session, error, refresh } = usePoll<Api["Session"]>("/session", null);
  // A logout holds at once, also while the node does not respond.
  const [loggedOut, setLoggedOut] = useState<Api["Session"]>();
  const lastUser = useRef<string | null>(null);
  useEffect(() => {
    window.addEventListener(SESSION_ENDED, refresh);
    return () => window.removeEventListener(SESSION_ENDED, refresh);
  }, [refresh]);
  useEffect(() => watchToken(refresh), [refresh]);

  if (!session) return <main class="alone">{error ? <Failure error={error} retry={refresh} /> : <Loading />}</main>;
  const leave = (): void => {
    lastUser.current = null;
    replaceAddress(href([]));
  };
  if (session.needs_login && (session.user === null || session === loggedOut)) {
    const loggedIn = (user: string): void => {
      if (lastUser.current !== null && lastUser.current !== user) leave();
      refresh();
    };
    return <Login session={session} hasEnded={lastUser.current !== null} onDone={loggedIn} />;
  }
  lastUser.current = session.user;
  const logOut = (): void => {
    leave();
    setLoggedOut(session);
  };
  return <Shell key={session.user} session={session} onLogOut={logOut} />;
}
