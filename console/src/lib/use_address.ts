import { useEffect, useState } from "preact/hooks";
import { type Address, href, parseAddress, type Query } from "./address";

export function useAddress(): Address {
  const [fragment, setFragment] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setFragment(location.hash);
    window.addEventListener("hashchange", update);
    update();
    return () => window.removeEventListener("hashchange", update);
  }, []);
  return parseAddress(fragment);
}

/** Goes to another address, without a new entry in the history. */
export function replaceAddress(fragment: string): void {
  history.replaceState(null, "", fragment);
  window.dispatchEvent(new Event("hashchange"));
}

/** Changes parameters of the present address, without a new entry in the history. Undefined removes one. */
export function changeQuery(changes: Query): void {
  const { path, query } = parseAddress(location.hash);
  replaceAddress(href(path, { ...Object.fromEntries(query), ...changes }));
}
