import { useEffect, useState } from "preact/hooks";

const TYPING_PAUSE_MS = 200;

/** The text as it was at the last pause, so that a search does not send a request for each key. */
export function useAfterTyping(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
