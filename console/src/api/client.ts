// Calls of the JSON API. The token is not a cookie, because a browser sends cookies to every port of a host.
import { load, store } from "../lib/storage";
import type { Api } from "./types";

const TOKEN_KEY = "moldau.token";
const TIMEOUT_MS = 30_000;
const OVERDUE_MS = 6000; // a node takes up to 5 s to find out that others are silent
const NODE_IS_DOWN = [502, 503, 504]; // from a proxy

/** Dispatched on the window when the node refuses the token. */
export const SESSION_ENDED = "moldau-session-ended";

export class ApiError extends Error {
  /** The status is 0 if there was no response. */
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }

  /** Whether the same call may succeed later without any change. */
  get isTemporary(): boolean {
    return this.status === 0 || this.status === 429 || (this.status >= 500 && this.status !== 501);
  }
}

/** The node has changed nothing, because the call would do more than the user has named. */
export class NeedsConsent extends ApiError {
  constructor(
    message: string,
    readonly request: string,
  ) {
    super(409, message);
  }
}

let agreed: string | undefined;

/** While `work` runs, a call that is exactly the refused one has the user's consent. */
export async function withConsent<T>(to: NeedsConsent | undefined, work: () => Promise<T>): Promise<T> {
  agreed = to?.request;
  try {
    return await work();
  } finally {
    agreed = undefined;
  }
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(400, error instanceof Error ? error.message : String(error));
}

export function setToken(token: string | null): void {
  store(TOKEN_KEY, token);
}

/** Keeps the token of a link that ends in #token=..., and removes it from the address. Returns whether there was one. */
export function takeTokenFromLink(): boolean {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (token === null || !location.hash.startsWith("#token=")) return false;
  setToken(token);
  history.replaceState(null, "", "#/");
  return true;
}

/** Reports a login or logout in another tab. Returns a function that stops the calls. */
export function watchToken(changed: () => void): () => void {
  const onStorage = ({ key }: StorageEvent): void => {
    if (key === TOKEN_KEY || key === null) changed();
  };
  window.addEventListener("storage", onStorage);
  return () => window.removeEventListener("storage", onStorage);
}

export function topicPath(topic: string, rest = ""): string {
  return `/topics/${encodeURIComponent(topic)}${rest}`;
}

type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

function noResponse(method: Method, path: string): ApiError {
  const onlyReads = method === "GET" || /^\/session|\/(read|preview|plan|check)(\?|$)/.test(path);
  const advice = onlyReads
    ? "It may be down; the console of any other node works too."
    : "The change may have been made.";
  return new ApiError(0, `This node does not respond. ${advice}`);
}

export async function call<T>(method: Method, path: string, body?: unknown, signal?: AbortSignal): Promise<T> {
  const headers = new Headers();
  const token = load(TOKEN_KEY);
  if (token) headers.set("Authorization", `Bearer ${token}`);
  if (body !== undefined) headers.set("Content-Type", "application/json");
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const request = JSON.stringify([method, path, body]);
  const consent = request !== agreed ? "" : path.includes("?") ? "&yes=true" : "?yes=true";
  let response: Response;
  try {
    response = await fetch(`api/v1${path}${consent}`, {
      method,
      headers,
      body: body === undefined ? null : JSON.stringify(body),
      signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    });
  } catch {
    throw noResponse(method, path);
  }
  const result: unknown = await response.json().catch(() => null);
  if (response.ok && result !== null) return result as T;
  if (result === null && NODE_IS_DOWN.includes(response.status)) throw noResponse(method, path);
  if (response.status === 401 && path !== "/session") window.dispatchEvent(new Event(SESSION_ENDED));
  const { error, code } = (result ?? {}) as Partial<Api["Error"]>;
  if (code === "OPERATION_NOT_ATTEMPTED") throw new NeedsConsent(error ?? "", request);
  throw new ApiError(response.ok ? 0 : response.status, error ?? `Unexpected response (HTTP ${response.status}).`);
}

/** Waits for the response, but reports it when it is late: old data must not look current while a node is frozen. */
export async function orOverdue<T>(response: Promise<T>, late: (error: ApiError) => void): Promise<T> {
  const timer = setTimeout(() => late(new ApiError(0, "This node is slow to respond.")), OVERDUE_MS);
  try {
    return await response;
  } finally {
    clearTimeout(timer);
  }
}
