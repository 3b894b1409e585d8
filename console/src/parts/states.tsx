// What a page shows while it loads, when it has nothing, and when something has failed.
import type { ComponentChildren, VNode } from "preact";
import type { ApiError } from "../api/client";
import type { Polled } from "../api/use_poll";
import { visible } from "../lib/format";

export type Tone = "good" | "warn" | "bad" | "info" | "plain";

export function Badge({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }): VNode {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Notice({ tone, children }: { tone: Tone; children: ComponentChildren }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      {children}
    </div>
  );
}

export function ErrorNotice({ error }: { error: ApiError | undefined }): VNode | null {
  return error ? <Notice tone="bad">{visible(error.message)}</Notice> : null;
}

export function Warnings({ warnings }: { warnings: string[] | undefined }): VNode | null {
  if (!warnings?.length) return null;
  return (
    <Notice tone="warn">
      {warnings.map((warning) => (
        <div key={warning}>{visible(warning)}</div>
      ))}
    </Notice>
  );
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }): VNode {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export function Loading({ label = "Loading…" }: { label?: string }): VNode {
  return (
    <div class="empty loading" role="status">
      {label}
    </div>
  );
}

const FAILURE_TITLES: Record<number, string> = { 403: "Not allowed", 404: "Not found", 501: "Not available" };

export function Failure({ error, retry }: { error: ApiError; retry: () => void }): VNode {
  return (
    <div class="empty" role="alert">
      <strong>{FAILURE_TITLES[error.status] ?? "This could not be loaded"}</strong>
      <p>{visible(error.message)}</p>
      {error.isTemporary && <button onClick={retry}>Try again</button>}
    </div>
  );
}

/** Renders the data with its warnings, or says why there is none. Old data stays during a temporary error. */
export function Loaded<T extends object>(props: { from: Polled<T>; children: (data: T) => ComponentChildren }): VNode {
  const { data, error, refresh } = props.from;
  if (!data) return error ? <Failure error={error} retry={refresh} /> : <Loading />;
  return (
    <>
      {error && <Notice tone="bad">Not up to date. {visible(error.message)}</Notice>}
      <Warnings warnings={(data as { warnings?: string[] }).warnings} />
      {props.children(data)}
    </>
  );
}
