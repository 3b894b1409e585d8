import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, setToken } from "../api/client";
import type { Api } from "../api/types";
import { useAction } from "../api/use_action";
import { submitted, TextField } from "../parts/fields";
import { ErrorNotice, Notice } from "../parts/states";

interface LoginProps {
  session: Api["Session"];
  /** The node has ended the last session. */
  hasEnded: boolean;
  onDone: (user: string) => void;
}

export function Login({ session, hasEnded, onDone }: LoginProps): VNode {
  const [username, setUsername] = useState("");
  const [password, setPassword] = useState("");
  const form = useRef<HTMLFormElement>(null);
  const action = useAction();
  useLayoutEffect(() => {
    document.title = "Log in · Moldau";
    form.current?.querySelector("input")?.focus();
  }, []);

  const logIn = async (): Promise<void> => {
    setToken((await call<Api["Token"]>("POST", "/session", { username, password })).token);
    onDone(username);
  };
  return (
    <main class="alone">
      <form class="card login" ref={form} onSubmit={submitted(() => action.run(logIn))}>
        <h1 class="brand">
          <img src="console/icon.svg" alt="" /> Log in to Moldau
        </h1>
        {hasEnded && (
          <Notice tone="info">
            Your session has ended: it expired, the node restarted, or your password was changed.
          </Notice>
        )}
        {session.restriction !== null ? (
          <Notice tone="warn">{session.restriction}</Notice>
        ) : (
          <>
            <p class="muted">Use the SASL credentials of your Kafka clients. Their ACLs apply here too.</p>
            <TextField label="User name" autocomplete="username" required value={username} onChange={setUsername} />
            <TextField
              label="Password"
              kind="password"
              autocomplete="current-password"
              required
              value={password}
              onChange={setPassword}
            />
            <ErrorNotice error={action.error} />
            <button class="primary" aria-busy={action.busy}>
              Log in
            </button>
          </>
        )}
      </form>
    </main>
  );
}
