import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, setToken } from "../api/client";
import type { Api } from "../api/types";
import { useAction } from "../api/use_action";
import { submitted, TextField } from "../parts/fields";
import { ErrorNotice, Notice } from "../parts/states";

export function Login({ session, onDone }: { session: Api["Session"]; onDone: () => void }): VNode {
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
    onDone();
  };
  return (
    <main class="alone">
      <form class="card login" ref={form} onSubmit={submitted(() => action.run(logIn))}>
        <h1 class="brand">
          <img src="console/icon.svg" alt="" /> Log in to Moldau
        </h1>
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
